# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What weeks of half-hourly checks leave on the controller, and what other runs can still find there."""

from __future__ import annotations

import os
import pathlib
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _notify
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report, _report_files
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import chat
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases

START = 1769310000


@pytest.fixture
def controller(tmp_path, monkeypatch):
    """Set up a controller on which only checks advance the time."""
    with chat.running() as server:
        found = Controller(str(tmp_path / "reports"), server)
        monkeypatch.setattr(time, "time", lambda: float(found.now))
        yield found


class Controller:
    def __init__(self, reports, server):
        self.reports, self.server, self.now = reports, server, START

    def run(self, make=cases.healthy, notify=True, **changes):
        """Simulate a run half an hour after the previous one, and return its ID and the notification's outcome."""
        self.now += 1800
        moment = time.gmtime(self.now)
        run = time.strftime("%Y%m%dT%H%M%S.000000Z", moment)
        started = time.strftime("%Y-%m-%dT%H:%M:%SZ", moment)
        report = make(id=run, started=started, finished=started, **changes)
        settings = {"p2p_reports_directory": self.reports, "p2p_muted_findings": [], "p2p_fail_on": "none"}
        written = _report_files.write(report, [], settings)["ansible_stats"]["data"]["p2p_report"]
        return run, _notify.notify(self.reports, self.server.address, written).text if notify else None

    def look(self, make=cases.healthy, **changes):
        return self.run(make, diagnose_only=True, **changes)

    def runs(self):
        return sorted(name for name in os.listdir(self.reports) if name[:1].isdigit())


def repaired(**changes):
    return cases.repaired(**changes)


def offline(**changes):
    """Simulate a check from a laptop without a network."""
    lost = [_findings.make("CONTROLLER_OFFLINE", None, ["timed out"])]
    return _report.build(
        cases.diagnosis(22, cases.names(22), lost, alive=0), None, {}, {**cases.RUN, **changes}, observations={}
    )


@pytest.mark.slow
def test_a_rollback_finds_its_run_after_weeks_of_checks(controller):
    repair, _said = controller.run(repaired, notify=False)
    for _number in range(14 * 48):
        controller.look()
    before = "9"
    assert [run["id"] for run in _report_files.runs_with_changes(controller.reports, before)] == [repair]
    assert _report_files.measured_restarts(controller.reports, before)


@pytest.mark.parametrize("webhook", ["works", "fails", "none"])
def test_reports_without_news_are_kept_for_a_day(controller, webhook):
    controller.server.answer = 200 if webhook == "works" else 404

    def check(make=cases.healthy):
        controller.now += 5 * 3600
        return controller.look(make, notify=webhook != "none")[0]

    first, _repeat, noted, outage, _same_outage = (
        check(),
        check(),
        check(),
        check(cases.diagnosed),
        check(cases.diagnosed),
    )
    pathlib.Path(controller.reports, noted, "notes.txt").touch()
    recent = [check() for _number in range(5)]
    assert controller.runs() == [first, noted, outage, *recent]


def test_a_problem_is_sent_at_once_if_the_alerts_cannot_be_stored(controller, monkeypatch):
    controller.look()

    def full(*_arguments):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(_notify.files, "write", full)
    assert controller.look(cases.diagnosed)[1].startswith("sent; cannot store")
    assert "(STALE_LOCK)" in controller.server.texts[-1]
    assert "No space left" in controller.server.texts[-1]


def test_checks_on_a_full_disk_do_not_lose_the_history(controller, monkeypatch):
    first, _outcome = controller.look()

    def full(_descriptor):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError, match="No space"):
        controller.look()
    assert controller.runs() == [first]


@pytest.mark.parametrize(("status", "attempts"), [(200, 1), (404, 1), (503, 4)])
def test_a_heartbeat_is_repeated_after_a_temporary_failure(controller, monkeypatch, status, attempts):
    monkeypatch.setattr(_notify._webhook, "PING_RETRY_DELAYS", (0, 0, 0))
    controller.server.answer = status
    assert _notify.ping(controller.server.address, cases.healthy(), None).failed == (status != 200)
    assert len(controller.server.pings) == attempts


@pytest.mark.slow
def test_a_run_that_changes_something_keeps_its_report(controller):
    controller.look()
    acted, said = controller.run()
    assert said.startswith("none")
    for _number in range(96):
        controller.look()
    assert acted in controller.runs()


@pytest.mark.slow
def test_days_without_a_network_mark_no_node_as_lost(controller):
    """The laptop that runs the checks was offline."""
    controller.look()
    for _number in range(3 * 48):
        controller.look(offline)
    report = _report_files.newest_report(controller.reports, "9")
    assert _inputs.long_unreachable(report, controller.now, 86400.0) == {}
    # The first message, the alert, and one for each day.
    assert len(controller.server.texts) == 5 and "SERVICE" not in str(controller.server.texts)


def test_a_new_channel_gets_a_first_message(controller):
    controller.look()
    controller.look()
    controller.server.address += "2"
    assert controller.look()[1] == "sent"


@pytest.mark.parametrize("content", [b"", b"{", b"[]", b"\xff\xfe", b"[" * 100000])
def test_a_damaged_alert_state_is_replaced(controller, content):
    controller.look()
    path = os.path.join(controller.reports, _notify.STATE_FILE)
    with open(path, "wb") as file:
        file.write(content)
    assert [controller.look()[1], controller.look()[1][:4]] == ["sent", "none"]
