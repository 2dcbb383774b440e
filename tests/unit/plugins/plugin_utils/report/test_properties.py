# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Properties of what a check reports, from observations through the real evaluation to the headline and the alerts."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline, _next_step, _page, _report, _screen
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _run_plan
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding
from ansible_collections.ringrift.p2p.tests.support.random_checks import (
    NODES,
    PROBLEMS,
    VOTERS,
    WORKER,
    Channel,
    check,
    cluster,
    fail_probe,
    failed_probes,
    scopes,
    with_problems,
)
from hypothesis import given, settings
from hypothesis import strategies as st

# --- unknown is neither down nor fine ---


@settings(max_examples=150, deadline=None)
@given(failed_probes, scopes)
def test_failed_probes_on_a_healthy_cluster_report_nothing_as_down(failures, scope):
    observed = cluster()
    for name, probe in failures.items():
        fail_probe(observed, name, probe)
    report = check(observed, scope)
    after = report["after"]
    assert after["quorum"]["status"] != "failed" and "failed" not in {
        node["status"] for node in after["nodes"].values()
    }
    proven = {"SERVICE_DOWN", "SERVICE_HUNG", "NOT_CONNECTED", "QUORUM_AT_RISK", "GPU_UNUSABLE", "LEADER_DISAGREEMENT"}
    assert not proven & {item["code"] for item in after["findings"]}
    text = "\n".join([*_screen.report_lines(report), _page.as_markdown(report), Channel()(report)]).lower()
    for claim in (
        "disconnected",
        "is not connected",
        "quorum lost",
        "quorum is lost",
        "no_majority",
        "manually",
        "agreed",
    ):
        assert claim not in text
    assert "p2p_gone" not in _next_step.next_step(report).command
    if after["unknown"] or not after["quorum"]["ok"]:
        assert "healthy" not in _headline.lines(report)[0]


@pytest.mark.parametrize(
    ("probe", "cause"),
    [("no agent", "rejects the user or the key"), ("no network", "no network path"), ("sudo", "requires a password")],
)
def test_a_check_that_reaches_no_node_says_so_with_the_cause(probe, cause):
    observed = cluster()
    for name in NODES:
        fail_probe(observed, name, probe)
    report = check(observed)
    lines = _screen.report_lines(report)
    verdict = next(line for line in lines if line.startswith("Cannot reach any of the 5 nodes: "))
    assert cause in verdict
    assert " quorum_status=unknown unknown_nodes=5 " in lines[-1]
    assert Channel()(report).splitlines()[0].endswith(f"{verdict} (NO_NODE)")


def test_a_report_without_an_evaluation_resolves_nothing_and_claims_nothing():
    observed, channel = healthy.down(cluster(), WORKER), Channel()
    first = check(observed)
    channel(first)
    failed = _run_plan.failed_run_plan(NODES, VOTERS, observed)
    report = _report.with_history(_report.build(failed["before"], None, {}, cases.RUN, ["an error"]), first)
    assert _headline.lines(report)[0].startswith("An error stopped the run")
    assert all("resolved" not in channel(report) for _check in range(3))
    assert report["history"]["findings"][f"SERVICE_DOWN {WORKER}"]["present"]


# --- the headline states the most severe fact ---


@settings(max_examples=150, deadline=None)
@given(
    st.lists(st.sampled_from(sorted(_catalogue.CATALOGUE.keys() - {"CONTROLLER_OFFLINE"})), max_size=5), st.booleans()
)
def test_the_headline_is_about_a_finding_of_the_highest_severity(codes, verified):
    findings = [any_finding(code, cases.names(6)[number], headline=None) for number, code in enumerate(codes)]
    diagnosis = cases.diagnosis(6, findings=findings)
    (headline,) = _headline.findings_lines(_report.build(diagnosis, diagnosis if verified else None, {}, cases.RUN))
    severity = next(
        (level for level in ("critical", "high") if any(item["severity"] == level for item in findings)), None
    )
    if severity:
        assert any(item["summary"] in headline for item in findings if item["severity"] == severity)
    elif {"PORT_OPEN", "PORT_PUBLIC", "LEADER_NOT_VOTER"}.intersection(item["code"] for item in findings):
        assert headline.startswith("The cluster works, but is at risk.")
    else:
        assert headline.startswith(("The cluster is healthy", "No problem was found"))


