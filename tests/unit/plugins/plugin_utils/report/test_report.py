# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The content of `report.json`."""

from __future__ import annotations

import json
import pathlib

import jsonschema
import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._command import Command
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue, _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _advice,
    _headline,
    _history,
    _next_step,
    _page,
    _report,
    _result,
    _screen,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _run_plan
from ansible_collections.ringrift.p2p.tests.support import partial
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding

ROOT = pathlib.Path(__file__).parents[5]
# That it is up to date is tested with the other generated pages.
SCHEMA = json.loads((ROOT / "docs" / "report.schema.json").read_text(encoding="utf-8"))
MAKES = {
    "healthy": cases.healthy,
    "repaired": cases.repaired,
    "diagnosed": cases.diagnosed,
    "bare": lambda: _report.build(cases.sick(), None, {}, {"id": "1"}),
}


@pytest.mark.parametrize("make", MAKES.values(), ids=MAKES)
def test_every_report_matches_its_published_schema(make):
    muted = _report.with_history(
        make(), cases.diagnosed(), [{"code": "CLOCK_SKEW", "until": "2027-01-01", "reason": "x"}]
    )
    for report in (make(), muted):
        jsonschema.Draft202012Validator(SCHEMA).validate(json.loads(json.dumps(report, allow_nan=False)))


def test_the_schema_is_valid_and_rejects_invalid_reports():
    jsonschema.Draft202012Validator.check_schema(SCHEMA)
    for broken in (
        {"schema": 1},
        {**cases.healthy(), "more": 1},
        {**cases.healthy(), "changes": {"a": "text"}},
        {**cases.healthy(), "history": {"runs": []}},
    ):
        with pytest.raises(jsonschema.ValidationError):
            jsonschema.Draft202012Validator(SCHEMA).validate(broken)


def test_a_report_has_the_state_before_and_after_and_the_failure_tolerance():
    report = cases.repaired()
    assert (report["before"]["connected"], report["after"]["connected"]) == (13, 22)
    assert (report["before"]["tolerance"], report["after"]["tolerance"]) == (1, 2)
    assert report["verified"] and report["reached"] and report["problems"] == []
    lost = _report.build(cases.diagnosis(22, alive=2), None, {}, cases.RUN)
    assert lost["after"]["tolerance"] == 0 and not lost["after"]["quorum"]["ok"]


def test_the_reason_for_an_early_stop_comes_first_and_the_goal_is_not_reached():
    report = _report.build(cases.sick(), None, {}, cases.RUN, ["the guard refused to stop hetzner-node-0"])
    assert report["problems"][0] == report["stopped"][0] == "the guard refused to stop hetzner-node-0"
    assert not report["reached"] and len(report["problems"]) == 10


def test_a_run_whose_evaluation_failed_has_a_report():
    observed = {name: {"unreachable": True} for name in cases.names(5)}
    failed = _run_plan.failed_run_plan(cases.names(5), cases.names(5), observed)
    arguments = {name: failed[name] for name in ("cluster", "plan")}
    report = _report.build(failed["before"], None, {}, cases.RUN, ["the hosts file is gone"], **arguments)
    jsonschema.Draft202012Validator(SCHEMA).validate(report)
    assert not report["reached"] and "the hosts file is gone" in "".join(_screen.report_lines(report))
    assert "the hosts file is gone" in _page.as_html(report) and "the hosts file is gone" in _page.as_markdown(report)


def test_a_rollback_only_needs_quorum_to_succeed():
    back = {**cases.RUN, "rollback": True}
    report = _report.build(cases.well(), cases.sick(), {}, back)
    assert report["reached"] and _result.sentence(report) == "There was nothing to roll back."
    assert not _report.build(cases.well(), cases.diagnosis(22, alive=2), {}, back)["reached"]


