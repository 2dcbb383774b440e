# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parts of RingRift's orchestrator that keep failing, from its log and from what it reports about itself."""

from __future__ import annotations

import shlex
import subprocess
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import logged_errors
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _next_step, _resolution, _screen
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.run.test_failover import (
    MAC,
    VOTERS,
    WORKER,
    Cluster,
    report_of,
)

BUG = "A bug in the orchestrator's code keeps a part of it from working"
GENERAL = "A part of the orchestrator keeps failing"
NO_MODEL = "The leader cannot fetch a trained model"
HEARTBEAT_BUG = "Heartbeat error: 'Orchestrator' object has no attribute 'count'"
OFTEN = (90, 75, 60, 45, 30)
TRACEBACK = [
    "Traceback (most recent call last):",
    '  File "scripts/p2p/gossip.py", line 12, in merge',
    '  File "/usr/lib/python3.11/json/decoder.py", line 3, in decode',
    "KeyError: 'peer'",
]


@pytest.fixture
def cluster():
    return Cluster()


def lines(cluster, level, message, ages, logger="p2p"):
    stamps = (time.strftime("%F %T", time.localtime(cluster[WORKER]["time"] - age)) for age in ages)
    return [f"{stamp},123 - {logger} - {level} - {message.format(number)}" for number, stamp in enumerate(stamps)]


def with_log(cluster, *logs, uptime=3000):
    cluster[WORKER]["journal"]["errors"] = logged_errors.summarize(logs, cluster[WORKER]["time"] - uptime)
    return found(cluster)


def with_report(cluster, name, loops=(), **health):
    status = {"background_loops": {loop: {"enabled": True, "running": True, **state} for loop, state in loops}}
    report = self_report.summarize({"uptime_seconds": 500, **health}, status, self_report.loops_of(status))
    cluster[WORKER]["self_reports"] = {name: report}


def disconnect(cluster, name, uptime=900):
    seen = cluster[name]
    seen["running"]["started_at"] = seen["processes"][0]["started_at"] = seen["time"] - uptime
    for other in cluster.all():
        other["view"]["peers"][name] = {"moved": False, "silent": True, "quiet_for": None}
    cluster.mac["peers"].pop(name, None)


def found(cluster, code="RECURRING_ERROR"):
    return [finding for finding in cluster.judge()["before"]["findings"] if finding["code"] == code]


