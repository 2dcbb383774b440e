# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verdict says what a check has not covered, in every output and over any sequence of checks."""

from __future__ import annotations

import contextlib
import errno
import json
import pathlib
import re
import tempfile
import time
from unittest import mock

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _notify
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _console,
    _headline,
    _history,
    _report,
    _report_files,
    _verdict,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report.record import _last_day
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _quick_status
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.simulation.monitored_cluster import (
    HOUR,
    INTERVAL,
    MAC,
    VOTERS,
    WORKERS,
    Incident,
    MonitoredCluster,
)
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support import random_checks as world
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

NODES, WORKER = tuple(world.NODES), world.WORKER
FULL_DISK = next(key for key in world.PROBLEMS if key.startswith("DISK_LOW"))
MAINTENANCE = {"reason": "a new disk", "from_setting": False}


class Controller:
    """Runs checks through the real evaluation, the alerts and the report files."""

    def __init__(self, folder):
        self.folder, self.now, self.messages = pathlib.Path(folder), 1769310000.0, []
        self.settings = {"p2p_reports_directory": str(folder), "p2p_muted_findings": [], "p2p_fail_on": "none"}

    def check(self, problems=(), failures=(), scope=NODES, maintenance=(), hours=0.5, is_disk_full=False):
        """Return the report, and the text of each output."""
        self.now += hours * 3600
        observed = world.with_problems(problems, failures)
        for name in maintenance:
            observed[name].get("observation", {})["maintenance"] = {**MAINTENANCE, "since": None}
        report, moment = world.check(observed, scope), time.gmtime(self.now)
        started = time.strftime("%Y-%m-%dT%H:%M:%SZ", moment)
        report["run"].update(id=time.strftime("%Y%m%dT%H%M%SZ", moment), started=started, finished=started)
        sent, outputs = [], {}
        sync = mock.Mock(side_effect=OSError(errno.ENOSPC, "No space left on device") if is_disk_full else None)
        send = mock.patch.object(_notify._webhook, "send", lambda _url, text: sent.append(text))
        with mock.patch("time.time", lambda: self.now), mock.patch("os.fsync", sync), send:
            stored = _report_files.with_stored_history(report, self.settings)
            _notify.notify(str(self.folder), "http://127.0.0.1/hook", stored)
            with pytest.raises(OSError, match="No space") if is_disk_full else contextlib.nullcontext():
                outputs["terminal"] = "\n".join(_report_files.write(report, [], self.settings)["lines"])
                outputs.update({path.name: path.read_text() for path in (self.folder / "latest").iterdir()})
        self.messages += sent
        return stored, {**outputs, "chat": "".join(sent)}


def test_a_limited_check_states_its_limit_and_the_earlier_finding_in_every_output(tmp_path):
    controller = Controller(tmp_path)
    controller.check([FULL_DISK])
    _limited, outputs = controller.check([FULL_DISK], scope=[WORKER], hours=24)
    assert len(outputs) == 6
    for text in outputs.values():
        assert f"No problem was found on {WORKER}" in text
        assert "4 of 5 nodes were not checked." in text
        assert "not seen to end: DISK_LOW" in text
        assert "healthy" not in text
    states = {line.split()[0]: line.split()[2] for line in outputs["status.txt"].splitlines()[1:6]}
    assert [states[name] for name in NODES] == ["FAULT", "unchecked", "unchecked", "ok", "unchecked"]
    report = json.loads(outputs["report.json"])
    assert report["verdict"] == "partial"
    assert report["coverage"]["unchecked"] == {name: "limit" for name in NODES if name != WORKER}
    assert outputs["terminal"].endswith(" verdict=partial result=checked")
    assert json.loads(controller.check()[1]["report.json"])["verdict"] == "healthy"


def test_the_quick_status_keeps_a_fault_that_it_cannot_check(tmp_path):
    controller = Controller(tmp_path)
    report, _outputs = controller.check([FULL_DISK])
    setup = healthy._probe_plan.plan_probes(world.TEXT.encode(), "hosts.yaml", healthy.SETTINGS, [])
    setup["settings"] = healthy.SETTINGS
    cluster = _inputs.read_cluster(world.TEXT.encode(), "hosts.yaml", healthy.SETTINGS)
    lines = _quick_status.lines(cluster, setup, world.HEALTHY, controller.now + 60, report)
    assert lines[1].split()[:3] == [NODES[0], "leader", "FAULT"]
    assert "not seen to end: DISK_LOW" in " ".join(lines)


