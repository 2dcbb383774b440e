# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Serve the stand-in for RingRift's orchestrator from a git repository, on the lab's public network."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

import containers
from topology import IS_TODAY, LAB_PUBLIC, ROOT

from inventory import WORK

STAND_IN = Path(ROOT, "tests", "fixtures", "fieldlike", "ai_service")
# The controller's checkout. Every node that is not empty has a copy of it.
CHECKOUT = Path(WORK, "ringrift")
ADDRESS = f"{LAB_PUBLIC}2"
URL = f"git://{ADDRESS}/ringrift"
IGNORED = ("__pycache__", ".env.local", "config", "data", "logs", "models", "p2p_state", "venv")
SEED_LIST = "scripts/p2p/managers/initialization_manager.py"
# The stand-in imitates RingRift's code of this day. A fixed date also gives every lab the same commit.
DATE = f"{os.environ.get('LAB_FIELD_DATE') or ('2027-01-02' if IS_TODAY else '2026-03-11')}T00:00:00Z"


def git(*arguments: str) -> str:
    """Run git in the controller's checkout, without the user's own configuration."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    environment.update(GIT_CONFIG_GLOBAL=os.devnull, GIT_AUTHOR_DATE=DATE, GIT_COMMITTER_DATE=DATE)
    command = ["git", "-C", str(CHECKOUT), "-c", "user.name=lab", "-c", "user.email=lab@example.com", *arguments]
    return subprocess.check_output(command, env=environment, text=True).strip()


def with_seeds(source: str, seeds: list[str]) -> str:
    """Return the source with these addresses in its BOOTSTRAP_SEEDS. Raises ValueError if it has no such list."""
    lines = "".join(f'    "{seed}",\n' for seed in seeds)
    pattern = re.compile(r"^(BOOTSTRAP_SEEDS: list\[str\] = \[\n)[^\]]*\]$", re.MULTILINE)
    text, count = pattern.subn(lambda match: f"{match[1]}{lines}]", source)
    if count != 1:
        raise ValueError("the stand-in has no BOOTSTRAP_SEEDS list")
    return text


def create(seeds: list[str]) -> None:
    """Create the controller's checkout, with one commit that has these seeds built in."""
    shutil.rmtree(CHECKOUT, ignore_errors=True)
    left_out = ("__pycache__",) if IS_TODAY else ("__pycache__", "access_policy.py")
    shutil.copytree(STAND_IN, CHECKOUT / "ai-service", ignore=shutil.ignore_patterns(*left_out))
    seed_list = CHECKOUT / "ai-service" / SEED_LIST
    seed_list.write_text(with_seeds(seed_list.read_text(encoding="utf-8"), seeds), encoding="utf-8")
    (CHECKOUT / ".gitignore").write_text("".join(f"{name}\n" for name in IGNORED), encoding="utf-8")
    git("init", "--quiet", "--template=", "--initial-branch=main")
    git("config", "uploadpack.allowFilter", "true")
    git("add", "--all")
    git("commit", "--quiet", "--message=Add the stand-in")
    git("remote", "add", "origin", URL)
    git("update-ref", "refs/remotes/origin/main", "HEAD")
    git("symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")
    git("branch", "--quiet", "--set-upstream-to=origin/main")


def serve(image: str) -> None:
    """Serve the commits of the controller's checkout at `URL`."""
    name = containers.ORIGIN
    containers.docker("rm", "-f", name, check=False)
    daemon = ("git", "daemon", "--export-all", "--base-path=/srv", "--max-connections=0")
    network = ("--network", containers.PUBLIC_NETWORK, "--ip", ADDRESS, "--dns", "127.0.0.1")
    containers.docker("create", "--name", name, *network, image, *daemon)
    containers.docker("cp", str(CHECKOUT / ".git"), f"{name}:/srv/ringrift.git")
    containers.docker("start", name)


def publish(image: str) -> str:
    """Serve a new commit that changes the orchestrator's code, and return its ID."""
    with (CHECKOUT / "ai-service" / "scripts" / "p2p_orchestrator.py").open("a", encoding="utf-8") as stream:
        stream.write("# A later revision.\n")
    git("commit", "--quiet", "--all", "--message=Change the orchestrator")
    serve(image)
    return git("rev-parse", "HEAD")
