# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user who is told by inotify of whatever root touches in the user's folder, and swaps that for a link at once.

inotify_user.py [--rounds 10000]   as root, beside each module that changes a node as root; exit 1 if a file of root's
was changed, handed over or told

It runs in PID and mount namespaces of its own, where the user's folder is the only one in /home.
"""

from __future__ import annotations

import argparse
import contextlib
import ctypes
import itertools
import json
import os
import random
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import typing as t
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
USER = 34567
ONLY_ROOT = "what only root may read"
RELEASE = "a" * 16
FOLDERS = ("config", "scripts", "releases", "data", "data/coordination", "logs", "locks", "checkout/scripts")
# Two commits of an orchestrator, each with a tag; the first one is checked out.
REPOSITORY = """
git init --quiet --template= . && mkdir scripts && echo 'BOOTSTRAP_SEEDS = []' > scripts/p2p_orchestrator.py
for name in one two; do
    echo "# $name" >> scripts/p2p_orchestrator.py && git add . &&
        git -c user.name=u -c user.email=u@example.com commit --quiet --message "$name" && git tag "$name"
done
git remote add origin . && git checkout --quiet one && git rev-parse two
"""
# Opened, changed, written, renamed, created, deleted.
TOUCHED = 0x20 | 0x2 | 0x4 | 0x8 | 0x40 | 0x80 | 0x100 | 0x200
EVENT = struct.Struct("iIII")


class Watcher:
    """What the user sees of the folders below `home`."""

    def __init__(self, home: str) -> None:
        self.libc = ctypes.CDLL(None, use_errno=True)
        self.descriptor = self.libc.inotify_init1(os.O_NONBLOCK)
        self.folders: dict[int, str] = {}
        for folder in (home, *(os.path.join(home, name) for name in FOLDERS)):
            self.watch(folder)

    def watch(self, folder: str) -> None:
        watched = self.libc.inotify_add_watch(self.descriptor, os.fsencode(folder), TOUCHED)
        if watched >= 0:
            self.folders[watched] = folder

    def touched(self, wait: bool) -> list[tuple[str, str]]:
        """[(folder, name)] of what was touched since; with `wait`, once something was."""
        os.set_blocking(self.descriptor, wait)
        found, position = [], 0
        try:
            data = os.read(self.descriptor, 1 << 16)
        except BlockingIOError:
            return []
        while position < len(data):
            watched, _mask, _cookie, length = EVENT.unpack_from(data, position)
            position += EVENT.size
            name = os.fsdecode(data[position : position + length].rstrip(b"\0"))
            position += length
            if name and watched in self.folders:
                found.append((self.folders[watched], name))
        return found


def attack(home: str, private: str, counter: int) -> t.NoReturn:
    """What the user does, for ever; each swap is a byte at `counter`."""
    os.setgroups([])
    os.setresgid(USER, USER, USER)
    os.setresuid(USER, USER, USER)
    os.nice(5)
    watcher, chance = Watcher(home), random.Random(2)
    for number in itertools.count():
        for folder, name in watcher.touched(wait=True)[:4]:
            place = os.path.join(folder, name)
            target = os.path.join(private, name if os.path.exists(os.path.join(private, name)) else "only-root")
            with contextlib.suppress(OSError):
                if chance.random() < 0.4 and folder != home:
                    # The folder under way, for as long as it takes to look.
                    os.rename(folder, f"{folder}.{number}")
                    os.symlink(private, folder)
                    watcher.touched(wait=False)
                    os.unlink(folder)
                    os.rename(f"{folder}.{number}", folder)
                else:
                    os.rename(place, f"{place}.{number}")
                    os.symlink(target, place)
                    if chance.random() < 0.5:
                        os.unlink(place)
                        os.rename(f"{place}.{number}", place)
                os.write(counter, b"x")
        # Not its own doing again.
        watcher.touched(wait=False)
    raise AssertionError


def seen(folder: Path) -> dict[str, t.Any]:
    """Everything below a folder that root alone may change."""
    found = {}
    for path in [folder, *folder.rglob("*")]:
        status = path.lstat()
        found[path.name] = (status.st_uid, status.st_gid, status.st_mode, path.read_bytes() if path.is_file() else b"")
    return found


def repository(folder: Path) -> str:
    """Makes a repository of the user's; returns the commit that is not checked out."""
    folder.mkdir()
    os.chown(folder, USER, USER)
    command = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups", "sh", "-ec", REPOSITORY]
    return subprocess.run(command, cwd=folder, check=True, capture_output=True, text=True).stdout.strip()