def test_a_node_in_maintenance_is_in_the_daily_message(tmp_path):
    controller = Controller(tmp_path)
    controller.check()
    report, outputs = controller.check(maintenance=[WORKER], hours=24)
    assert _verdict.of_report(report) == "partial"
    assert f"In maintenance, without alerts: {WORKER}" in outputs["chat"]


def test_a_muted_failure_of_a_probe_is_not_a_healthy_cluster():
    mute = {"code": "PROBE_FAILED", "until": "2027-01-01", "reason": "known"}
    report = _report.with_history(world.check(world.with_problems([], {WORKER: "disk"})), None, [mute])
    assert _verdict.of_report(report) != "healthy"
    assert _verdict.coverage_of(report)["partly_checked"] == [WORKER]


def test_limited_checks_in_between_do_not_keep_a_problem_from_being_confirmed(tmp_path):
    controller = Controller(tmp_path)
    controller.check()
    for scope in (NODES, [WORKER], [WORKER]):
        assert controller.check([FULL_DISK], scope=scope)[1]["chat"] == ""
    assert "(DISK_LOW.full)" in controller.check([FULL_DISK])[1]["chat"]


@pytest.mark.parametrize(
    ("interval", "pause", "text"),
    [
        (30, 600, "; no check ran from 14:00 to 00:00"),
        (30, 3 * 1440, "no check ran from 07 Jan 00:00 to 00:00"),
        (5, 45, "; no check ran from 23:15 to 00:00"),
        (60, 70, "checks"),
    ],
)
def test_the_last_day_has_the_hours_without_a_check(monkeypatch, interval, pause, text):
    monkeypatch.setattr(time, "localtime", time.gmtime)
    now = 9 * 86400.0
    times = [*(now - 60 * (pause + interval * number) for number in range(50, -1, -1)), now]
    checks = [{"time": moment, "down": [], "down_count": 0, "had_leader": True, "causes": []} for moment in times]
    assert _last_day.lines(checks, cases.healthy()["after"], now, complete=False)[0].endswith(text)


def test_the_stored_report_has_the_next_step(tmp_path):
    _report, outputs = Controller(tmp_path).check([f"SERVICE_DOWN {NODES[4]}"])
    report = json.loads(outputs["report.json"])
    assert report["verdict"] == "degraded"
    assert report["next"]["command"] == "ansible-playbook ringrift.p2p.stabilize"
    assert report["next"]["changes"]
    assert "--check --diff" in outputs["chat"]


steps = st.fixed_dictionaries(
    {
        "toggled": st.sets(st.sampled_from(list(world.PROBLEMS)), max_size=1),
        "failures": st.one_of(st.just({}), world.failed_probes),
        "scope": world.scopes,
        "maintenance": st.sets(st.sampled_from(NODES[3:]), max_size=1),
        "hours": st.sampled_from([0.5, 0.5, 10, 30]),
        "is_disk_full": st.sampled_from([False, False, False, True]),
    }
)