def test_reachability_is_reported_by_name_with_the_fastest_response():
    hosts = {
        name: {"belongs": name != "gone", "public_address": address, "public_port": port, "overlay": False}
        for name, address, port in (
            ("a", "203.0.113.1", 8770),
            ("b", "203.0.113.2", 40000),
            ("gone", "203.0.113.3", 8770),
        )
    }
    cluster = partial.cluster({"hosts": hosts, "voters": ["a"]})
    answers = {
        "203.0.113.2:40000": {"health": False, "error": "timed out"},
        "100.64.0.2:8770": {"health": True, "node_id": "b", "milliseconds": 31.26},
        "100.64.0.9:8770": {"health": True, "node_id": "b", "milliseconds": 44.0},
        "203.0.113.1:8770": {"health": True, "node_id": "a", "milliseconds": 1.0},
        "203.0.113.3:8770": {"health": True, "node_id": "gone", "milliseconds": 1.0},
    }
    seen = {"a": {"candidates": answers}, "b": {"candidates": {"203.0.113.1:8770": {"health": False}}}, "c": {}}
    seen = {name: partial.observation(item) for name, item in seen.items()}
    made = _report.build(cases.diagnosis(1), None, {}, {"id": "1"}, cluster=cluster, observations=seen)
    assert made["cluster"]["reach"] == {"a": {"b": 31.3}, "b": {"a": None}}


def test_equal_findings_are_grouped_and_causes_come_before_consequences():
    findings = [
        *(_findings.make("NOT_CONNECTED", name, ["no record moved"]) for name in cases.names(22)[5:9]),
        *(_findings.make("STALE_LOCK", name, ["/tmp/x: dead"]) for name in cases.names(22)[5:8]),
        _findings.make("CLOCK_SKEW", cases.names(22)[0], ["3 s"]),
        any_finding("FILE_CONTRADICTION", cases.names(22)[5], ["line 3"]),
        any_finding("VOTER_UNFIT", "x", ["hosts.yaml, line 1"], summary="The voter x is no host of this file"),
    ]
    report = _report.build(cases.diagnosis(22, cases.names(22)[5:9], findings), None, {}, cases.RUN)
    groups = _report.grouped(report["after"])
    assert [group["code"] for group in groups] == [
        "STALE_LOCK",
        "VOTER_UNFIT",
        "NOT_CONNECTED",
        "CLOCK_SKEW",
        "FILE_CONTRADICTION",
    ]
    assert len(groups[0]["nodes"]) == len(groups[0]["out"]) == 3
    assert groups[0]["evidence"] == [("/tmp/x: dead", cases.names(22)[5:8])]
    assert groups[1]["summary"] == "The voter x is no host of this file"
    assert groups[1]["evidence"] == [("hosts.yaml, line 1", ["x"])]


@pytest.mark.parametrize(
    ("report", "verdict", "step"),
    [
        (cases.healthy(), "The cluster is healthy.", ("nothing", "")),
        (cases.repaired(), "The cluster is healthy, with 1 minor finding.", ("nothing", "")),
        (
            cases.diagnosed(limit="vast"),
            "9 of 22 nodes are disconnected.",
            ("Repair the cluster", "ansible-playbook ringrift.p2p.stabilize -l vast"),
        ),
        # The result of a limited run proves nothing about the nodes outside the limit.
        (
            _report.build({**cases.sick(), "problems": []}, None, {}, {**cases.RUN, "limit": "vast"}),
            "9 of 22 nodes are disconnected.",
            ("Check the other nodes", "ansible-playbook ringrift.p2p.diagnose"),
        ),
        (
            _report.build(cases.diagnosis(22, alive=2), None, {}, cases.RUN, ["no majority"]),
            "Quorum is lost: 2 of 5 voters confirmed up, 3 needed.",
            (
                "Fix the problems above, then run this again to finish the remaining work. Until that is done, "
                "another run has the same result.",
                "",
            ),
        ),
        (
            _report.build(cases.diagnosis(22, findings=[any_finding("VOTER_UNFIT", "x")]), None, {}, cases.RUN),
            "x: A node in the voter list cannot be a voter.",
            (
                "VOTER_UNFIT on x: Choose another voter in `p2p_voters`, or correct the entry.",
                "ansible-playbook ringrift.p2p.stabilize --check --diff",
            ),
        ),
        # An informational finding needs no next step.
        (
            _report.build(cases.diagnosis(22, findings=[any_finding("MAINTENANCE", "x")]), None, {}, cases.RUN),
            "The cluster is healthy.",
            ("nothing", ""),
        ),
        (
            _report.build(
                cases.diagnosis(22, cases.names(22)[:1], [_findings.make("PAUSED")]), None, {}, cases.RUN, ["paused"]
            ),
            "1 of 22 nodes is disconnected.",
            (
                "Runs are paused. Ask whoever paused them to end the pause, then check again",
                "ansible-playbook ringrift.p2p.diagnose",
            ),
        ),
    ],
)
def test_each_state_has_its_headline_and_next_step(report, verdict, step):
    assert (_headline.lines(report)[0], _next_step.next_step(report)[:2]) == (verdict, step)