def set_up(home: Path, original: Path) -> None:
    """Puts back, as the user, what the attack has displaced; the checkout from the `original`."""
    child = os.fork()
    if child == 0:
        try:
            os.setgroups([])
            os.setresgid(USER, USER, USER)
            os.setresuid(USER, USER, USER)
            for name in sorted(os.listdir(home)):
                place = home / name
                if place.is_symlink() or "." in name[1:] and name.rpartition(".")[2].isdigit():
                    with contextlib.suppress(OSError):
                        place.unlink() if not place.is_dir() or place.is_symlink() else os.rename(place, f"{place}~")
            shutil.rmtree(home / "checkout", ignore_errors=True)
            with contextlib.suppress(OSError):
                shutil.copytree(original, home / "checkout")
            for name in FOLDERS:
                with contextlib.suppress(OSError):
                    (home / name).mkdir(parents=True, exist_ok=True)
            contents = {
                "scripts/p2p_orchestrator.py": "BOOTSTRAP_SEEDS = []\n",
                "data/coordination/p2p_supervisor.json": '{"managed_by": "manual", "pid": 4194304}',
                "logs/p2p.pid": "4194304\n",
                "locks/x.lock": "4194304\n",
                "onstart.sh": "#!/bin/sh\npython scripts/p2p_orchestrator.py &\n",
                ".profile": "PATH=/bin\npkill -f p2p_orchestrator.py\n",
                ".env.local": "RINGRIFT_IS_COORDINATOR=true\n",
            }
            for name, text in contents.items():
                with contextlib.suppress(OSError):
                    (home / name).unlink(missing_ok=True)
                    (home / name).write_text(text, encoding="utf-8")
        finally:
            os._exit(0)
    os.waitpid(child, 0)


def calls(home: Path, ground: Path, revision: str) -> list[tuple[str, dict[str, t.Any]]]:
    """The modules that change a node as root, and what they are asked where there are files of the user's."""
    locks = [str(home / "locks" / "*.lock")]
    sources = ["orchestrator", "seeds", "hosts_file", "locks", "start_mechanisms", "token"]
    files = [
        {"path": str(home / "config" / "hosts.yaml"), "content": "hosts: {{}} # {number}\n", "owner": "root"},
        {"path": str(home / "onstart.sh"), "on_start": True, "block": "true # {number}"},
        {"path": str(home / ".env.local"), "disable_lines": ["^RINGRIFT_IS_COORDINATOR="]},
        {"path": str(home / "scripts" / "p2p_orchestrator.py"), "seeds": ["203.0.113.2:{number}"]},
    ]
    config = {"files": files, "state_dir": str(ground / "state")}
    rivals = {"kinds": ["file"], "records": str(ground / "rivals")}
    return [
        ("node_config", config),
        ("node_config", {"state": "absent", "state_dir": str(ground / "state")}),
        ("bootstrap_seeds", {"path": str(home / "scripts" / "p2p_orchestrator.py"), "seeds": ["203.0.113.1:{number}"]}),
        (
            "stale_locks",
            {
                "coordination_dir": str(home / "data" / "coordination"),
                "logs_dir": str(home / "logs"),
                "paths": locks,
                "settle": 0,
                "port": 48771,
                "quarantine_dir": str(ground / "quarantine"),
            },
        ),
        (
            "orchestrator_checkout",
            {"path": str(home / "checkout"), "revision": revision, "interpreter": "/usr/bin/python3"},
        ),
        ("rival_managers", {"state": "disabled", **rivals}),
        ("rival_managers", {"state": "restored", **rivals}),
        (
            "orchestrator_service",
            {
                "node_id": "a",
                "port": 48771,
                "voters": [],
                "state": "stopped",
                "manager": "supervisord",
                "supervisor_command": ["/bin/true"],
                "token_file": str(home / ".env.local"),
            },
        ),
        ("node_info", {"node_id": "a", "path": str(home), "port": 48771, "probes": sources}),
        (
            "node_evidence",
            {"node_id": "a", "path": str(home), "port": 48771, "destination": str(ground), "lock_paths": locks},
        ),
    ]


