# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A logged error is minor by itself, and explains the findings about outcomes."""

from __future__ import annotations

import os
import shlex
import subprocess
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import journal, logged_errors
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _leader_log
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring.chat import _markup, _problem_text
from ansible_collections.ringrift.p2p.tests.support.working_cluster import HOUR, MAC, VOTERS, WORKER, WorkingCluster

NOW = float(int(time.time()))


@pytest.fixture
def cluster():
    return WorkingCluster()


def lines(message, level="ERROR", logger="p2p_orchestrator", ago=0.0, count=8, now=NOW):
    moments = (time.localtime(now - ago - 30 * number) for number in reversed(range(count)))
    return [f"{time.strftime('%F %T', moment)},000 - {logger} - {level} - {message}" for moment in moments]


def summary(*log):
    return logged_errors.summarize([log], 0.0, NOW)


def check_on_mac(cluster, message, **options):
    cluster.said[MAC].update(uptime_seconds=10 * HOUR, reported_at=cluster.now)
    log = LocalLog(cluster.now, {"p2p.log": lines(message, now=cluster.now, **options)})
    return cluster.check(local_logs={MAC: log})


@pytest.mark.parametrize(
    "message", ["Failed to claim work from the queue", "Training failed", "No space left on device", "Something new"]
)
def test_no_word_makes_a_logged_error_alert(cluster, message):
    cluster.log(message)
    assert cluster.check() == ["RECURRING_ERROR.logged"]
    assert cluster.findings[0]["severity"] == "low"


@pytest.mark.parametrize("fields", [{"ago": 29 * 60}, {"count": 2}, {"level": "warning"}])
def test_an_error_that_is_over_or_rare_and_a_warning_are_no_finding(cluster, fields):
    cluster.log("'X' object has no attribute 'y'", **fields)
    assert cluster.check() == []


@pytest.mark.parametrize(
    "log",
    [
        lines("Connection refused to 192.0.2.9:4000", logger="swim.transport.tcp"),
        lines("Selfplay autonomous-1 failed: None"),
        lines("Failed to start monitoring services"),
        lines("Training plateau for hex8_3p: stalled 0 epochs"),
        lines("An old error", ago=2000),
        lines("Cycle complete", "INFO"),
    ],
)
def test_harmless_and_stale_entries_are_dropped(log):
    assert summary(*log) == []


def test_errors_that_are_over_do_not_hide_a_current_warning():
    old = [line for number in range(45) for line in lines("Old error " + "x" * number, ago=1200)]
    assert summary(*old, *lines("Work rejected", "WARNING"))[0]["message"] == "Work rejected"


def test_an_entry_has_the_end_of_its_traceback():
    trace = ['  File "/r/a.py", line 3, in f', '  File "/usr/lib/python3/b.py", line 4, in g', "KeyError: 'x'"]
    (entry,) = summary(*lines("Loop failed", count=1), *trace)
    assert (entry["place"], entry["exception"]) == ("f (/r/a.py:3)", "KeyError: 'x'")


@pytest.mark.parametrize("message", ["Training failed: hex8_2p/v2: returncode=1, output=", "Selfplay job 7 failed: "])
def test_the_output_of_a_job_loses_a_start_that_may_have_been_cut(message):
    quoted = lines("An error of the job", ago=600, count=1)
    (entry,) = summary(*lines(f"{message}end0fAsecret", count=1), *quoted, "RuntimeError: CUDA error")
    assert entry["exception"] == f"{quoted[0]} | RuntimeError: CUDA error"
    assert "secret" not in entry["message"]


FRAME = ["Traceback (most recent call last):", '  File "/r/train.py", line 9, in main', "    go()"]
TRAINING = "Training failed: hex8_2p/v2: returncode=1, output="


def failed_job(*output):
    (entry,) = summary(*lines(f"{TRAINING}{output[0]}", count=1), *output[1:])
    return logged_errors.masked(entry)