def test_the_next_step_after_an_unfinished_repair_is_not_a_minor_finding():
    findings = [*cases.sick()["findings"], any_finding("LOOP_BLOCKED", cases.names(22)[1], ["1066 ms"])]
    lost = cases.sick()["work"]["down"]
    report = _report.build(cases.sick(), cases.diagnosis(22, lost, findings), {}, cases.RUN)
    assert _next_step.next_step(report).why.startswith("Fix the problems above")
    alone = [any_finding("UNREACHABLE", lost[0], ["timed out"])]
    report = _report.build(cases.sick(), cases.diagnosis(22, lost[:1], alone), {}, cases.RUN)
    assert _next_step.next_step(report).why.startswith(f"UNREACHABLE.silent on {lost[0]}: Check that the machine")


def test_a_check_of_unreachable_nodes_does_not_recommend_a_useless_run():
    lost = cases.names(22)[:3]
    findings = [any_finding("UNREACHABLE", name, ["timed out"]) for name in lost]
    found = cases.diagnosis(22, lost, [*findings, any_finding("QUORUM_AT_RISK", None, ["2 of 5 alive"])], alive=2)
    found["work"] = {"configure": [], "restart": [], "down": []}
    report = _report.build(found, None, {}, {**cases.RUN, "diagnose_only": True})
    assert _next_step.next_step(report).command == f"ansible {','.join(lost)} -m ping -vvv"


def test_check_mode_does_not_recommend_a_run_that_would_be_refused():
    check = {**cases.RUN, "check_mode": True}
    report = _report.build(cases.sick(), None, {}, check, ["a is skipped: no password"])
    assert _next_step.next_step(report).command == "ansible-playbook ringrift.p2p.stabilize --check --diff"


def test_a_check_of_nodes_that_no_run_may_repair_says_what_is_missing():
    look = {**cases.RUN, "diagnose_only": True, "refused": True}
    report = _report.build(cases.sick(), None, {}, look, ["a is skipped: no password"])
    step = _next_step.next_step(report)
    assert step.why.startswith("Fix the problems above") and not step.command


def test_a_critical_manual_finding_comes_before_a_difference_in_configuration():
    nodes = cases.names(22)
    findings = [_findings.make("CONFIG_DRIFT.files", name, ["/etc/ringrift/start differs"]) for name in nodes[2:20]]
    findings.append(any_finding("UNREACHABLE", nodes[1], ["timed out"]))
    look = {**cases.RUN, "diagnose_only": True}
    report = _report.build(cases.diagnosis(22, nodes[1:2], findings), None, {}, look)
    assert [group["code"] for group in _report.grouped(report["after"])] == ["UNREACHABLE", "CONFIG_DRIFT"]
    assert _next_step.next_step(report).command == f"ansible {nodes[1]} -m ping -vvv"
    # An equally severe finding that a run can repair comes first.
    findings.append(_findings.make("SERVICE_DOWN", nodes[3], ["no process"]))
    report = _report.build(cases.diagnosis(22, nodes[1:4:2], findings), None, {}, look)
    assert _next_step.next_step(report).command == "ansible-playbook ringrift.p2p.stabilize"


def test_a_terminated_machine_is_accepted_and_not_searched_for_again():
    lost = cases.names(22)[6:8]
    findings = [any_finding(code, name, ["x"]) for name in lost for code in ("UNREACHABLE", "MACHINE_GONE")]
    found = cases.diagnosis(22, lost, findings)
    found["work"] = {"configure": [], "restart": [], "down": []}
    report = _report.build(found, None, {}, {**cases.RUN, "diagnose_only": True})
    assert (
        _next_step.next_step(report).command == f"ansible-playbook ringrift.p2p.stabilize -e p2p_gone={','.join(lost)}"
    )


def test_the_next_command_targets_the_same_cluster():
    run = {**cases.RUN, "given": "-i prod.yml -e @vault.yml", "gone": "a,b", "limit": "vast"}
    report = _report.build(cases.sick(), None, {}, {**run, "check_mode": True})
    assert _next_step.next_step(report).command == (
        "ansible-playbook ringrift.p2p.stabilize -l vast -e p2p_gone=a,b -i prod.yml -e @vault.yml"
    )