@pytest.mark.parametrize(
    ("level", "message", "ages", "expected"),
    [
        ("ERROR", "sync {} failed", OFTEN, ("medium", GENERAL)),
        ("ERROR", "job abc{} failed to start", OFTEN, ("high", GENERAL)),
        ("WARNING", "sync: 'X' object has no attribute 'y'", (320, 20), ("medium", BUG)),
        ("WARNING", "[worker_pull] database is locked", (60, 5), ("high", "The orchestrator cannot use one of its")),
        ("ERROR", "Training data not found: a.npz", (330, 320), ("medium", GENERAL)),
        ("ERROR", "Training failed: hex8_2p/v2: returncode=1, output=x", (900, 870), ("medium", GENERAL)),
        ("ERROR", "Training data not found: a.npz", (320,), None),
        ("ERROR", "Training data not found: a.npz", (2000, 1900), None),
        ("WARNING", "Training data not found: a.npz", (330, 320), None),
        ("ERROR", "network check failed", OFTEN, ("medium", GENERAL)),
        ("ERROR", "sync failed", (600, 500, 400, 300, 200), ("medium", GENERAL)),
        ("ERROR", "sync failed", (1400, 900, 500, 100, 10), None),
        ("ERROR", "killing stuck processes: [Errno 3] No such process", OFTEN, None),
        ("ERROR", "Task 'gossip' exceeded max restarts (5), giving up", (2900,), ("medium", GENERAL)),
        ("ERROR", "Fire-and-forget task 'loop_peer_cleanup' failed: no setter", (200,), ("medium", GENERAL)),
        ("WARNING", "Selfplay job a{} failed (exit code 2): exit_code=2", OFTEN, ("high", GENERAL)),
        ("WARNING", "Selfplay job a{} failed (exit code -9): killed", OFTEN, None),
        ("WARNING", "Error in update check: cannot unpack non-iterable coroutine object", (90, 20), ("medium", BUG)),
        ("ERROR", "job: name 'x' is not defined", (30,), ("medium", BUG)),
        ("WARNING", "sync failed: name 'x' is not defined", (31, 30), ("medium", BUG)),
        ("WARNING", "Failed to start the job scheduler: 'X' object has no attribute 'y'", (900,), ("medium", BUG)),
        ("INFO", "Heartbeat error: name 'x' is not defined", (30,), ("medium", BUG)),
        ("WARNING", "sync: name 'x' is not defined", (1900,), None),
        ("WARNING", "[P2P] Failed to load peer health state: 'X' object has no attribute 'y'", (30,), None),
        ("WARNING", "No module named 'optional'", (30,), None),
        ("ERROR", "sync: name 'x' is not defined", (1900,), None),
        ("ERROR", "sync: database is locked", (30,), None),
        ("ERROR", "Selfplay autonomous-{} failed: None", OFTEN, None),
        ("ERROR", "Selfplay autonomous-{} failed: no model", OFTEN, ("high", GENERAL)),
        ("ERROR", "Work tournament_{} permanently failed: execution_failed", OFTEN, None),
        ("WARNING", "Work training_{} failed (attempt 1), will retry: CUDA out of memory", OFTEN, None),
        ("WARNING", "Selfplay job a{} failed: 12:00:00 [INFO] Starting", OFTEN, None),
        ("WARNING", "Selfplay script not found: /r/r/selfplay.py", OFTEN, ("high", GENERAL)),
        ("WARNING", "Selfplay job a{} failed: 12:00:00 [ERROR] game 3 is invalid", OFTEN, None),
        ("WARNING", "Selfplay job a{} failed: selfplay.py: error: invalid choice", OFTEN, ("high", BUG)),
        ("WARNING", "Selfplay job a{} failed (exit code -15): ImportError: x", OFTEN, None),
        ("WARNING", "Selfplay job a{} failed (exit code -11): playing", OFTEN, ("high", GENERAL)),
        ("WARNING", "Work rejected due to backpressure: full", OFTEN, ("medium", GENERAL)),
        ("WARNING", "No work queue set, cannot populate", OFTEN, ("high", GENERAL)),
        ("WARNING", "Rejected claim from unknown node: gpu-9", OFTEN, ("high", "The leader refuses work")),
        ("ERROR", "sync failed", (2900, 2800, 60, 45, 30), None),
        ("ERROR", "sync failed", OFTEN[1:], None),
        ("ERROR", "Training failed: no data", (1400, 700, 10), ("medium", GENERAL)),
        ("ERROR", "Job dispatch failed: no data", (700, 10), None),
        ("ERROR", "Training failed: no data", (700, 10), ("medium", GENERAL)),
        ("WARNING", "Deferring TRAINING_COMPLETED for hex8_2p", (1400, 700, 10), ("medium", NO_MODEL)),
        ("WARNING", "Deferring TRAINING_COMPLETED for hex8_2p", (900,), ("medium", NO_MODEL)),
        ("WARNING", "Deferring TRAINING_COMPLETED for hex8_2p", (1900,), None),
        ("WARNING", "[ModelFetch] No IP for gpu-1", (900,), ("medium", NO_MODEL)),
        ("ERROR", "[ModelFetch] rsync failed for hex8_2p from a: Connection reset", (9,), ("medium", NO_MODEL)),
        ("ERROR", "Failed to report training completion after 3 attempts: ", (900,), ("medium", "The leader was not")),
        ("WARNING", "Failed to report training completion (attempt 1): , retrying in 5.0s", (900,), None),
        ("INFO", "[ModelFetch] Fetching candidate model from gpu-1", (9,), None),
        ("ERROR", "sync: name 'x' is not defined", (660, 630, 600), ("medium", BUG)),
        ("ERROR", "sync: name 'x' is not defined", (720, 690, 660, 630, 600), None),
        ("WARNING", "Work rejected due to backpressure: full", (1400, 700, 10), None),
        ("WARNING", "Unknown job type: GUMBEL_SELFPLAY", OFTEN, None),
        ("WARNING", "[JobMgmt] consolidate_selfplay_data timed out after 15.0s, skipping", OFTEN, None),
        ("WARNING", "Rejecting gauntlet work g{}: gauntlet_enabled=false for this node", OFTEN, None),
        ("WARNING", "Failed to dispatch work to gpu-1: timeout", OFTEN, ("high", GENERAL)),
        ("WARNING", "[http_server_health] Health probe failed (consecutive: 1/4)", OFTEN, ("medium", GENERAL)),
        ("WARNING", "Unknown work type: sweep", OFTEN, ("high", GENERAL)),
        ("WARNING", "[JobMgmt] manage_cluster_jobs timed out after 15.0s, skipping", OFTEN, ("medium", GENERAL)),
        ("WARNING", "[JobMgmt] manage_cluster_jobs timed out after 15.0s, skipping", (1400, 700, 10), None),
        ("WARNING", "[JobMgmt] manage_cluster_jobs took 6.0s", OFTEN, None),
        ("ERROR", "sync failed", (13, 12, 11, 10, 9), None),
        ("ERROR", "sync failed", (320, 290, 260, 230, 200), None),
        ("WARNING", "tailscale binary not found", range(300, 0, -10), None),
        ("INFO", "Heartbeat error: name 'x' is not defined", OFTEN, ("medium", BUG)),
        ("INFO", "Cycle complete: {} errors", OFTEN, None),
        ("ERROR", "Failed to start monitoring services", OFTEN, None),
        ("ERROR", "Failed to acquire voter lease quorum after 3 attempts", OFTEN, None),
        ("ERROR", "job not sent: Cannot connect to host 192.0.2.1:8770", OFTEN, None),
        ("ERROR", "Failed to start remote job on gpu-1: http_500", OFTEN, None),
        ("ERROR", "Failed to start job: 'Spawner' object has no attribute 'x'", OFTEN, ("high", BUG)),
        ("ERROR", "[RemoteP2PRecovery] Failed to recover gpu-worker-1: timed out", OFTEN, None),
    ],
)
def test_what_counts_in_the_log(cluster, level, message, ages, expected):
    findings = with_log(cluster, lines(cluster, level, message, ages))
    assert [finding["severity"] for finding in findings] == ([expected[0]] if expected else [])
    assert all(finding["summary"].startswith(expected[1]) and not finding["repairable"] for finding in findings)