@pytest.mark.parametrize(
    ("output", "end", "place"),
    [
        (["python: can't open file 'a.py'"], "python: can't open file 'a.py'", None),
        (["x", *FRAME, "ValueError: ", "=====", "Too old", "====="], "ValueError: | Too old", "main (/r/train.py:9)"),
        ([*FRAME, '  File "/r/b.py", line 7', "    a b", "      ^", "SyntaxError: x"], "SyntaxError: x", "/r/b.py:7"),
        ([*FRAME, "KeyError: 1", "", "During that:", *FRAME, "Stop: 2"], "Stop: 2", "main (/r/train.py:9)"),
        ([*FRAME, "Oops: CUDA", *"abcde"], "Oops: CUDA | a | b | e", "main (/r/train.py:9)"),
        ([*"abcde", "Segmentation fault"], "c | d | e | Segmentation fault", None),
        (FRAME, "go()", "main (/r/train.py:9)"),
    ],
)
def test_the_end_of_a_failed_job_is_quoted_whatever_it_looks_like(output, end, place):
    entry = failed_job(*output)
    assert (entry["exception"], entry["place"]) == (end, place)


@pytest.mark.parametrize(
    "output",
    [
        ["x", "API_TOKEN=hunter2hunter2", "failed"],
        ["rer hunter2hunter2 " + "x " * 200],
        ["rer hunter2hunter2", "x " * 200],
        ["x", "-----BEGIN PRIVATE KEY-----", *["hunter2hunter2"] * 9, "-----END PRIVATE KEY-----"],
    ],
)
def test_a_quoted_output_has_no_secret(output):
    assert "hunter2" not in failed_job(*output)["exception"]


def test_long_lines_do_not_displace_the_last_one():
    end = failed_job("x", *["y " * 4000] * 5, "out of memory")["exception"]
    assert len(end) <= logged_errors.MAX_LENGTH
    assert end.endswith("… | out of memory")


def test_what_other_code_prints_is_not_part_of_a_warning():
    (entry,) = summary(*lines("Peer is slow", "WARNING"), "Loaded 3 models")
    assert entry["exception"] is None


@pytest.mark.parametrize("message", [TRAINING, "Refusing from-random training for hex8_2p with 9000 games."])
def test_the_trainings_of_each_board_are_counted_apart(message):
    log = [*lines(message, count=2, ago=200), *lines(message.replace("hex8_2p", "square8_4p"), count=3)]
    counts = {logged_errors.board_in(entry["message"]): entry["count"] for entry in summary(*log)}
    assert counts == {"hex8_2p": 2, "square8_4p": 3}


def test_the_chat_shows_the_end_of_a_long_quote_and_makes_it_inert():
    quote = f"logged 3 times: {'x' * 380} \x1b[2J\r@here the cause"
    text = _problem_text.Block([], "title", ["9 of 9 have failed", quote], []).text()
    assert "the cause" in text
    assert text.replace("\n", "").isprintable()
    assert "@" not in text


@pytest.mark.parametrize(
    "cause",
    ["The data is too old", "\x1b[31m\x07The data is too old\x1b[0m", "can't open `$(x)` \x1b[31m<b>@all {{ x }}"],
)
def test_the_command_finds_the_quoted_entry_in_a_busy_log(cluster, tmp_path, cause):
    failures = [line for entry in lines(f"{TRAINING}x") for line in (entry, *["epoch"] * 200, *FRAME, cause)]
    log = [*failures, *lines("Cycle complete", "INFO", count=1) * 30000]
    (tmp_path / "p2p.log").write_text("\n".join(log))
    cluster.worker["service"]["log_file"] = str(tmp_path / "p2p.log")
    cluster.log(**{key: _text.sanitize(summary(*log)[0][key]) for key in ("message", "exception", "place")})
    cluster.check()
    command = next(item["first"] for item in cluster.findings if item["code"] == "RECURRING_ERROR")
    assert _markup.can_show_verbatim(command)
    shown = subprocess.run(["sh", "-c", shlex.split(command)[-1]], capture_output=True, text=True, check=True).stdout
    assert "\n".join([*FRAME, cause]) in shown


def test_the_leader_s_exit_has_a_message_that_begins_on_the_next_line():
    log = LocalLog(NOW, {"p2p.log": [*FRAME, "ValueError: ", "=====", "No such board"]})
    assert _leader_log.summarize({MAC: log}, MAC, None).exit_reason == "ValueError: | No such board"


