# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which notifications are sent while a cluster is checked repeatedly."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _alerts, _report, _resolution
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import partial
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import report_cases as cases
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.any_finding import any_finding

START, HALF_AN_HOUR = 1769310000.0, 1800.0
A, B, VOTER = "nebius-node-8", "vast-node-10", "hetzner-node-0"
# This is how the first release with notifications stores it.
STORED = """{
 "at": 1769310000.0, "channel": "3f2a", "format": 1, "looks": [["SERVICE_DOWN nebius-node-8"], []],
 "quiet": ["20260125T030000.000000Z"], "told": ["SERVICE_DOWN nebius-node-8"]
}"""


def finding(code, node, **more):
    return any_finding(code, node, ["x"], **more)


def down(*names):
    return [finding("SERVICE_DOWN", name) for name in names]


def report(findings=(), alive=5, lost=(), muted=(), **run):
    """Return the report of a check. `lost` lists the nodes that SSH does not reach."""
    findings = [*findings, *(finding("UNREACHABLE", name) for name in lost)]
    out = [item["node"] for item in findings if item["code"] in ("SERVICE_DOWN", "UNREACHABLE")]
    found = cases.diagnosis(12, [name for name in cases.names(12) if name in out], findings, alive=alive)
    seen = {name: partial.observation() for name in cases.names(12) if name not in lost}
    told = {**cases.RUN, "diagnose_only": True, **run}
    made = _report.build(found, None, {}, told, cluster=cases.cluster(12), observations=seen)
    return _report.with_history(made, None, muted)


class Looks:
    """Checks every half hour. Each call is one check, and returns the delivered message without its counts."""

    def __init__(self):
        self.memory, self.now, self.arrives = _alerts.parse_state(None), START, True

    def __call__(self, *findings, **more):
        return self.see(lambda told: _alerts.check_result(report(findings, **more), told))

    def see(self, look):
        decision = _alerts.decide(look(_alerts.known_problems(self.memory)), self.memory, self.now)
        # The state is stored between checks.
        self.memory = _alerts.parse_state(
            json.loads(json.dumps(decision.if_delivered if self.arrives else decision.if_lost))
        )
        self.now += HALF_AN_HOUR
        lines = decision.text.splitlines() if decision.text and self.arrives else []
        return [line for line in lines if not line.startswith("state: ")] or None


@pytest.fixture
def look():
    """Return the checks of a cluster that was healthy in the first one."""
    looks = Looks()
    assert looks()[0] == "The cluster is healthy."
    return looks


def test_the_first_check_reports_the_current_state():
    first = Looks()(*down(A))
    assert first == [
        "1 of 12 nodes is disconnected.",
        f"new: SERVICE_DOWN {A}: The orchestrator is not running",
        "The command below only previews the repair. To repair, run it without --check.",
        "next: ansible-playbook ringrift.p2p.stabilize --check --diff",
    ]


def test_a_node_that_stops_starts_and_stops_again_causes_three_messages(look):
    states = [True, True, True, False, False, False, True, True, False]
    messages = [look(*(down(A) if stopped else ())) for stopped in states]
    assert [message and message[1].partition(" ")[0] for message in messages] == [
        *(None, "new:", None),
        *(None, "resolved:", None),
        *(None, "new:", None),
    ]


def test_one_slow_response_causes_no_alert(look):
    assert [look(*down(A)), look(), look(), look()] == [None] * 4


def test_a_node_that_is_down_at_every_other_check_causes_one_alert(look):
    messages = [look(*(down(A) if number % 2 else ())) for number in range(1, 20)]
    assert len([message for message in messages if message]) == 1


def test_equal_problems_of_many_nodes_are_one_line(look):
    names = cases.names(12)[5:]
    look(*down(*names))
    (line,) = [line for line in look(*down(*names)) if line.startswith("new")]
    assert line == "new: SERVICE_DOWN hetzner-node-6, lambda-node-7 and 5 more: The orchestrator is not running"


