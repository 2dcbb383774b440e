# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Both ends of a model's way are read: the worker's files, and the leader's list."""

from __future__ import annotations

import os
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import work_queue
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import models
from ansible_collections.ringrift.p2p.tests.support.local_servers import answering
from ansible_collections.ringrift.p2p.tests.support.node_probes import observed_in


def write(folder, name, modified):
    path = folder / "models" / name
    path.parent.mkdir(exist_ok=True)
    path.touch()
    os.utime(path, (modified, modified))
    return str(path)


@pytest.mark.parametrize(
    ("name", "is_listed"),
    [
        ("candidate_hex8_2p.pth", True),
        ("candidate_square19_4p_v5-heavy.pth", True),
        ("candidate_hex8_2p_20260311_101500.pth", False),
        ("candidate_hex8_2p_v5-heavy_20260311_101500.pth", False),
        ("candidate_hex8_2p_v4_averaged.pth", False),
        ("candidate_hex8_2p.pth.sha256", False),
        ("canonical_hex8_2p.pth", False),
        ("candidate_hex8_2p_job-0861be5c-64201744.pth", True),
        ("candidate_square19_4p_v5.1-heavy_job-a-b-03fd5b21.pth", True),
        ("candidate_hex8_2p_job-03fd5b21.pth", True),
        ("candidate_hex8_2p_job-0861be5c-64201744_20270108_100632.pth", False),
        ("candidate_hex8_2p_job-0861be5c-64201744_averaged.pth", False),
    ],
)
def test_only_the_files_that_the_leader_fetches_are_listed(tmp_path, name, is_listed):
    path = write(tmp_path, name, 5000)
    found = models.candidates(observed_in(tmp_path))
    assert found == [{"path": path, "modified": 5000, "is_finished": True}] * is_listed


@pytest.mark.parametrize(
    "option", [["--save-path", "models/candidate_t8_9p.pth"], ["--save-path=models/candidate_t8_9p.pth"]]
)
def test_a_model_is_unfinished_from_the_first_save_until_the_end_of_its_training(tmp_path, option):
    def states():
        files = models.candidates(observed_in(tmp_path))
        return [(bool(file["modified"]), file["is_finished"]) for file in files]

    command = [sys.executable, "-c", "print(flush=True); input()", *option]
    with subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as job:
        job.stdout.readline()
        assert states() == [(False, False)]
        assert models.candidates(observed_in(tmp_path / "other checkout")) == []
        write(tmp_path, "candidate_t8_9p.pth", time.time() - 600)
        assert states() == [(True, True)]
        write(tmp_path, "candidate_t8_9p.pth", time.time() + 5)
        assert states() == [(True, False)]
        job.communicate(b"\n")
    assert states() == [(True, True)]


@pytest.mark.parametrize(
    ("history", "inventory", "has_queue", "expected"),
    [
        ({"history": []}, {"models": [{"path": "/r/models/c.pth", "modified": 1.7e9}]}, True, {"c.pth": 1.7e9}),
        ({"history": []}, {"models": [None, {"path": 3, "modified": "x"}]}, True, {}),
        ({"history": []}, 500, True, None),
        (500, {"models": []}, False, {}),
    ],
    ids=["both", "malformed", "no models", "no queue"],
)
def test_a_failed_source_makes_only_its_own_facts_unknown(history, inventory, has_queue, expected):
    with answering(lambda path, _headers: inventory if path == "/models/inventory" else history) as address:
        result, found = work_queue.read_with_models(address, {}, 5.0)
    assert (result.queue is not None, result.error is None, found) == (has_queue, has_queue, expected)


def test_newer_checkpoints_do_not_displace_a_candidate():
    files = [{"path": f"m/checkpoint_{number}.pth", "modified": 1.8e9} for number in range(work_queue.MAX_MODELS)]
    with answering(lambda *_: {"models": [{"path": "m/candidate_hex8_2p.pth", "modified": 1.7e9}, *files]}) as address:
        assert work_queue.read_models(address, 5.0)["candidate_hex8_2p.pth"] == 1.7e9


def test_of_many_models_the_newest_are_listed(tmp_path):
    paths = [write(tmp_path, f"candidate_hex8_2p_job-a-{number:08x}.pth", 5000 + number) for number in range(80)]
    assert [file["path"] for file in models.candidates(observed_in(tmp_path))] == paths[-models.MAX_MODELS :]