@pytest.mark.parametrize("verified", [False, True])
def test_two_leaders_come_before_a_node_that_is_down(verified):
    observed = healthy.down(cluster(), WORKER)
    observed[VOTERS[1]]["observation"]["view"] = healthy.view(VOTERS[1], VOTERS, VOTERS[1])
    assert _headline.lines(check(observed, verified=verified)) == [
        f"Split brain: {VOTERS[0]} and {VOTERS[1]} both act as leader.",
        "1 of 5 nodes is disconnected.",
    ]


def test_a_lost_quorum_comes_first():
    lines = _headline.lines(check(healthy.down(cluster(), *VOTERS[1:])))
    assert lines == ["Quorum is lost: 1 of 3 voters confirmed up, 2 needed.", "2 of 5 nodes are disconnected."]


def test_an_orchestrator_that_fails_every_probe_is_in_the_headline_but_is_not_restarted():
    observed = cluster()
    fail_probe(observed, WORKER, "overloaded")
    report = check(observed)
    assert _headline.lines(report)[0] == f"{WORKER}: The orchestrator failed every probe; it is hung or overloaded."
    assert report["work"]["restart"] == []


# --- an alert resolves only when a check has seen the problem gone ---


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(st.lists(st.tuples(st.sets(st.sampled_from(list(PROBLEMS)), max_size=2), failed_probes, scopes), max_size=5))
def test_no_alert_resolves_while_its_problem_exists(checks):
    channel, existing = Channel(), set(PROBLEMS) - {"NO_MAJORITY"}
    # One message has no room for all of them.
    for _check in range(2):
        channel(check(with_problems(existing)))
    assert existing <= channel.open
    for toggled, failures, scope in checks:
        existing ^= toggled
        before = channel.open
        # A verified run resolves alerts at once, so it is the hardest case.
        channel(check(with_problems(existing, failures), scope, verified=True))
        still_exist = existing | ({"QUORUM_AT_RISK.no_spare"} if "NO_MAJORITY" in existing else set())
        assert not (before - channel.open) & still_exist
    # Everything resolves once the cluster is healthy and fully checked.
    channel(check(cluster(), verified=True))
    assert channel.open == set()


@pytest.mark.parametrize(
    ("problem", "failures", "scope"),
    [
        (f"GPU_UNUSABLE.needs_reset {WORKER}", {WORKER: "gpus"}, NODES),
        (f"GPU_UNUSABLE.needs_reset {WORKER}", {WORKER: "no agent"}, NODES),
        (f"GPU_UNUSABLE.needs_reset {WORKER}", {}, VOTERS),
        (f"DISK_LOW.full {VOTERS[0]}", {VOTERS[0]: "disk"}, NODES),
        (f"SERVICE_DOWN {NODES[4]}", {NODES[4]: "overloaded"}, NODES),
        ("TOKEN_MISMATCH.differs", {}, VOTERS),
        ("TOKEN_MISMATCH.differs", {WORKER: "invalid"}, NODES),
        ("QUORUM_AT_RISK.no_spare", {VOTERS[1]: "ssh timeout"}, NODES),
        ("NO_MAJORITY", dict.fromkeys(NODES, "no network"), NODES),
    ],
)
def test_an_alert_stays_open_if_its_problem_was_not_checked(problem, failures, scope):
    channel = Channel()
    assert f"({problem.split()[0]})" in channel(check(with_problems([problem])))
    for _check in range(3):
        assert f"resolved: {problem.split()[0]}" not in channel(check(with_problems([], failures), scope))
    assert problem in channel.open


def test_a_node_that_was_never_reachable_does_not_keep_an_alert_of_the_cluster_open():
    channel, failures = Channel(), {NODES[4]: "ssh timeout"}
    channel(check(with_problems(["TOKEN_MISMATCH.differs"], failures)))
    assert "resolved: TOKEN_MISMATCH" in channel(check(with_problems([], failures), verified=True))
