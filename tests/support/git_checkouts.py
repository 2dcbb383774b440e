# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real git repositories with RingRift's seed lists."""

from __future__ import annotations

import subprocess

SCRIPT = "ai-service/scripts/p2p_orchestrator.py"
NETWORK = "ai-service/models/canonical_hex8_2p.pth"
SOURCE = 'import json\n\nBOOTSTRAP_SEEDS = ["100.64.0.1:8770"]\n'


def git(tree, *words):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.com")
    command = ["git", *identity, "-C", str(tree), *words]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


def commit(tree, text, name=SCRIPT):
    """Create a commit in which a file has this text."""
    (tree / name).parent.mkdir(parents=True, exist_ok=True)
    (tree / name).write_text(text)
    git(tree, "add", "--all")
    git(tree, "commit", "--quiet", "--message", "x")
    return git(tree, "rev-parse", "HEAD")


def checksum_commits(tree, *texts):
    """Create a commit for each text of a network's checksum, or without that file for None. Check out the first."""
    git(tree, "init", "--quiet", "--initial-branch=main")
    path, commits = tree / f"{NETWORK}.sha256", []
    path.parent.mkdir(parents=True)
    (path.parent / "README").touch()
    for number, text in enumerate(texts):
        path.unlink(missing_ok=True)
        if text:
            path.write_text(text)
        commits.append(commit(tree, f"version = {number}\n"))
    git(tree, "checkout", "--quiet", "-b", "work", commits[0])
    return commits
