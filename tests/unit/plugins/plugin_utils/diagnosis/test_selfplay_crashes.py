# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Crashes of self-play, which only show in the logs of those jobs."""

from __future__ import annotations

import os
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import (
    journal,
    logged_errors,
    probe_runner,
    selfplay_crashes,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import WORKER, Cluster

LOGS = "import sys; print(sys.argv[1], '- run_gpu_selfplay - INFO - Starting', flush=True)\n"
CATCHES = "import traceback\ndef main():\n try: 1 / 0\n except Exception: traceback.print_exc()\nmain()"
CRASHES = "len(None)"
LOGGER = "from logging import *; basicConfig(level=INFO, format='%(asctime)s [%(levelname)s] %(message)s')"


@pytest.fixture
def node(tmp_path):
    for folder in ("data/games", "logs"):
        (tmp_path / folder).mkdir(parents=True)
    node = ObservedNode({"node_id": WORKER})
    node.path, node.main = str(tmp_path), {"pid": 0, "started_at": time.time() - 3000}
    node.requested_probes = {"disk", "service"}
    return node


def run_jobs(node, code, ages):
    script, log = f"{node.path}/run_gpu_selfplay.py", f"{node.path}/{selfplay_crashes.FILE}"
    with open(script, "w", encoding="utf-8") as stream:
        stream.write(code)
    for age in ages:
        moment = time.time() - age
        stamp = time.strftime("%F %T", time.localtime(moment))
        with open(f"{node.path}/logs/p2p.log", "a", encoding="utf-8") as stream:
            print(f"{stamp},054 - p2p - INFO - Started gpu_selfplay job 0b75 (PID 26)", file=stream)
        with open(log, "ab") as stream:
            size = stream.tell()
            subprocess.run([sys.executable, "-S", script, stamp], stdout=stream, stderr=stream, check=False)
        if os.path.getsize(log) > size:
            os.utime(log, (moment, moment))


def findings(node, path="/as"):
    probe_runner._add_selfplay_crashes(node)
    assert not node.errors
    cluster = Cluster()
    cluster[WORKER]["orchestrator"]["path"] = path
    shift = cluster[WORKER]["time"] - time.time()
    cluster[WORKER]["journal"]["errors"] = [
        {**error, "first": error["first"] + shift, "last": error["last"] + shift}
        for error in node.observation["journal"]["errors"]
    ]
    return [item for item in cluster.judge()["before"]["findings"] if item["code"] == "RECURRING_ERROR"]


@pytest.mark.parametrize(
    ("code", "error"),
    [
        (LOGS + CRASHES, "TypeError"),
        (LOGS + "raise RuntimeError('CUDA error: busy\\nHint: retry')", "RuntimeError: CUDA error: busy"),
        ("import torch", "No module named 'torch'"),
        ("def main():\n try: 1 / 0\n finally: len(None)\nmain()", "TypeError"),
        ("try: import torch\nexcept ImportError: raise RuntimeError('no backend')", "no backend"),
        ("raise ConnectionError('Connection reset by peer')", "Connection reset"),
        ("def (", "SyntaxError"),
        ("import argparse; argparse.ArgumentParser().parse_args()", "unrecognized arguments"),
    ],
)
def test_repeated_crashes_are_reported_with_their_error(node, code, error):
    run_jobs(node, code, [250, 190, 130, 70, 10])
    (finding,) = findings(node)
    assert finding["severity"] == "high" and finding["evidence"][0].startswith("5 times")
    assert error in finding["evidence"][0] and selfplay_crashes.FILE in finding["first"]


@pytest.mark.parametrize(
    "series",
    [
        [(LOGS + CATCHES, [130, 70, 10])],
        [("raise KeyboardInterrupt", [130, 70, 10])],
        [(LOGS, [130, 70]), (LOGS + CRASHES, [10])],
        [(LOGS + CRASHES, [900, 840, 780]), (LOGS, [70, 10])],
        [(CRASHES, [900, 840, 780]), (LOGS, [70, 10])],
        [(CRASHES, [900, 840, 780]), ("", [70, 10])],
    ],
)
def test_caught_single_and_past_errors_are_not_reported(node, series):
    for code, ages in series:
        run_jobs(node, code, ages)
    assert not findings(node)


def test_the_log_is_not_read_from_storage_that_has_not_responded(node):
    run_jobs(node, CRASHES, [70, 10])
    node.errors["disk"] = "timed out"
    probe_runner._add_selfplay_crashes(node)
    assert not node.observation["journal"]["errors"]


def test_the_command_does_not_name_a_log_whose_folder_is_unknown(node):
    run_jobs(node, CRASHES, [70, 10])
    (finding,) = findings(node, path=None)
    assert selfplay_crashes.FILE not in finding["first"]


@pytest.mark.parametrize("log", ["gumbel/hex8_2p/0b75/gumbel_run.log", "p2p_hybrid/square8_3p/0b75/hybrid_run.log"])
@pytest.mark.parametrize(
    ("code", "error"),
    [
        (f"{CATCHES}\n{CRASHES}", "TypeError"),
        ("raise ConnectionError('Connection reset by peer')", "Connection reset"),
        ("import argparse; argparse.ArgumentParser().parse_args(['--db'])", "unrecognized arguments: --db"),
        ("raise SystemExit('no model for token=abcdef123456')", "no model"),
        ("raise SystemExit(1)", None),
        (f"{CATCHES}\nimport queue; queue.Queue().get_nowait()", "queue.Empty"),
        (f"{CATCHES}\n{LOGGER}; info('next game'); error('no model')", "no model"),
        (f"{CATCHES}\n{LOGGER}; error('giving up'); info('closing')", "ZeroDivisionError"),
    ],
)
def test_the_cause_of_an_exit_code_comes_from_the_log_of_that_job(node, tmp_path, log, code, error):
    path = tmp_path / "data/selfplay" / log
    path.parent.mkdir(parents=True)
    with path.open("wb") as stream:
        subprocess.run([sys.executable, "-S", "-c", code], stdout=stream, stderr=stream, check=False)
    stamps = [time.strftime("%F %T", time.localtime(time.time() - age)) for age in (250, 190, 130, 70, 10)]
    lines = [
        f"{stamp},054 - p2p - WARNING - Selfplay job 0b7{number} failed (exit code 1): exit_code=1..."
        for number, stamp in enumerate(stamps, 1)
    ]
    node.observation["journal"]["errors"] = logged_errors.summarize([lines], 0.0)
    (finding,) = findings(node)
    assert (error or "exit_code=1") in finding["evidence"][0] and "abcdef123456" not in str(finding)
    assert (f"/as/data/selfplay/{log}" in finding["first"]) == bool(error)


@pytest.mark.parametrize(
    ("name", "probe"), [(selfplay_crashes.FILE, "disk"), (journal.FILE, "journal"), ("logs/output.log", "journal")]
)
def test_an_unreadable_log_is_a_failed_probe(node, tmp_path, name, probe):
    path = tmp_path / name
    path.parent.mkdir(exist_ok=True)
    path.touch()
    with (tmp_path / "logs/output.log").open("ab") as output:
        orchestrator = subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=output, stderr=output)
    with orchestrator:
        node.main["pid"] = orchestrator.pid
        probe_runner._check_journal_sources(node)
        assert not node.errors
        # Even root is refused a file with several hard links in a world-writable folder.
        os.link(path, tmp_path / "link")
        path.parent.chmod(0o777)
        probe_runner._add_selfplay_crashes(node)
        probe_runner._check_journal_sources(node)
    assert list(node.errors) == [probe] and str(path) in node.errors[probe]