def test_a_traceback_names_the_code_although_only_the_first_failure_has_one(cluster):
    first, *later = lines(cluster, "ERROR", "merge failed (attempt {})", OFTEN)
    log = [first, *TRACEBACK, *later]
    (finding,) = with_log(cluster, log, log)
    assert finding["summary"] == BUG
    expected = "5 times in 60 s, in merge (scripts/p2p/gossip.py:12): merge failed (attempt 0) (KeyError: 'peer')"
    assert finding["evidence"] == [expected]


@pytest.mark.parametrize(("uptime", "reported"), [(900, True), (100, False)])
def test_the_errors_of_a_disconnected_node_show_why_unless_it_is_still_joining(cluster, uptime, reported):
    disconnect(cluster, WORKER, uptime)
    assert bool(with_log(cluster, lines(cluster, "INFO", "Heartbeat error: KeyError", (60, 30)))) is reported
    assert not cluster.judge()["before"]["nodes"][WORKER]["connected"]


@pytest.mark.parametrize(("ages", "is_quoted"), [(OFTEN, True), ((95, 75, 60, 45, 30), False)])
def test_a_warning_that_comes_with_each_error_is_quoted(cluster, ages, is_quoted):
    warnings = lines(cluster, "WARNING", "cannot open /r/r/selfplay.py", ages)
    (finding,) = with_log(cluster, warnings + lines(cluster, "ERROR", "Launch {} failed", OFTEN))
    assert ("/r/r/selfplay.py" in finding["evidence"][0]) is is_quoted


