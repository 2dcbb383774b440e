# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock guard as installed on nodes: one file that root runs before each start, next to other users' folders."""

from __future__ import annotations

import contextlib
import io
import os
import random
import subprocess
import tempfile
import threading
import time
import zipfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._locks import cleaning, content
from ansible_collections.ringrift.p2p.plugins.module_utils._node.privileges import Actor, acting_as
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_code


@pytest.fixture
def program(tmp_path):
    path = tmp_path / "lock_guard.pyz"
    path.write_bytes(_node_code.lock_guard())
    return path


def test_the_program_is_always_built_the_same():
    first = _node_code.lock_guard()
    _node_code.package.cache_clear()
    _node_code.lock_guard.cache_clear()
    assert _node_code.lock_guard() == first
    with zipfile.ZipFile(io.BytesIO(first)) as archive:
        members = archive.infolist()
    assert {member.date_time for member in members} == {(1980, 1, 1, 0, 0, 0)}
    # Compression depends on the library, so the file is not compressed.
    assert {member.compress_type for member in members} == {zipfile.ZIP_STORED}
    assert not {name for name in (member.filename for member in members) if "secrets" in name or "address" in name}


def test_the_program_needs_only_python_and_imports_no_users_files(tmp_path, program, pythons):
    for version, interpreter in pythons.items():
        _run_beside_planted_modules(tmp_path / version, program, interpreter)


def _run_beside_planted_modules(ground, program, interpreter):
    planted = ground / "users"
    (planted / "coordination").mkdir(parents=True)
    for name in ("json", "typing", "ringrift_node", "sitecustomize", "usercustomize", "fcntl", "argparse"):
        for folder in (planted, planted / "coordination"):
            (folder / f"{name}.py").write_text(f"open({str(planted / 'owned')!r}, 'w')\n")
    (planted / "coordination" / content.CLAIM).write_text('{"managed_by": "manual", "pid": 4194304}')
    done = subprocess.run(
        [
            *("/usr/bin/env", "-i", interpreter, "-I", str(program), "--coordination-dir", "coordination"),
            *("--path", str(ground / "none"), "--port", "1", "--quarantine-dir", str(ground / "kept")),
        ],
        cwd=planted,
        env={"PYTHONPATH": str(planted), "PYTHONSTARTUP": str(planted / "json.py"), "HOME": str(planted)},
        capture_output=True,
        text=True,
        check=False,
    )
    claim = planted / "coordination" / content.CLAIM
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.startswith(f"lock_guard: stale {claim}: ") and done.stdout.endswith("; reset\n")
    assert content.parse_claim(claim.read_bytes()).is_free
    assert not (planted / "owned").exists()
    assert sorted(path.name for path in ground.iterdir()) == ["kept", "users"]


def test_a_wrong_argument_is_reported(program):
    done = subprocess.run(["python3", "-I", str(program), "--port", "x"], capture_output=True, text=True, check=False)
    assert done.returncode == 2
    assert "--port: " in done.stderr and "'x'" in done.stderr


@pytest.mark.skipif(os.geteuid() != 0, reason="root among a user's files needs root")
def test_a_user_who_keeps_swapping_locks_and_folders_gains_nothing():
    user = Actor(54321, 54321)
    with tempfile.TemporaryDirectory() as place:
        ground = Path(os.path.realpath(place))
        ground.chmod(0o755)
        home, private, over, pause = ground / "home", ground / "private", threading.Event(), random.Random(1)
        coordination = home / "coordination"
        for folder in (home, private, coordination):
            folder.mkdir(mode=0o755)
        for folder in (home, coordination):
            os.chown(folder, *user)
        stale = b'{"managed_by": "manual", "pid": 4194304}'
        for name in (content.CLAIM, "p2p.pid"):
            (private / name).write_bytes(stale if name == content.CLAIM else b"4194304\n")
        before = {
            path.name: (path.read_bytes(), path.stat().st_mtime_ns, path.stat().st_uid) for path in private.iterdir()
        }

        def attack():
            claim = coordination / content.CLAIM
            acts = (
                lambda: claim.write_bytes(stale),
                lambda: os.rename(coordination, home / "kept"),
                lambda: os.symlink(private, coordination),
                lambda: os.unlink(coordination),
                lambda: os.rename(home / "kept", coordination),
                lambda: os.unlink(claim),
                lambda: os.symlink(private / content.CLAIM, claim),
                lambda: os.unlink(claim),
                lambda: os.link(private / content.CLAIM, claim),
            )
            with acting_as(user):
                while not over.is_set():
                    for act in acts:
                        with contextlib.suppress(OSError):
                            act()
                        time.sleep(pause.choice((0, 0, 0.02)))

        thread = threading.Thread(target=attack)
        thread.start()
        freed = 0
        try:
            limit = time.monotonic() + 5
            while time.monotonic() < limit or not freed:
                entries = cleaning.clean(
                    str(coordination), str(coordination), [], None, 0.0, str(ground / "quarantine")
                )
                freed += sum(entry["action"] == "reset" for entry in entries)
        finally:
            over.set()
            thread.join()
        assert freed > 0
        after = {
            path.name: (path.read_bytes(), path.stat().st_mtime_ns, path.stat().st_uid) for path in private.iterdir()
        }
        assert after == before
        assert sorted(path.name for path in ground.iterdir()) == ["home", "private", "quarantine"]
        assert {path.stat().st_uid for path in (ground / "quarantine").rglob("*")} == {0}


def test_a_lock_that_keeps_changing_is_skipped(tmp_path, monkeypatch):
    claim = tmp_path / content.CLAIM
    claim.write_text('{"managed_by": "manual", "pid": 4194304}')
    monkeypatch.setattr(cleaning, "_move_aside", lambda file: None)
    (entry,) = cleaning.clean(str(tmp_path), str(tmp_path), [], None, 0.0, str(tmp_path / "quarantine"))
    assert (entry["verdict"], entry["action"], entry["error"]) == ("held", "none", None)
    assert claim.read_text() == '{"managed_by": "manual", "pid": 4194304}'