def test_only_severe_findings_that_are_not_muted_cause_alerts(look):
    mute = {"code": "SERVICE_DOWN", "node": A, "until": "2027-01-01", "reason": "the rack moves"}
    for _number in range(3):
        assert look(*down(A), finding("CLOCK_SKEW", B), muted=[mute]) is None


def test_a_muted_problem_or_one_in_maintenance_is_not_reported_as_resolved(look):
    look(*down(A, B))
    assert look(*down(A, B))
    mute = {"code": "SERVICE_DOWN", "node": A, "until": "2027-01-01", "reason": "the rack moves"}
    for _number in range(3):
        assert look(*down(A), finding("MAINTENANCE", B), muted=[mute]) is None


def test_a_lost_quorum_is_reported_at_once(look):
    voters = cases.names(3)
    risk = finding("QUORUM_AT_RISK", None)
    message = look(*down(*voters), risk, alive=2)
    assert message[0].startswith("Quorum is lost") and message[1].startswith("new: NO_MAJORITY")
    # Of the nodes, only the leader is reported at once.
    assert [line.split(":")[1] for line in message if "SERVICE_DOWN" in line] == [f" SERVICE_DOWN {VOTER}"]


@pytest.mark.parametrize(
    ("node", "connected", "alerts"), [(VOTER, False, True), (VOTER, True, False), (A, False, False)]
)
def test_a_leader_whose_machine_is_off_is_reported_at_once(look, node, connected, alerts):
    seen = report([finding("UNREACHABLE", node)])
    seen["after"]["nodes"][node]["connected"] = connected
    assert bool(look.see(lambda told: _alerts.check_result(seen, told))) == alerts


def test_voters_that_only_the_controller_cannot_reach_are_not_a_lost_quorum(look):
    # The others still see their heartbeats.
    seen = report([finding("QUORUM_UNKNOWN", None)], alive=2, lost=cases.names(3))
    seen["after"]["quorum"]["status"] = "unknown"
    for name in cases.names(3):
        seen["after"]["nodes"][name]["connected"] = True
    assert look.see(lambda told: _alerts.check_result(seen, told)) is None


def test_an_offline_controller_blames_no_node_and_resolves_nothing(look):
    look(*down(A))
    assert look(*down(A))
    offline = finding("CONTROLLER_OFFLINE", None)
    assert look(offline, alive=0) is None
    message = look(offline, alive=0)
    assert "Cannot reach any of the 12 nodes" in message[0] and "network" in message[1]
    assert look(*down(A)) is None
    assert look(*down(A))[1:-2] == ["resolved: NO_NODE"]


def test_an_unreachable_node_keeps_its_other_problems(look):
    look(*down(A))
    assert look(*down(A))
    look(lost=[A])
    assert [line.partition(":")[0] for line in look(lost=[A])[1:]] == ["new", "next"]
    assert look() is None
    assert look()[1:] == [f"resolved: SERVICE_DOWN {A}", f"resolved: UNREACHABLE.silent {A}"]


@pytest.mark.parametrize("code", ["DESCRIPTORS_LOW", "NAT_WITHOUT_RELAY", "PORT_CLOSED"])
def test_a_problem_that_needs_a_running_orchestrator_is_not_resolved_while_the_node_is_down(code):
    assert _resolution.is_resolved(f"{code} {A}", report())
    assert not _resolution.is_resolved(f"{code} {A}", report(down(A)))


def test_a_service_that_was_down_is_only_resolved_once_its_node_is_connected():
    checked = report()
    assert _resolution.is_resolved(f"SERVICE_DOWN {A}", checked)
    checked["after"]["nodes"][A]["connected"] = False
    assert not _resolution.is_resolved(f"SERVICE_DOWN {A}", checked)