def test_errors_of_an_earlier_process_do_not_count(cluster):
    assert not with_log(cluster, lines(cluster, "ERROR", "sync failed", OFTEN), uptime=50)


@pytest.mark.parametrize(("status", "reported"), [(500, True), (400, True), (403, False), (200, False)])
def test_requests_that_keep_failing(cluster, status, reported):
    request = f'192.0.2.1 [29/Dec] "POST /start_job?id={{}} HTTP/1.1" {status} 500 "-" "-"'
    findings = with_log(cluster, lines(cluster, "INFO", request, OFTEN, "aiohttp.access"))
    expected = [f"5 times in 60 s: POST /start_job failed with status {status}"]
    assert [finding["evidence"] for finding in findings] == [expected] * reported


@pytest.mark.parametrize("name", [WORKER, MAC])
@pytest.mark.parametrize(
    ("state", "uptime", "evidence"),
    [
        ({"stats": {"consecutive_timeouts": 3, "last_error_message": "Timeout"}}, 500, "failed 3 times in a row"),
        ({"stats": {"consecutive_errors": 2, "last_error_message": "x is not defined"}}, 500, "x is not defined"),
        ({"running": False}, 500, "stopped background loops: queue_populator"),
        ({"running": False}, 20, None),
        ({"running": False, "enabled": False}, 500, None),
        ({"stats": {"consecutive_errors": 2, "last_error_message": "busy"}}, 500, None),
        ({"stats": {"consecutive_errors": 0, "last_error_message": "x is not defined"}}, 500, None),
        ({"stats": {"consecutive_errors": "many"}, "running": None}, 500, None),
    ],
)
def test_background_loops_need_no_access_to_the_machine(cluster, name, state, uptime, evidence):
    with_report(cluster, name, [("queue_populator", state)], uptime_seconds=uptime)
    findings = found(cluster)
    assert [(finding["node"], finding["severity"]) for finding in findings] == [(name, "high")] * bool(evidence)
    assert all(evidence in finding["evidence"][0] for finding in findings)


def test_failing_work_changes_the_headline_but_no_repair(cluster):
    before = cluster.judge()
    with_log(cluster, lines(cluster, "ERROR", "cannot claim work: No module named 'x'", (60, 30)))
    after = cluster.judge()
    assert _headline.lines(report_of(after)) == [f"{WORKER}: The orchestrator or its jobs cannot import a module."]
    assert (after["waves"], after["before"]["problems"]) == (before["waves"], before["before"]["problems"])


@pytest.mark.parametrize(
    ("health", "code", "severities"),
    [
        ({"disk_percent": 93}, "DISK_LOW", ["high"]),
        ({"disk_percent": 86}, "DISK_LOW", ["medium"]),
        ({"disk_percent": 72}, "DISK_LOW", []),
        ({"memory_percent": 95}, "MEMORY_KILLS", ["medium"]),
        ({"memory_percent": 80}, "MEMORY_KILLS", []),
    ],
)
def test_the_unmanaged_leader_reports_its_own_disk_and_memory(cluster, health, code, severities):
    with_report(cluster, MAC, **health)
    assert [finding["severity"] for finding in found(cluster, code) if finding["node"] == MAC] == severities


@pytest.mark.parametrize(
    ("field", "error", "code"),
    [
        ("health_error", "192.0.2.90:8770: responded with status 500", "PROBE_FAILED"),
        ("status_error", "/status failed with status 500", "STATUS_UNREADABLE"),
        ("queue_error", "/work/history failed with status 500: no reason given", "WORK_STUCK"),
        ("queue_error", "/work/history of 192.0.2.90:8770: timed out", "PROBE_FAILED"),
    ],
)
def test_failed_requests_to_the_unmanaged_leader_are_never_healthy(cluster, field, error, code):
    with_report(cluster, MAC)
    assert cluster.judge()["before"]["healthy"]
    cluster[WORKER]["self_reports"][MAC][field] = error
    assert [finding["severity"] for finding in found(cluster, code)] == ["high"]
    assert not cluster.judge()["before"]["healthy"]


