# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that the slow sanity tests check in `make test`."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.ringrift.p2p.tools.sanity import run as sanity


def git(root, *words):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.invalid", "-c", "commit.gpgsign=false")
    subprocess.run(["git", *identity, *words], cwd=root, check=True, capture_output=True)


@pytest.fixture(name="root")
def repository(tmp_path):
    git(tmp_path, "init")
    for number, name in enumerate(("oldest.py", "twice.py", "with space.py", "notes.md", "twice.py", "deleted.py")):
        (tmp_path / name).write_text(f"# {number}\n")
        git(tmp_path, "add", name)
        git(tmp_path, "commit", "--message", name)
    git(tmp_path, "rm", "deleted.py")
    git(tmp_path, "commit", "--message", "delete")
    return tmp_path


def test_a_clean_checkout_gives_the_most_recently_committed_files(root):
    assert sanity.recent_python_files(root, 2) == ["twice.py", "with space.py"]
    assert sanity.recent_python_files(root, 9) == ["twice.py", "with space.py", "oldest.py"]


def test_uncommitted_files_come_first_and_are_never_left_out(root):
    for name in ("oldest.py", "staged.py", "untracked.py"):
        (root / name).write_text("# changed\n")
    git(root, "add", "staged.py")
    assert sanity.recent_python_files(root, 1) == ["oldest.py", "staged.py", "untracked.py"]
    assert sanity.recent_python_files(root, 4) == ["oldest.py", "staged.py", "untracked.py", "twice.py"]