def test_every_command_keeps_the_options_that_locate_the_cluster():
    run = {
        **cases.RUN,
        "given": "-i prod.yml",
        "request": {"task": "stabilize", "variables": {"p2p_batch": "10", "p2p_hosts_file": "/a.yml"}},
    }
    ping, options = Command("ansible vast-1 -m ping", "reads"), "-e p2p_hosts_file=/a.yml -i prod.yml"
    assert _advice.for_same_cluster(ping, run) == f"{ping} {options}"
    for command in (_catalogue.DIAGNOSE, _catalogue.DIAGNOSE.with_variables(p2p_hosts_file="/a.yml")):
        assert _advice.for_same_cluster(command, run) == f"{_catalogue.DIAGNOSE} {options}"


def test_a_known_cause_comes_before_the_log_of_a_node_that_could_not_be_started():
    down = cases.names(22)[6]
    for cause in ("DISK_LOW.full", "IMPORTS_BROKEN.missing_package"):
        findings = [_findings.make(name, down, ["x"]) for name in ("NOT_STARTED", cause)]
        after = {**cases.diagnosis(22, [down], findings), "problems": []}
        step = _next_step.next_step(_report.build(cases.sick(), after, {}, cases.RUN))
        assert step.why.startswith(cause), step
        assert f" on {down}: " in step.why, step


def test_a_run_that_only_found_starting_nodes_recommends_another_check():
    started = cases.names(22)[6]
    found = cases.diagnosis(22, [started], [_findings.make("STARTING", started, ["20 s ago"], starting=True)])
    found = partial.diagnosis({**found, "problems": [f"{started} is not connected"], "work": {}})
    step = _next_step.next_step(_report.build(found, found, {}, {**cases.RUN, "limit": "vast"}))
    assert step.command == "ansible-playbook ringrift.p2p.diagnose -l vast"


def test_a_run_that_was_blocked_by_another_one_recommends_waiting():
    other = "run 20260125T0 of bob on desk (pid 7)"
    report = _report.build(cases.sick(), None, {}, {**cases.RUN, "other_run": other}, ["the lease is held"])
    step = _next_step.next_step(report)
    assert step[:2] == (f"Wait for {other} to finish, then run this again", "ansible-playbook ringrift.p2p.stabilize")


def test_the_summary_line():
    assert _report.summary_line(cases.healthy(), "/r/1") == (
        "p2p: connected=22/22 quorum=5/5 tolerance=2 leader=hetzner-node-0 findings=0 changed=0 gpus=0/0 report=/r/1"
        " quorum_status=ok unknown_nodes=0 unknown_gpus=0 protected=0/0 verdict=healthy result=done"
    )
    lost = _report.build(cases.diagnosis(22, alive=2), None, {}, cases.RUN)
    assert " quorum=2/5 tolerance=0 leader=none " in _report.summary_line(lost)
    assert " changed=0 " in _report.summary_line(cases.repaired(check_mode=True))


def test_restarts_have_their_outcome():
    given = [
        {"node": "a", "wave": 1, "result": {"failed": True, "msg": "not back"}, "rolled_back": True, "began": 5.0},
        {"node": "b", "wave": 2, "result": {"failed": True, "msg": "refused"}, "rolled_back": False, "began": None},
        {"node": "c", "wave": 3, "result": {"left": True}, "rolled_back": False, "began": None},
    ]
    report = _report.build(cases.sick(), None, {}, cases.RUN, restarts=given)
    assert [(item["outcome"], item["reason"]) for item in report["restarts"]] == [
        ("rolled back", "not back"),
        ("failed", "refused"),
        ("left", ""),
    ]


def test_nothing_in_a_report_can_move_a_cursor():
    bad = "\x1b[2Jx\u202e"
    findings = [_findings.make("CLOCK_SKEW", bad, [bad])]
    report = _report.build(cases.diagnosis(22, findings=findings), None, {bad: [bad]}, {**cases.RUN, "limit": bad})
    text = json.dumps(report, ensure_ascii=False)
    assert _text.printable(text) == text and "\\u001b" not in text
    assert _history.key(report["after"]["findings"][0]) == "CLOCK_SKEW \\x1b[2Jx\\u202e"