@pytest.mark.parametrize("code", ["RECURRING_ERROR", "DISK_LOW", "LOOP_BLOCKED"])
def test_a_finding_about_the_unmanaged_leader_is_only_resolved_once_it_has_responded(cluster, code):
    def is_resolved():
        report = report_of(cluster.judge())
        report["observed"].remove(MAC)
        report["cluster"]["nodes"][MAC] = {"provider": "mac"}
        return _resolution.is_resolved(f"{code} {MAC}", report)

    assert is_resolved()
    cluster.mac_died()
    assert not is_resolved()


@pytest.mark.parametrize("name", [WORKER, MAC])
@pytest.mark.parametrize(
    ("section", "reason"),
    [({"error": "LoopManager not initialized"}, "LoopManager not initialized"), ({}, "its start has not finished")],
)
def test_an_orchestrator_without_loops_is_reported(cluster, name, section, reason):
    with_report(cluster, name)
    status = {"background_loops": section}
    cluster[WORKER]["self_reports"][name]["loops"] = self_report.loops_of(status)
    expected = [f"stopped background loops: all ({reason})"]
    assert [(finding["node"], finding["evidence"]) for finding in found(cluster)] == [(name, expected)]


@pytest.mark.parametrize("name", [WORKER, MAC])
@pytest.mark.parametrize("has_subscribed", [True, False, None])
def test_events_that_an_orchestrator_could_not_subscribe_to(cluster, name, has_subscribed):
    status = {"event_subscriptions": {"daemon_events": True, "manager_events": has_subscribed}}
    cluster[WORKER]["self_reports"] = {name: self_report.summarize({"uptime_seconds": 500}, status, None)}
    named = [(finding["node"], "to manager_events when" in finding["evidence"][0]) for finding in found(cluster)]
    assert named == [(name, True)] * (has_subscribed is False)


@pytest.mark.parametrize(
    ("output", "count"), [("Traceback (most recent call last):", 1), ("", 0)], ids=["crash", "kill"]
)
def test_self_play_from_the_queue_that_keeps_crashing(cluster, output, count):
    assert len(with_log(cluster, lines(cluster, "WARNING", f"Selfplay job j{{}} failed: {output}", OFTEN))) == count


@pytest.mark.parametrize(("halted", "severities"), [(False, ["medium"]), (True, [])])
def test_a_node_that_refuses_jobs_sends_no_alert(cluster, halted, severities):
    cluster[WORKER]["halted"] = halted
    request = '192.0.2.90 [x] "POST /start_job HTTP/1.1" 500 {} "-"'
    findings = with_log(cluster, lines(cluster, "INFO", request, OFTEN, logger="aiohttp.access"))
    assert [finding["severity"] for finding in findings] == severities
    assert all(finding["summary"] == "The node keeps refusing the jobs that it is sent" for finding in findings)


def test_a_job_has_crashed_even_if_its_traceback_is_cut_off(cluster):
    log = lines(cluster, "WARNING", "Selfplay job a{} failed: 12:00:00 [INFO] Starting", OFTEN)
    log = [line for entry in log for line in (entry, *TRACEBACK[:2])]
    assert "scripts/p2p/gossip.py:12" in with_log(cluster, log)[0]["evidence"][0]


@pytest.mark.parametrize(
    ("others", "missing", "reported"), [(40, "worker_pull", 1), (40, "", 0), (9, "worker_pull", 0)]
)
def test_a_loop_that_work_needs_was_never_registered(cluster, others, missing, reported):
    names = {*map(str, range(others)), *self_report.WORK_LOOPS} - {missing}
    with_report(cluster, WORKER, [(name, {}) for name in names])
    expected = ("high", ["stopped background loops: worker_pull (it was never registered)"])
    assert [(finding["severity"], finding["evidence"]) for finding in found(cluster)] == [expected] * reported


HARMLESS = "swim is not available: No module named 'swim'"


