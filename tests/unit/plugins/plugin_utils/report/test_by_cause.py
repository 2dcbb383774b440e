# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Alerts, mutes, the history and the pages tell the causes under one code apart, also across an upgrade."""

from __future__ import annotations

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings._catalogue import CAUSES, SEVERE, code_of
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings._findings import make
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _alerts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _open_findings, _page, _report, _symptoms
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.alert_reports import MUTE, NODE, NOW, report, two_checks, with_open
from ansible_collections.ringrift.p2p.tests.support.any_finding import causes_of

# CONTROLLER_OFFLINE is about no node, and replaces all other findings.
SEVERE_CAUSES = [cause for cause, entry in CAUSES.items() if entry.severity in SEVERE and cause != "CONTROLLER_OFFLINE"]
FULL, STALLED, EXITED = "DISK_LOW.full", "LEADER_DOWN.stalled", "LEADER_DOWN.exited"
FILLING = next(cause for cause in causes_of("DISK_LOW") if CAUSES[cause].severity not in SEVERE)


def test_a_minor_finding_never_explains_a_severe_one():
    minor = [make(cause, NODE) for cause in CAUSES if CAUSES[cause].severity not in SEVERE]
    for cause in SEVERE_CAUSES:
        assert _symptoms.explanations(make(cause, NODE), {NODE: minor}) == [], cause


@pytest.mark.parametrize("cause", causes_of("DISK_LOW"))
def test_only_a_severe_cause_of_the_disk_is_blamed_for_a_failed_start(cause):
    start = causes_of("NOT_STARTED")[0]
    diagnosis = cases.diagnosis(2, [NODE], [make(start, NODE, ["x"]), make(cause, NODE, ["x"])])
    groups = _open_findings.OpenFindings(_report.build(diagnosis, None, {}, cases.RUN))
    assert groups.cause_behind("NOT_STARTED")["cause_name"].startswith(
        cause if CAUSES[cause].severity in SEVERE else start
    )


def stored_by_code(key, was_found=True):
    state = {"format": 1, "at": NOW, "channel": "", "told": [key], "looks": [[key] * was_found, []], "quiet": []}
    return _alerts.parse_state(state)


def assert_second_alerts(first, seconds):
    is_open, is_quiet = with_open(first), with_open()
    for second in set(seconds) - {first}:
        # Missing heartbeats must last longer.
        count = 3 if "NOT_CONNECTED" in (first, second) else 2
        assert second in "".join(two_checks(report(first, second), is_open, count)[0]), second
        assert second in "".join(two_checks(report(first, second, muted=[first]), is_quiet, count)[0]), second


@pytest.mark.slow
@pytest.mark.parametrize("first", SEVERE_CAUSES)
def test_any_second_cause_alerts_while_the_first_is_open_or_muted(first):
    assert_second_alerts(first, SEVERE_CAUSES)


def test_a_second_cause_with_the_same_code_alerts_and_so_does_an_outage():
    for first in SEVERE_CAUSES:
        assert_second_alerts(first, ["SERVICE_DOWN", *set(causes_of(code_of(first))).intersection(SEVERE_CAUSES)])


def test_the_chat_and_the_page_lead_with_the_cause():
    made = report("SERVICE_DOWN", "STALE_LOCK")
    (line,) = two_checks(made, with_open())[0]
    assert line.endswith("(STALE_LOCK)")
    page = _page.as_html(made)
    assert page.index("STALE_LOCK") < page.index("what follows from these causes") < page.index("SERVICE_DOWN")


def test_a_cause_that_gives_way_to_a_minor_one_is_not_called_resolved_and_can_alert_again():
    lines, state = two_checks(report(FILLING), with_open(FULL))
    assert lines == [f"🟡 {FULL} on {NODE} has ended, but {FILLING} remains."]
    assert two_checks(report(FULL), state)[0][0].endswith(f"({FULL})")


def test_a_lasting_minor_finding_does_not_keep_the_alert_of_an_outage_open():
    assert two_checks(report("SERVICE_SLOW.late"), with_open("SERVICE_DOWN"))[0] == [
        f"🟢 {NODE} is connected again. (resolved: SERVICE_DOWN)"
    ]


def test_every_new_cause_is_named_in_a_crowded_message():
    causes = [cause for cause in SEVERE_CAUSES if code_of(cause) in ("GPU_UNUSABLE", "PROBE_FAILED")][:9]
    text = "".join(two_checks(report(*causes), with_open())[0])
    assert len(causes) > 5
    assert [cause for cause in causes if cause not in text] == []


def test_no_alert_of_an_earlier_release_repeats_or_resolves_while_its_code_is_found():
    for cause in CAUSES.keys() - {"CONTROLLER_OFFLINE"}:
        lines, state = two_checks(report(cause), stored_by_code(f"{code_of(cause)} {NODE}"))
        assert lines == [], cause
        assert state["told"] == ([f"{cause} {NODE}"] if cause in SEVERE_CAUSES else [])


def test_an_alert_of_an_earlier_release_resolves_when_its_code_is_gone():
    assert two_checks(report(), stored_by_code(f"DISK_LOW {NODE}"))[0] == [f"🟢 Over on {NODE}. (resolved: DISK_LOW)"]


@pytest.mark.parametrize("was_found", [False, True])
def test_an_alert_of_an_earlier_release_does_not_hide_a_later_cause(was_found):
    state = stored_by_code(f"LEADER_DOWN {NODE}", was_found)
    state = two_checks(report(STALLED), state)[1] if was_found else state
    assert two_checks(report(EXITED), state)[0][0].endswith(f"({EXITED})")


def earlier_release(**record):
    seen = {"first_seen": "2026-01-01T00:00:00Z", "last_seen": "2026-01-24T00:00:00Z", "count": 7, "present": True}
    return {"history": {"runs": [], "findings": {f"DISK_LOW {NODE}": {**seen, **record}}}}


def test_the_history_of_a_code_continues_with_its_cause():
    made = report(FULL, earlier=earlier_release())
    (finding,) = made["after"]["findings"]
    assert (finding["first_seen"], finding["count"], finding["new"]) == ("2026-01-01T00:00:00Z", 8, False)
    assert list(made["history"]["findings"]) == [f"{FULL} {NODE}"]


@pytest.mark.parametrize("is_upgrade", [False, True])
def test_the_mute_of_a_code_ends_when_a_worse_cause_appears(is_upgrade):
    muted_at = {"until": MUTE["until"], "severity": CAUSES[FILLING].severity}
    made = earlier_release(muted=muted_at) if is_upgrade else report(FILLING, muted=["DISK_LOW"])
    for _check in range(2):
        made = report(FULL, muted=["DISK_LOW"], earlier=made)
        assert "got worse" in made["after"]["findings"][0]["mute_ended"]


def test_the_mute_of_a_code_covers_all_its_causes():
    findings = report(FULL, FILLING, muted=["DISK_LOW"])["after"]["findings"]
    assert all("muted" in finding for finding in findings)


@pytest.mark.parametrize("cause", [cause for cause, entry in CAUSES.items() if re.search(r"\bmute\b", entry.remedy)])
def test_a_remedy_advises_muting_its_own_cause(cause):
    assert re.findall(r"\bmute (\S+)", make(cause)["remedy"]) == [cause]