def test_a_failing_check_causes_an_alert_the_second_time(look):
    def fail(_told):
        return _alerts.failed_check("the hosts file can't be used")

    assert look.see(fail) is None and look() is None and look() is None
    assert look.see(fail) is None
    assert look.see(fail)[:2] == [
        "The cluster check could not run, so the cluster is not monitored.",
        "new: NO_LOOK: the hosts file can't be used",
    ]
    assert look.see(fail) is None and look() is None
    assert look()[1] == "resolved: NO_LOOK"


def test_only_delivered_alerts_count_as_sent(look):
    look.arrives = False
    for _number in range(3):
        assert look(*down(A)) is None
    look.arrives = True
    assert look(*down(A))[1].startswith(f"new: SERVICE_DOWN {A}")
    assert look(*down(A)) is None


def test_an_alert_that_was_never_delivered_is_mentioned_when_the_channel_works_again(look):
    look.arrives = False
    assert look(*down(A)) is None and look(*down(A)) is None
    look.arrives = True
    assert [look(), look(), look()] == [
        ["The cluster is healthy.", f"not delivered earlier: SERVICE_DOWN {A}"],
        None,
        None,
    ]


def test_there_is_one_message_each_day_even_if_nothing_changes(look):
    well = [look() for _number in range(96)]
    assert [number for number, message in enumerate(well, 1) if message] == [48, 96]
    assert well[47][1:] == ["No alert is open."]
    look(*down(A))
    look(*down(A))
    sick = [look(*down(A)) for _number in range(48)]
    # Alerts in between don't postpone the summary of the day.
    assert [number for number, message in enumerate(sick, 3) if message] == [48]
    assert sick[45][1] == f"still open: SERVICE_DOWN {A}: The orchestrator is not running"


def test_a_wrong_clock_does_not_suppress_messages_forever(look):
    look.now += 10 * 365 * 86400
    assert look()
    look.now -= 10 * 365 * 86400
    assert look()


def test_a_run_that_has_repaired_the_cluster_notifies_at_once(look):
    look(*down(A, B))
    assert look(*down(A, B))

    def repaired(told):
        return _alerts.check_result({**report(down(B, VOTER)), "verified": True}, told)

    assert [line.partition(": ")[::2] for line in look.see(repaired)[1:3]] == [
        ("new", f"SERVICE_DOWN {VOTER}: The orchestrator is not running"),
        ("resolved", f"SERVICE_DOWN {A}"),
    ]


def test_a_message_is_never_long(look):
    codes = ["SERVICE_DOWN", "STALE_LOCK", "RIVAL_MANAGER", "RESTART_LOOP", "NOT_CONNECTED", "IMPORTS_BROKEN"]
    many = [finding(code, f"{code}{number}" * 9, summary="w" * 999) for code in codes for number in range(9)]
    look(*many)
    assert len("\n".join(look(*many))) < 2000


def test_the_name_of_a_leader_cannot_mention_anyone_in_the_chat(look):
    seen = report(down(A))
    seen["after"]["leader"] = "@everyone"
    text = _alerts.decide(_alerts.check_result(seen, []), _alerts.parse_state(None), START).text
    assert "everyone" in text and "@" not in text


def test_the_alert_state_of_an_earlier_release_is_read():
    memory = _alerts.parse_state(json.loads(STORED))
    assert {**memory, "format": 1, "quiet": ["20260125T030000.000000Z"]} == json.loads(STORED)
    assert _alerts.decide(_alerts.check_result(report(down(A)), memory["told"]), memory, START + 60).text is None


@pytest.mark.parametrize(
    "change",
    [
        None,
        [],
        "x",
        {"format": 3},
        {"at": "x"},
        {"told": {}},
        {"told": [1]},
        {"looks": None},
        {"looks": [None]},
        {"severities": 0},
        {"channel": None},
    ],
)
def test_a_damaged_alert_state_is_not_an_error(change):
    data = {**json.loads(STORED), **change} if isinstance(change, dict) else change
    memory = _alerts.parse_state(data)
    assert memory["told"] == [] and _alerts.decide(_alerts.check_result(report(), []), memory, START).text