@pytest.mark.slow
# Shrinking a sequence takes minutes.
@settings(max_examples=80, deadline=None, phases=[Phase.reuse, Phase.generate])
@given(st.lists(steps, min_size=3, max_size=8))
def test_healthy_resolved_and_silence_can_be_trusted(sequence):
    with tempfile.TemporaryDirectory() as folder:
        controller, existing, previous, announced = Controller(folder), set(), set(), set()
        controller.check()
        for step in sequence:
            existing ^= step["toggled"]
            report, outputs = controller.check(existing, **{key: step[key] for key in step if key != "toggled"})
            failures = {name for name, probe in step["failures"].items() if probe != "gpus" or name == WORKER}
            # A remedy may say that voters "may be healthy", which is no verdict.
            if any(re.search(r"(?<!may be )\bhealthy", text) for text in outputs.values()):
                assert not (existing or failures or step["maintenance"])
                assert set(step["scope"]) == set(NODES)
            for line in outputs["chat"].splitlines():
                keys = {key for key in world.PROBLEMS if key.split()[0] in line}
                if line.startswith("🟢"):
                    # Other nodes can have the same cause.
                    keys = {key for key in keys if key.split()[-1] in line}
                    assert not keys & existing
                    announced -= keys
                elif line.startswith(("🔴", "Also new")):
                    announced |= keys
            found = {_history.key(item) for item in report["after"]["findings"] if _history.is_severe(item)} & existing
            if report["after"]["quorum"]["status"] == "failed":
                found = {"NO_MAJORITY", *found} - {"QUORUM_AT_RISK.no_spare"}
            # A gap ends a series of checks.
            assert found & previous <= announced or step["hours"] >= 10
            previous = found
            if step["hours"] >= 10 and "terminal" in outputs:
                assert "no check ran from" in outputs["terminal"]


# For each fault of a working cluster: how many checks in a row it takes to rule out "healthy".
FAULTS = {
    "board_fails": 3,
    "most_gauntlets_fail": 3,
    "selfplay_hangs": 1,
    "checkout_lost": 1,
    "leader_port_closed": 1,
    "stopped": 1,
    # A recent check may have seen the GPU working.
    "idle": 3,
}
faults = st.tuples(st.sampled_from(list(FAULTS)), st.integers(1, 20), st.integers(1, 24))
sleeps = st.tuples(st.integers(2, 20), st.integers(4, 18))


@pytest.mark.slow
@settings(max_examples=40, deadline=None, phases=[Phase.reuse, Phase.generate])
@given(st.lists(faults, min_size=1, max_size=2, unique_by=lambda fault: fault[0]), st.lists(sleeps, max_size=2))
def test_partial_failures_missing_nodes_and_gaps_are_not_healthy(chosen, asleep):
    incidents = [
        Incident(kind, node, first * INTERVAL, checks * INTERVAL)
        for (kind, first, checks), node in zip(chosen, WORKERS[1:])
    ]
    nights = [Incident("mac_asleep", MAC, first * INTERVAL, checks * INTERVAL) for first, checks in asleep]
    # A cluster whose leader does not vote is never healthy.
    cluster, series, sightings = MonitoredCluster([*incidents, *nights], WORKERS[:3], (MAC, *VOTERS[:2])), [], []
    for moment in (number * INTERVAL for number in range(40)):
        if cluster.active("mac_asleep", moment):
            series = []
            continue
        text, after = cluster.check(moment), cluster.report["after"]
        verdict = _verdict.of_report(cluster.report)
        series.append(moment)
        sightings += [moment] if any(incident.covers(moment) for incident in incidents) else []
        assert after["expected"] == len(after["nodes"])
        assert verdict == "healthy" or sightings
        for incident in (incident for incident in incidents if incident.covers(moment)):
            seen, is_after_gap = len(list(filter(incident.covers, series))), len(series) < 3 and series[0] > 0
            if seen >= FAULTS[incident.kind] or (incident.kind == "idle" and is_after_gap and seen == len(series)):
                assert verdict != "healthy"
            assert cluster.state["told"] or seen < FAULTS[incident.kind] + 1
        # It takes two checks in a row, or a third sighting, to confirm a problem.
        assert "🔴" not in text or len(series) > 1 or len(sightings) > 2
        checked_hours = len(cluster.report["history"]["checks"]) * INTERVAL / HOUR
        assert all(int(hours) <= checked_hours for hours in re.findall(r"after (?:at least )?(\d+) h", text))


@pytest.mark.parametrize("new_nodes", [8, 7])
def test_a_cluster_that_has_never_started_has_lost_no_quorum(new_nodes):
    snapshot = _report.snapshot_of(cases.diagnosis(8, out=cases.names(8), alive=0))
    for number, node in enumerate(snapshot["nodes"].values()):
        node.update(voter=number < 5, vitals={"is_new": number < new_nodes})
    text = " ".join([*_headline.cluster_lines(snapshot), _console.counts(snapshot)]).lower()
    assert ("has not been started" in text, "lost" in text) == (new_nodes == 8, new_nodes != 8)