@pytest.mark.parametrize(("loop", "is_reported"), [({"stopped": True}, True), ({"failures": 3}, True), ({}, False)])
@pytest.mark.parametrize("name", [WORKER, MAC])
def test_a_loop_that_has_stopped_or_keeps_failing_is_minor(cluster, name, loop, is_reported):
    failing = [{"name": "worker_pull", "stopped": False, "failures": 1, "error": None, **loop}]
    cluster.said[name].update(uptime_seconds=900.0, loops={"failing": failing, "accounted_seconds": None})
    assert cluster.check() == ["RECURRING_ERROR.loop"] * is_reported


def test_a_missing_module_explains_a_disconnected_node(cluster):
    cluster.log("Heartbeat error: No module named 'yaml'")
    assert cluster.check() == ["RECURRING_ERROR.logged"]
    for seen in cluster.all():
        seen["view"]["peers"][WORKER] = {"moved": False, "silent": True, "quiet_for": None}
    cluster.mac["peers"].pop(WORKER, None)
    assert cluster.check() == ["RECURRING_ERROR.broken_heartbeats"]
    assert "PyYAML" in cluster.findings[0]["first"]


def test_the_leader_s_log_shows_a_queue_that_is_full_at_a_lower_limit(cluster):
    cluster.keep_queue_moving()
    assert check_on_mac(cluster, "Work rejected due to backpressure: 50/50", level="WARNING") == ["WORK_STUCK.full"]


@pytest.mark.parametrize(("claim_age", "is_reported"), [(900, True), (20, False)])
def test_a_lock_on_the_queue_alerts_once_no_work_is_handed_out(cluster, claim_age, is_reported):
    cluster.add("selfplay", "claimed", claim_age, claimed_by=VOTERS[0])
    causes = check_on_mac(cluster, "Failed to claim: database is locked", logger="app.coordination.work_queue_backends")
    assert ("WORK_STUCK.database_locked" in causes) is is_reported
    assert cluster.findings[0]["first"].startswith("lsof ") is is_reported


@pytest.mark.parametrize(("ago", "causes"), [(0, ["NO_WORK.refused"]), (11 * HOUR, [])], ids=["running", "former"])
def test_the_log_of_the_running_leader_shows_an_entry_that_no_check_has_seen_disabled(cluster, ago, causes):
    message = f"[capacity] {WORKER} rejected for training: training_enabled=false in distributed_hosts.yaml"
    assert check_on_mac(cluster, message, level="INFO", ago=ago) == causes


@pytest.mark.parametrize(("ago", "causes"), [(0, ["NO_WORK.refused"]), (11 * HOUR, [])], ids=["running", "former"])
def test_the_log_of_the_running_leader_shows_a_node_that_no_check_has_seen_added(cluster, ago, causes):
    message = f"[work_claim] Rejected claim from unknown node: {WORKER}"
    assert check_on_mac(cluster, message, level="WARNING", ago=ago) == causes


def test_the_leader_s_log_explains_a_missing_model(cluster):
    cluster.train(600, arrives=False)
    check_on_mac(cluster, f"[ModelFetch] rsync failed for hex8_2p from {WORKER}: Permission denied", ago=500, count=1)
    assert "Permission denied" in cluster.evidence


def test_each_cleaner_has_its_own_cause(cluster):
    cluster.worker["resources"]["killed_jobs"] = ["[OrphanReaper] Killed orphan PID 4", "Killed orphan pid 5"]
    assert sorted(cluster.check()) == ["TRAINING_KILLED.as_selfplay", "TRAINING_KILLED.at_start"]


@pytest.mark.parametrize(("ago", "seconds"), [(10, 334), (600, None)])
def test_the_worker_s_log_shows_when_a_request_was_last_accepted(tmp_path, ago, seconds):
    message = "LOCAL: Leader present but no work dispatched in 324s (timeout=300s) - self-assigning"
    log = lines(message, "INFO", ago=ago, count=1, now=time.time())
    for name, text in (("scripts/p2p_orchestrator.py", ""), ("logs/p2p.log", log[0])):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(text)
    node = ObservedNode({"node_id": "a"}, Files())
    node.path = node.folder = str(tmp_path)
    node.main = {"pid": os.getpid(), "started_at": 0.0}
    assert journal.journal(node)["unaccepted_seconds"] == (seconds and pytest.approx(seconds, abs=5))