@pytest.mark.parametrize(
    "reason", ["ValueError: stale data", "12:00:00 [ERROR] stale data", "train.py: error: stale data"]
)
def test_the_cause_of_a_failed_job_is_its_last_error_and_not_its_first_line(cluster, reason):
    log = []
    for age, first_line in zip(OFTEN, ("och", "ss", "batch", "of", HARMLESS), strict=True):
        log += lines(cluster, "ERROR", f"Training failed: hex8_2p/v2: returncode=1, output={first_line}", [age])
        log += [*lines(cluster, "WARNING", HARMLESS, [age + 5], "app"), reason, "cleaning up"]
    (finding,) = with_log(cluster, log)
    assert finding["summary"] == GENERAL
    assert finding["evidence"] == [f"5 times in 60 s: Training failed: hex8_2p/v2: returncode=1 ({reason})"]


@pytest.mark.parametrize(
    ("killed", "crashed"), [("", ": KeyError: 'x'"), (" (exit code -9)", " (exit code 1): no games")]
)
def test_killed_jobs_do_not_count_whatever_they_have_printed(cluster, killed, crashed):
    log = lines(cluster, "WARNING", f"Selfplay job a{{}} failed{killed}: {HARMLESS}", OFTEN)
    assert not with_log(cluster, log + lines(cluster, "WARNING", f"Selfplay job a9 failed{crashed}", [10]))


def test_a_job_that_exits_without_an_error_is_quoted_with_its_last_line(cluster):
    failures = lines(cluster, "WARNING", f"Selfplay job a{{}} failed (exit code 1): {HARMLESS}", OFTEN)
    (finding,) = with_log(cluster, [line for failure in failures for line in (failure, "no model", "", "[P2P] scaled")])
    assert finding["evidence"][0].endswith("(exit code 1) (no model)")


@pytest.mark.parametrize(("runs", "stalls", "reported"), [(90, 1, True), (96, 1, False), (90, 0, False)])
def test_lost_time_shows_that_a_recorded_stall_is_one_of_many(cluster, runs, stalls, reported):
    with_report(cluster, WORKER, [("clock", {"interval": 10, "stats": {"total_runs": runs}})], uptime_seconds=1000)
    seen = cluster[WORKER]
    seen["running"]["started_at"] = seen["time"] - 1000
    seen["journal"]["stalls"] = [{"time": seen["time"] - 100, "seconds": 5.6, "overloaded": False}] * stalls
    assert [finding["severity"] for finding in found(cluster, "LOOP_BLOCKED")] == ["medium"] * reported


@pytest.mark.parametrize(
    ("output", "quoted"),
    [
        ("ken 4f9a0c7e11b2 was refused", "ken ******** was refused"),
        ("EN='4f9a0c7e11b2'", "EN='********'"),
        ("9a0c7e11b2 --board hex8", "******** --board hex8"),
        ("Loading square8_2p failed", "Loading square8_2p failed"),
        ("KeyError: 'square19_2p'", "KeyError: 'square19_2p'"),
        ("/usr/bin/python3: can't open file", "/usr/bin/python3: can't open file"),
    ],
)
def test_a_secret_whose_name_is_cut_off_is_masked(cluster, output, quoted):
    (finding,) = with_log(cluster, lines(cluster, "WARNING", f"Selfplay job a1 failed (exit code 1): {output}", OFTEN))
    assert finding["evidence"][0].endswith(f"({quoted})")


@pytest.mark.parametrize(
    ("loop", "timeouts", "severities"),
    [("queue_populator", 1, ["medium"]), ("queue_populator", 2, ["high"]), ("worker_pull", 2, [])],
)
def test_each_timeout_of_the_populator_counts_unlike_that_of_a_loop_that_awaits_a_job(
    cluster, loop, timeouts, severities
):
    statistics = {"consecutive_timeouts": timeouts, "last_error_message": "Timeout after 300.0s"}
    with_report(cluster, MAC, [(loop, {"stats": statistics})])
    assert [finding["severity"] for finding in found(cluster)] == severities


@pytest.mark.parametrize(
    ("error", "is_reported"), [("responded with status 500: no timeout", True), ("timed out", False)]
)
def test_a_health_route_that_fails_is_a_failed_probe_unlike_one_late_response(cluster, error, is_reported):
    cluster[WORKER].update(health=None, health_error=error)
    assert [item["evidence"] for item in found(cluster, "PROBE_FAILED")] == [
        [f"view: /health of {error}"]
    ] * is_reported


