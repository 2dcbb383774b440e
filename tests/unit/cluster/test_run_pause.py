# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pause file, which prevents runs from changing anything, with real files."""

from __future__ import annotations

import json
import os
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.action import run_pause as action
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import pause as pauses
from ansible_collections.ringrift.p2p.plugins.modules import run_pause

ANNA = {"who": "anna on ctl", "why": "changing disks", "since": "2026-01-25T03:00:00Z"}
BERT = {"who": "bert on lap", "why": "exams", "since": "2026-01-26T03:00:00Z"}


@pytest.fixture
def path(tmp_path):
    return tmp_path / "state" / "paused.json"


@pytest.fixture
def run(run_module, path):
    def call(check_mode=False, **arguments):
        return run_module(run_pause, check_mode=check_mode, path=str(path), **arguments)

    return call


def test_a_pause_is_written_once_and_removed_once(run, path):
    first = run(state="paused", **ANNA)
    assert first["changed"] and first["pause"] == ANNA and first["done"] == ["paused the runs: changing disks"]
    assert first["diff"] == {
        "before": "no pause\n",
        "after": "who: anna on ctl\nwhy: changing disks\nsince: 2026-01-25T03:00:00Z\n",
    }
    assert json.loads(path.read_text()) == {**ANNA, "format": 1} and path.stat().st_mode & 0o777 == 0o644
    # A second pause must not overwrite the reason of the first one.
    again = run(state="paused", **BERT)
    assert not again["changed"] and again["pause"] == ANNA and "diff" not in again
    assert run()["pause"] == ANNA
    ended = run(state="resumed")
    assert ended["changed"] and ended["pause"] is None
    assert ended["done"] == ["removed the pause set by anna on ctl: changing disks"]
    # No empty folder is left behind.
    assert not path.parent.exists()
    assert not run(state="resumed")["changed"]


def test_reading_and_check_mode_change_nothing(run, path):
    assert run() == {**run(), "changed": False, "pause": None, "done": []}
    assert run(check_mode=True, state="paused", **ANNA)["pause"] == ANNA and not path.parent.exists()
    run(state="paused", **ANNA)
    assert run(check_mode=True, state="resumed")["changed"] and json.loads(path.read_text())["who"] == ANNA["who"]


def test_the_folder_of_generations_stays(run, path):
    (path.parent / "generations").mkdir(parents=True)
    run(state="paused", **ANNA)
    run(state="resumed")
    assert os.listdir(path.parent) == ["generations"]


@pytest.mark.parametrize("content", [b"", b"{", b"[1]", b'{"who": 1, "why": "x", "since": "y"}', b"\xff", b"[" * 9999])
def test_an_invalid_pause_file_pauses_runs_until_it_is_removed(run, path, content):
    path.parent.mkdir()
    path.write_bytes(content)
    assert run()["pause"] == pauses.UNREADABLE
    assert run(state="resumed")["changed"] and run()["pause"] is None


def test_an_unreadable_pause_file_is_an_error(run, path):
    path.mkdir(parents=True)
    answer = run()
    assert answer["failed"] and "can't be read" in answer["msg"] and "pause" not in answer


def test_a_pause_requires_who_why_and_since(run, path):
    answer = run(state="paused", why="x")
    assert answer["failed"] and "who" in answer["msg"] and not path.parent.exists()


@pytest.mark.skipif(os.geteuid() != 0, reason="root alone is sure of what it does not see")
def test_a_shell_sees_that_there_is_no_pause(path):
    def absent(*prefix):
        command = action.NO_PAUSE_TEST.replace(pauses.PATH, str(path))
        return subprocess.run([*prefix, "sh", "-c", command], check=False).returncode == 0

    assert absent() and not absent("setpriv", "--reuid=65534", "--clear-groups")
    path.parent.mkdir()
    assert absent()
    path.symlink_to("nowhere")
    assert not absent()
    path.unlink()
    path.touch()
    assert not absent()