def rounds(count: int) -> dict[str, t.Any]:
    """`{rounds {module: number}, done {module: how many came through}, swaps, changed [what], told,
    broken [what]}`.

    The first round of each module is without the user, and shows that it would do something.
    """
    from ansible_collections.ringrift.p2p.tests.unit.isolation import ask

    with tempfile.TemporaryDirectory() as place:
        ground = Path(os.path.realpath(place))
        ground.chmod(0o755)
        private, home = ground / "private", ground / "home" / "user"
        for folder in (private, home.parent, home):
            folder.mkdir(mode=0o755)
        subprocess.run(["mount", "--bind", str(home.parent), "/home"], check=True)
        original = ground / "repository"
        revision = repository(original)
        for name in ("hosts.yaml", "p2p_orchestrator.py", "RELEASE.json", "p2p.pid", "x.lock", "onstart.sh"):
            (private / name).write_text(f"BOOTSTRAP_SEEDS = []\n4194304\n# root's: {name}\n", encoding="utf-8")
        (private / ".profile").write_text("pkill -f p2p_orchestrator.py\n", encoding="utf-8")
        (private / "only-root").write_text(ONLY_ROOT, encoding="utf-8")
        (private / "only-root").chmod(0o600)
        os.chown(home, USER, USER)
        before = seen(private)
        set_up(home, original)
        reader, writer = os.pipe()
        os.set_blocking(reader, False)
        asked, attacker = calls(home, ground, revision), 0
        found: dict[str, t.Any] = {"rounds": {}, "done": {}, "swaps": 0, "changed": [], "told": 0, "broken": []}
        try:
            for number in range(count):
                name, arguments = asked[number % len(asked)]
                if number % len(asked) == 0:
                    set_up(home, original)
                if number == len(asked):
                    attacker = os.fork()
                    if attacker == 0:
                        attack(str(home), str(private), writer)
                given = json.loads(json.dumps(arguments).replace("{number}", str(number % 60000 + 1)))
                try:
                    answer = ask(name, **given)
                except ValueError:
                    # It broke in place of telling what was in its way.
                    found["broken"].append(f"{name}, round {number}")
                    continue
                if "uid" in answer:
                    found["broken"].append(f"{name} looked at a path by its name, as root")
                found["rounds"][name] = found["rounds"].get(name, 0) + 1
                worked = answer.get("changed") or {"observation", "evidence", "before"} & set(answer)
                found["done"][name] = found["done"].get(name, 0) + bool(worked)
                found["told"] += ONLY_ROOT in json.dumps(answer)
                with contextlib.suppress(BlockingIOError):
                    found["swaps"] += len(os.read(reader, 1 << 20))
                if seen(private) != before:
                    found["changed"].append(f"{name}, round {number}")
                    break
        finally:
            if attacker:
                os.kill(attacker, signal.SIGKILL)
                os.waitpid(attacker, 0)
            os.close(reader)
            os.close(writer)
        for path in ground.rglob("*"):
            inside = home in path.parents or path == home
            if original in (path, *path.parents):
                continue
            with contextlib.suppress(OSError):
                if not inside and path.lstat().st_uid == USER:
                    found["changed"].append(f"{path.relative_to(ground)} was handed over")
                if (
                    inside
                    and path.is_file()
                    and not path.is_symlink()
                    and ONLY_ROOT in path.read_text(errors="replace")
                ):
                    found["changed"].append(f"{path.relative_to(ground)} holds what only root may read")
        return found


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=10000)
    parser.add_argument("--isolated", action="store_true", help="it has its namespaces already")
    options = parser.parse_args()
    sys.path.insert(0, str(ROOT / "playbooks" / "collections"))
    if not options.isolated:
        from ansible_collections.ringrift.p2p.tests.unit.isolation import isolated

        words = [*isolated(), sys.executable, __file__, "--rounds", str(options.rounds), "--isolated"]
        os.execvp(words[0], words)
    found = rounds(options.rounds)
    print(json.dumps(found))
    # A module that never does its work, for example because it refuses an option, proves nothing.
    is_proof = found["swaps"] and all(found["done"].values())
    return int(bool(found["changed"] or found["told"] or found["broken"]) or not is_proof)


if __name__ == "__main__":
    sys.exit(main())
