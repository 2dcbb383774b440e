# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When has a self-play job last saved games?"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import job_output, job_times
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._service.job_processes import Job

NODE = ObservedNode({"node_id": "a"}, Files())


@contextlib.contextmanager
def job(folder, *arguments, holds=os.devnull):
    command = [sys.executable, "-c", f"file = open({holds!r}, 'a'); print(flush=True); input()", *arguments]
    with subprocess.Popen(command, cwd=folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        try:
            yield process.pid
        finally:
            process.communicate(b"\n")


def write(folder, name, modified, text="a game"):
    (folder / name).write_text(text)
    os.utime(folder / name, (modified, modified))


@pytest.mark.parametrize(
    ("arguments", "name"),
    [
        (["--log-jsonl", "games.jsonl", "--record-db", "games.db"], "games.jsonl"),
        (["--db=games.db"], "games.db-wal"),
        (["--output", "games.db"], "games.db"),
        (["--output-dir", "."], "games.jsonl"),
    ],
)
def test_only_games_count_and_not_a_log_or_an_empty_file(tmp_path, arguments, name):
    write(tmp_path, "run.log", 9000)
    write(tmp_path, name, 8000, text="")
    with job(tmp_path, *arguments) as pid:
        assert job_output.last_saved_at(NODE, [pid]) == 0
        write(tmp_path, name, 5000)
        assert job_output.last_saved_at(NODE, [pid]) == 5000


def test_the_file_of_another_job_in_the_same_folder_does_not_count(tmp_path):
    write(tmp_path, "games_1.jsonl", 5000)
    write(tmp_path, "games_2.jsonl", 9000)
    with job(tmp_path, "--output-dir", str(tmp_path), holds="games_1.jsonl") as pid:
        assert job_output.last_saved_at(NODE, [pid]) == 5000


@pytest.mark.parametrize("arguments", [[], ["--db", "elsewhere/games.db"], ["--output-dir", "."]])
def test_an_output_that_cannot_be_found_is_unknown(tmp_path, arguments):
    with job(tmp_path, *arguments) as pid:
        assert job_output.last_saved_at(NODE, [pid]) is None


def test_the_time_without_games_begins_with_the_job(tmp_path):
    write(tmp_path, "games.db", 5000)
    with job(tmp_path, "--db", "games.db") as pid:
        jobs = [Job(pid, procfs.start_ticks(pid), kind) for kind in ("selfplay", "training")]
        selfplay, training = job_times.of_jobs(NODE, jobs)
    assert 0 <= selfplay["unsaved_seconds"] < 60
    assert training["unsaved_seconds"] is None