def test_frequent_warnings_do_not_crowd_out_a_single_bug(cluster):
    noise = [lines(cluster, "WARNING", "x" * size, OFTEN) for size in range(1, 2 * logged_errors.MAX_REPORTED)]
    (finding,) = with_log(cluster, *noise, lines(cluster, "WARNING", "sync: name 'x' is not defined", (30,)))
    assert finding["summary"] == BUG


@pytest.mark.parametrize(
    ("logger", "message", "shown"),
    [
        ("aiohttp.access", '192.0.2.90 [x] "POST /start_job HTTP/1.1" 500 {} "-"', slice(2)),
        ("p2p", "Sync failed", slice(2, 3)),
    ],
)
def test_the_command_shows_the_lines_that_explain_the_finding(cluster, tmp_path, logger, message, shown):
    content = ["BLOCKED spawn (a): load", "SAFEGUARD blocked selfplay", "Sync failed", "Event loop blocked"]
    log = tmp_path / "p2p.log"
    log.write_text("\n".join(content) + "\n", encoding="utf-8")
    cluster[WORKER]["service"]["log_file"] = str(log)
    (finding,) = with_log(cluster, lines(cluster, "ERROR", message, OFTEN, logger=logger))
    script = shlex.split(finding["first"])[-1]
    assert subprocess.check_output(["sh", "-c", script], text=True).splitlines() == content[shown]


@pytest.mark.parametrize(("prefix", "advice"), [("[OrphanReaper] ", "parent is PID 1"), ("", "data path")])
def test_the_advice_for_a_killed_training_fits_the_cleaner(cluster, prefix, advice):
    cluster[WORKER]["resources"]["killed_jobs"] = [f"{prefix}Killed orphan PID 7: python train.py"]
    (finding,) = found(cluster, "TRAINING_KILLED")
    assert advice in finding["remedy"]


@pytest.mark.parametrize("key", ["host", "reported_host"])
@pytest.mark.parametrize(
    ("text", "count"), [("not logged in", 1), ("Error: no daemon", 1), ("fd7a:115c:a1e0::1", 0), ("gpu-1", 0), ("", 0)]
)
def test_an_error_message_that_is_advertised_as_an_address_is_quoted(cluster, key, text, count):
    cluster[WORKER]["self_reports"] = {WORKER: self_report.summarize({}, {"self": {key: text}}, None)}
    assert [text in finding["evidence"][0] for finding in found(cluster, "ENGINE_UNSAFE")] == [True] * count


@pytest.mark.parametrize(
    "job",
    [
        "DB merge failed (rc=1)",
        "JSONL->NPZ conversion failed for hex8_2p",
        "JSONL→NPZ export failed for hex8_2p (rc=1)",
        "Parity validation job j1 failed",
        "Selfplay job j1 failed (exit code 1)",
    ],
)
@pytest.mark.parametrize(("end", "reason"), [(TRACEBACK[-1], "KeyError"), ('  File "/ro', "traceback is cut off")])
def test_a_harmless_first_line_of_a_crashed_job_is_not_its_cause(cluster, job, end, reason):
    entries = lines(cluster, "WARNING", f"{job}: optional: No module named 'swim'", (900, 500, 100))
    (finding,) = with_log(cluster, [line for entry in entries for line in (entry, *TRACEBACK[:-1], end)])
    assert reason in finding["evidence"][0] and "in merge" in finding["evidence"][0]
    assert "swim" not in finding["evidence"][0] and "import" not in finding["summary"]


@pytest.mark.parametrize("job", ["Selfplay job j1 failed", "Selfplay job j1 failed (exit code 2)"])
@pytest.mark.parametrize(
    ("end", "reason"),
    [("   [--", "play.py has rejected its arguments"), ("play.py: error: invalid choice: 'hex'", "choice: 'hex'")],
)
@pytest.mark.parametrize(
    ("count", "age", "severities"), [(5, 10, ["high"]), (5, 600, ["medium"]), (4, 600, []), (5, 1900, [])]
)
def test_jobs_that_reject_their_arguments(cluster, job, end, reason, count, age, severities):
    entries = lines(cluster, "WARNING", f"{job}: usage: play.py [-h]", [age + 30 * n for n in reversed(range(count))])
    findings = with_log(cluster, [line for entry in entries for line in (entry, "   [--board {hex8}]", end)])
    assert [finding["severity"] for finding in findings] == severities
    assert all(reason in finding["evidence"][0] for finding in findings)


@pytest.mark.parametrize("error", ["FileNotFoundError: no model for hex8", "ERROR no model for hex8"])
def test_a_usage_text_does_not_replace_the_error_before_it(cluster, error):
    entries = lines(cluster, "WARNING", f"Selfplay job j1 failed (exit code 2): {error}", [130, 100, 70, 40, 10])
    (finding,) = with_log(cluster, [line for entry in entries for line in (entry, "usage: play.py [-h]", "   [--")])
    assert "no model for hex8" in finding["evidence"][0]


@pytest.mark.parametrize(
    ("request_line", "status", "is_reported"),
    [
        ("POST /work/complete", 404, True),
        ("GET /work/claim?node_id=a", 405, True),
        ("POST /gossip", 413, True),
        ("POST /work/add", 401, True),
        ("POST /heartbeat", 401, False),
        ("POST /election/lease", 403, False),
        ("GET /work/claim?node_id=a", 429, False),
        ("GET /work/history", 404, False),
        ("POST /ringrift-p2p-token-check", 404, False),
    ],
)
def test_client_errors_only_count_on_the_routes_that_the_cluster_needs(cluster, request_line, status, is_reported):
    log = lines(cluster, "INFO", f'192.0.2.1 "{request_line} HTTP/1.1" {status} 9', OFTEN, logger="aiohttp.access")
    assert bool(with_log(cluster, log)) is is_reported


def with_broken_heartbeats(cluster, name, message, ages=OFTEN):
    disconnect(cluster, name)
    log = lines(cluster, "INFO", message, ages)
    cluster[name]["journal"]["errors"] = logged_errors.summarize([log], cluster[name]["time"] - 900)


@pytest.mark.parametrize("name", [WORKER, VOTERS[0]])
@pytest.mark.parametrize(
    ("message", "ages", "fix"),
    [
        (HEARTBEAT_BUG, OFTEN, "orchestrator_update=true"),
        ("Heartbeat error: No module named 'scripts.p2p.gone'", OFTEN, "orchestrator_update=true"),
        ("Heartbeat error: No module named 'yaml.loader'", OFTEN, "install PyYAML"),
        ("Heartbeat error: No module named 'a; reboot'", OFTEN, "orchestrator_update=true"),
        (HEARTBEAT_BUG, (600,), None),
        ("Heartbeat error: [Errno 24] Too many open files", OFTEN, None),
        ("sync failed: 'Orchestrator' object has no attribute 'count'", OFTEN, None),
    ],
)
def test_no_repair_is_promised_if_the_software_breaks_the_heartbeats(cluster, name, message, ages, fix):
    with_broken_heartbeats(cluster, name, message, ages)
    judgement = cluster.judge()
    report = report_of(judgement)
    screen = " ".join(" ".join(_screen.report_lines(report)).split())
    assert message in screen
    assert ("stabilize fixes it" in screen) is (fix is None)
    command = _next_step.next_step(report).command
    assert fix in command if fix else "stabilize" in command and "orchestrator_update" not in command
    # The operator may have fixed the code by hand, so a repair still restarts the node.
    assert name in judgement["touched"]


def test_a_workers_cause_does_not_hide_the_risk_to_the_quorum(cluster):
    for name in VOTERS[:2]:
        disconnect(cluster, name)
    with_broken_heartbeats(cluster, WORKER, HEARTBEAT_BUG)
    assert "QUORUM_AT_RISK" in " ".join(_screen.report_lines(report_of(cluster.judge())))
    with_broken_heartbeats(cluster, VOTERS[0], HEARTBEAT_BUG)
    assert "QUORUM_AT_RISK" not in " ".join(_screen.report_lines(report_of(cluster.judge())))
