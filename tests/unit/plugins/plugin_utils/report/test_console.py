# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines that an operator sees during a run and at its end."""

from __future__ import annotations

import json
import pathlib

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._node.changes import Change, with_kinds
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _changes
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _change_text,
    _console,
    _estimate,
    _layout,
    _next_step,
    _report,
    _screen,
    _verdict,
)
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding

RESTART = _console.STAGES["Restart"]
OBSERVE = _console.STAGES["Observe"]


def back(*parts, **more):
    """Return the result of `orchestrator_service` for a node that took these seconds to stop, start and join."""
    return {**dict(zip(("stopped_after", "started_after", "joined_after"), parts)), **more}


def rolled(progress, nodes, began, ended, result=None):
    """Run a wave whose nodes begin and end together, and return its lines."""
    progress.begin("Restart the orchestrator", began, restarting=True)
    for node in nodes:
        progress.start(node, began)
    for node in nodes:
        progress.finish(node, changed=True)
    return [progress.restart_line(node, result or back(2.0, 3.0, 9.0), ended) for node in nodes]


def test_restarts_show_the_current_node_and_each_that_is_back():
    progress = _console.Progress(RESTART, 0.0, waves=[_estimate.Wave(1)] * 22)
    for number in range(6):
        rolled(progress, [f"n{number}"], number * 12.0, (number + 1) * 12.0)
    assert progress.line(72.0) == "restarting, 6 of 22 done, about 3 min left: restart the orchestrator, 12 s"
    progress.begin("Restart the orchestrator", 72.0, restarting=True)
    progress.start("hetzner-cpu2", 72.0)
    assert progress.line(86.0) == "restarting 7 of 22: hetzner-cpu2, 14 s, about 3 min left"
    progress.finish("hetzner-cpu2", changed=True)
    said = progress.restart_line("hetzner-cpu2", back(2.0, 3.0, 9.0), 87.0)
    assert said == "restarting 7 of 22: hetzner-cpu2 back after 14 s, about 3 min left"
    assert progress.end(90.0) == "restarted 7 nodes in 90 s"
    assert progress.end(90.0, check_mode=True) == "would have restarted 7 nodes"


def test_check_mode_does_not_claim_to_verify():
    progress = _console.Progress(_console.STAGES["Verify"], 0.0)
    progress.begin("Put back what else managed the orchestrator", 0.0)
    progress.start("a", 0.0)
    progress.finish("a")
    assert progress.end(3.0) == "verified 1 node in 3 s" and progress.end(3.0, check_mode=True) is None


def test_all_nodes_of_a_wave_are_counted():
    progress = _console.Progress(RESTART, 0.0, waves=[_estimate.Wave(3), _estimate.Wave(3)])
    progress.begin("Restart", 0.0, restarting=True)
    for node in ("a", "b", "c"):
        progress.start(node, 0.0)
    assert progress.line(3.0) == "restarting 3 of 6: a, b, c, 3 s"
    assert rolled(progress, "abc", 0.0, 20.0) == [
        "restarting 1 of 6: a back after 14 s",
        "restarting 2 of 6: b back after 14 s",
        "restarting 3 of 6: c back after 14 s, about 20 s left",
    ]
    assert rolled(progress, "def", 20.0, 40.0)[-1] == "restarting 6 of 6: f back after 14 s"
    assert _console.Progress(RESTART, 0.0).line(0.0).startswith("restarting, ")


def test_the_remaining_time_includes_the_guard():
    waves = [_estimate.Wave(2), _estimate.Wave(1, 180.0), _estimate.Wave(1, 180.0)]
    progress = _console.Progress(RESTART, 0.0, waves=waves)
    assert rolled(progress, "ab", 0.0, 30.0)[-1].endswith("b back after 14 s, about 7 min left")
    assert rolled(progress, "c", 30.0, 240.0) == ["restarting 3 of 4: c back after 14 s, about 4 min left"]


def update_of(changes, later=()):
    """Return the progress of a run that restarts the worker a, and then the voters b and c."""
    nodes = {name: {"changes": changes} for name in "abc"}
    run_plan = {"waves": [["a"], ["b"], ["c"]], "voters": ["b", "c"], "nodes": nodes, "soak_seconds": 40.0}
    run_plan.update(job_wait=600.0, later=dict.fromkeys(later))
    run_plan["before"] = {"work": {"down": []}, "state": {"leader": "c"}}
    return _console.Progress(RESTART, 0.0, waves=_estimate.waves(run_plan, run_plan["waves"]))


def test_the_remaining_time_includes_the_soaks_of_the_first_node_and_the_first_voter():
    progress = update_of(["code"])
    assert rolled(progress, "a", 0.0, 10.0)[0].endswith("about 2 min left")
    assert "about 85 s left" in progress.line(55.0)
    assert rolled(progress, "b", 50.0, 75.0)[0].endswith("about 65 s left")


def test_a_wait_names_its_jobs_and_has_no_estimate():
    progress = update_of([])
    rolled(progress, "a", 0.0, 20.0)
    progress.begin("Restart", 20.0, restarting=True)
    progress.start("b", 20.0)
    assert progress.line(21.0).endswith(" left")
    progress.set_status("  [b] waiting for a training on b, running for 3 h", 540.0)
    assert progress.line(560.0) == "restarting 2 of 3: waiting for a training on b, running for 3 h"
    # The node has stopped reporting its wait, so its restart has begun.
    assert progress.line(600.0) == "restarting 2 of 3: b, 10 min"


def test_there_is_no_estimate_while_a_later_wave_has_to_wait_for_jobs():
    assert rolled(update_of([], later="c"), "a", 0.0, 20.0) == ["restarting 1 of 3: a back after 14 s"]


def test_a_wait_for_jobs_does_not_lengthen_the_estimate_for_other_nodes():
    waited = {"started_after": 14.0, "awaited_jobs": [{"kind": "training"}], "waited": 500.0}
    line = update_of([]).restart_line("a", waited, 520.0)
    assert line.endswith(update_of([]).restart_line("a", {"started_after": 14.0}, 20.0).rpartition(",")[2])


def test_a_slow_wave_leaves_time_for_the_later_ones():
    progress = update_of([])
    assert rolled(progress, "a", 0.0, 10.0)[0].endswith("about 50 s left")
    assert "about 25 s left" in progress.line(600.0)


def test_skipped_and_unreachable_nodes_are_counted_as_restarts():
    progress = _console.Progress(RESTART, 0.0, waves=[_estimate.Wave(1)] * 5)
    left = {"left": True, "left_cause": "2 training jobs still run"}
    assert rolled(progress, "a", 0.0, 1.0, left)[0].startswith(
        "restarting 1 of 5: a skipped: 2 training jobs still run, about"
    )
    assert "2 of 5: b is no longer reachable" in rolled(progress, "b", 1.0, 2.0, {"unreachable": True})[0]
    assert rolled(progress, "c", 2.0, 3.0, back(1.0, None, failed=True)) == [None]
    fell_back = {"failed": True, "failed_at": "join", "msg": "c did not join.", "fallback": {"succeeded": True}}
    assert rolled(progress, "c", 3.0, 4.0, fell_back) == [
        "restarting 3 of 5: c did not join; the previous orchestrator is running again"
    ]
    fell_back["fallback"]["responds"] = False
    assert rolled(progress, "c", 3.0, 4.0, fell_back)[0].endswith("its files are restored, and nothing responds")
    assert "restarting 4 of 5: d back" in rolled(progress, "d", 4.0, 5.0)[0]
    assert rolled(progress, "e", 5.0, 6.0, back(None, None, None)) == [None]


def test_an_observation_counts_the_nodes_that_responded():
    progress = _console.Progress(OBSERVE, 0.0)
    progress.begin("Observe each node", 0.0)
    for node in "abc":
        progress.start(node, 0.0)
    progress.finish("a")
    progress.finish("b", failed=True)
    assert progress.line(8.0) == "observing: observe each node, 2 of 3 nodes, 8 s"
    progress.finish("c")
    assert progress.end(9.0) == "observed 2 nodes in 9 s; no response from b"
    progress.finish("b")
    assert progress.end(9.0) == "observed 3 nodes in 9 s", "the latest result of a node counts"


def test_the_progress_of_a_task_is_shown_until_the_next_task():
    progress = _console.Progress(_console.STAGES["Verify"], 0.0)
    progress.begin("Wait until the cluster is whole", 0.0)
    progress.set_status("  [a] connected 20/22\x1b[2J")
    assert progress.line(5.0) == "verifying: connected 20/22\\x1b[2J"
    progress.begin("Observe", 6.0)
    assert progress.line(7.0) == "verifying: observe, 1 s"


def test_a_stage_without_changes_prints_nothing():
    progress = _console.Progress(_console.STAGES["Prepare"], 0.0)
    assert progress.end(1.0) is None
    progress.finish("a", changed=False)
    assert progress.end(1.0) is None
    assert _console.Progress(_console.STAGES["Report"], 0.0).end(1.0) is None


@pytest.mark.parametrize("width", [20, 60, 120])
def test_lines_fit_the_terminal(width):
    assert len(_console.truncate("x" * 100, width)) == min(width, 100)
    assert _console.truncate("x" * 100, None) == "x" * 100


@pytest.mark.parametrize("width", [60, 80, 100, 200])
@pytest.mark.parametrize("code", sorted(_findings.CAUSES))
def test_every_finding_is_wrapped_and_loses_no_word(code, width):
    evidence = " ".join(f"word{number}" for number in range(60))
    findings = [any_finding(code, name, [evidence]) for name in cases.names(22)[5:8]]
    report = _report.build(cases.diagnosis(22, findings=findings), None, {}, {**cases.RUN, "diagnose_only": True})
    lines = _screen.report_lines(report, "/r/1", width=width)
    command = _layout.command(_next_step.next_step(report).command)
    too_long = [line for line in lines[:-1] if len(line) > width and line != command]
    # Only a quoted command that is longer than a line may overflow.
    assert all(len(_layout.wrap(line, 1)) == 1 for line in too_long), too_long
    text = " ".join(" ".join(lines).replace(f"  {code}", "", 1).split())
    entry = _findings.CAUSES[code]
    is_repaired = entry.severity == "medium" and (entry.repair or code == "VOTERS_DIFFER.other_list")
    is_risk = code.partition(".")[0] in _verdict.STANDING_RISKS
    if entry.severity in ("medium", "low") and not (is_repaired or is_risk) and code != "BUSY":
        assert f"minor {code}" in " ".join(" ".join(lines).split()) and "It needs you" not in text
    elif entry.severity != "info" and code != "BUSY":
        # The evidence of a routine repair is left to the report.
        assert entry.summary in text and (evidence in text or entry.repair) and "…" not in text


def test_huge_evidence_is_bounded_but_paths_and_reasons_are_not():
    findings = [_findings.make("PORT_TAKEN", cases.names(22)[0], ["x " * 5000])]
    report = _report.build(cases.diagnosis(22, findings=findings), None, {}, cases.RUN, ["y" * 500])
    lines = _screen.report_lines(report, "/r/" + "z" * 500, width=80)
    assert len(lines) < 30 and "(continued in the report)" in " ".join(" ".join(lines).split())
    assert all(any(mark * 500 in line for line in lines) for mark in "yz"), lines


@pytest.mark.parametrize(
    ("steps", "lines"),
    [
        ([Change("x", "locks_cleared")], ["cleared stale locks on a, b"]),
        ([Change("x", "files_written"), Change("y", "files_written")], ["changed the startup of a, b"]),
        (
            [Change("x", "files_written"), Change("y", "locks_cleared"), Change("z", "started")],
            ["cleared stale locks on a, b"],
        ),
        (
            [Change("x", "selfplay_killed"), Change("y", "restarted")],
            ["restarted a, b", "gave up self-play games on a, b"],
        ),
        ([Change("killed a training", "harmful"), Change("x", "routine")], ["a, b: killed a training"]),
        ([Change("paused x", "watchdog_paused", "x"), Change("resumed x", "watchdog_resumed", "x")], []),
        (
            [Change("paused x", "watchdog_paused", "x"), Change("resumed y", "watchdog_resumed", "y")],
            ["a, b: paused x"],
        ),
        ([Change("restarted the orchestrator")], ["a, b: restarted the orchestrator"]),
    ],
)
def test_changes_are_summarized_by_their_kinds(steps, lines):
    results = [_changes.step_from_result(node, "restarted", with_kinds({"done": steps})) for node in "ab"]
    changes = _changes.changes_by_node(json.loads(json.dumps(results)))
    report = json.loads(json.dumps(_report.build(cases.sick(), None, changes, cases.RUN)))
    assert _change_text.lines(report) == lines


def test_changes_of_an_unknown_kind_are_all_shown():
    report = _report.build(cases.sick(), None, {"a": ["x" * length for length in range(1, 9)]}, cases.RUN)
    lines = [f"a: {'x' * length}" for length in range(1, 9)]
    assert _change_text.lines(report) == lines
    del report["change_kinds"]
    assert _change_text.lines(report) == lines


def test_a_repair_shows_the_causes_that_it_fixes_and_only_what_is_severe_afterwards():
    node, other, third = cases.names(22)[6:9]
    unrelated = [
        _findings.make("RELAY_SHORTAGE", None, ["x"]),
        _findings.make("PORT_TAKEN", other, ["x"]),
        _findings.make("TRAINING_KILLED.at_start", third, ["x"]),
    ]
    before = cases.diagnosis(22, [node], [_findings.make("SEEDS_OVERLAY_ONLY", node), *unrelated])
    (cause,) = _screen.repair_lines(before)
    assert cause.startswith(f"DOWN     {node}: The node is not on Tailscale")
    after = cases.diagnosis(22, findings=unrelated)
    text = "\n".join(
        _screen.report_lines(_report.build(before, after, {node: [Change("wrote /x", "files_written")]}, cases.RUN))
    )
    assert f"changed  set reachable seeds on {node}" in text
    assert "22 of 22 nodes connected (21 before)" in text
    for finding in unrelated[1:]:
        assert text.count(f"{finding['node']}: {finding['summary']}") == 1
    assert unrelated[0]["summary"] not in text


def test_an_update_is_called_an_update_and_not_a_repair():
    node = cases.names(22)[6]
    problem = f"{node} is connected, but not as it should be (CONFIG_DRIFT)"
    outdated = {**_findings.make("CONFIG_DRIFT.update", node, ["x"]), "problem": problem}
    before = {**cases.diagnosis(22, findings=[outdated]), "problems": [problem], "reached": False}
    assert _screen.repair_lines(before) == [f"OUTDATED {node}: The requested update is not installed yet"]
    changes = {node: [Change("wrote /x", "files_written")]}
    preview = _screen.report_lines(_report.build(before, None, changes, {**cases.RUN, "check_mode": True}))
    assert f"planned  updated the code on {node}" in preview
    assert "All nodes are connected, but the update is not installed on all of them." in preview
    result = _screen.report_lines(_report.build(before, cases.diagnosis(22), changes, cases.RUN))
    assert f"changed  updated the code on {node}" in result


def test_the_end_shows_why_a_run_stopped_and_what_a_check_would_do():
    report = _report.build(cases.sick(), None, {}, cases.RUN, ["restarts stopped: the guard refused"])
    assert "why      restarts stopped: the guard refused" in _screen.report_lines(report)
    lines = _screen.report_lines(cases.repaired(check_mode=True))
    assert any(line.startswith("planned  changed the startup of 9 nodes") for line in lines)
    assert not any(line.startswith("changed") for line in lines)


def test_the_end_shows_each_reason_that_no_finding_explains():
    """Otherwise a run that ends with an error would only show unrelated findings."""
    node = cases.names(22)[0]
    left = [f"{node} is connected, but not as it should be (STALE_LOCK)", "no agreed leader: none named"]
    diagnosis = {
        **cases.diagnosis(22, findings=[{**_findings.make("STALE_LOCK", node), "problem": left[0]}]),
        "problems": left,
    }
    reasons = [line for line in _screen.report_lines(_report.build(diagnosis, None, {}, cases.RUN)) if "why" in line]
    assert reasons == ["why      no agreed leader: none named"]


def test_many_changes_of_one_kind_on_one_node_are_one_line():
    edits = [Change(f"hosts file, n{number}.role: a → b", "hosts_file_edited") for number in range(11)]
    changes = {"controller": edits, "n1": [Change("put seeds into x")]}
    report = _report.build(cases.sick(), None, changes, cases.RUN)
    assert _change_text.lines(report) == ["controller: corrected 11 values in the hosts file", "n1: put seeds into x"]


def test_killed_jobs_are_the_first_change_and_are_never_shortened():
    changes = {f"n{number}": [Change(f"{'x' * number} changed")] for number in range(1, 20)}
    changes["n19"] += [Change("killed running jobs: 2 training", "harmful")]
    lines = _change_text.lines(_report.build(cases.sick(), None, changes, cases.RUN))
    assert lines[0] == "n19: killed running jobs: 2 training" and "more changes" in lines[-1]


def test_a_killed_orchestrator_is_not_hidden_among_other_restarts():
    restart = "restarted the orchestrator (stopped after {} s)"
    killed = f"{restart.format(100)}, killed because it did not stop"
    changes = {"a": [Change(restart.format(1), "restarted")], "b": [Change(killed, "harmful")]}
    changes["c"] = [Change(restart.format(2), "restarted")]
    lines = _change_text.lines(_report.build(cases.sick(), None, changes, cases.RUN))
    assert lines == [f"b: {killed}", "restarted a, c"]


def test_the_warning_about_surviving_trainings_is_shown_once():
    warning = "the orchestrator will not deliver its model"
    plain = Change("restarted the orchestrator (stopped after 1 s)", "restarted")
    busy = Change(f"{plain}, without killing 1 training job", "restarted_losing_model")
    lines = _change_text.lines(_report.build(cases.sick(), None, {"a": [busy], "b": [plain], "c": [busy]}, cases.RUN))
    assert lines == [f"a, c: a training outlives the restart; {warning}", "restarted a, b, c"]


def test_equal_reasons_of_many_nodes_share_one_line():
    lines = _console.reason_lines([*(f"n{number} is skipped: no password" for number in range(9)), "no majority"])
    assert lines == ["each of n{0..8} is skipped: no password", "no majority"]
    assert _console.reason_lines(["a: disk full", "b: disk full"]) == ["each of a, b: disk full"]


def test_a_diagnosis_does_not_look_like_a_failed_run():
    text = "\n".join(_screen.report_lines(cases.diagnosed(), "/r/1"))
    assert "fail" not in text.lower() and "error" not in text and "NOT" not in text


def test_a_healthy_cluster_needs_six_lines():
    assert len(_screen.report_lines(cases.healthy(), "/r/1")) == 6


def test_a_healthy_run_prints_at_most_twelve_lines():
    codes = [code for code, entry in _findings.CAUSES.items() if entry.severity in ("medium", "low")]
    codes = [code for code in codes if code.partition(".")[0] not in _verdict.STANDING_RISKS]
    report = _report.build(cases.diagnosis(22, findings=[any_finding(code) for code in codes]), None, {}, cases.RUN)
    lines = _screen.report_lines(report, "/r/1")
    # The stage that observed has a line of its own.
    assert report["reached"] and len(codes) > 12 and len(lines) <= 11, lines
    assert all(code in " ".join(lines) for code in ("ZOMBIES", "MEMORY_KILLS"))


def test_equal_diffs_are_merged():
    assert _console.group_by_text([("a", "x"), ("b", "y"), ("c", "x"), ("a", "x")]) == [(["a", "c"], "x"), (["b"], "y")]


def test_a_recovery_that_its_check_refuses_is_not_the_next_step():
    report = cases.diagnosed(diagnose_only=False, check_mode=True, recovers=True, survivors="a,b")
    assert "--check" not in _next_step.next_step(report).command
    report["stopped"] = ["too few other members are fit to be a voter"]
    assert "--check" in _next_step.next_step(report).command


def test_every_play_of_our_playbooks_is_a_stage():
    """The callback prints any other play as a user's own, with Ansible's banners."""
    playbooks = pathlib.Path(_console.__file__).parents[3] / "playbooks"
    plays = [play for path in playbooks.glob("*.yml") for play in yaml.safe_load(path.read_text()) if "hosts" in play]
    assert plays and {play["name"] for play in plays} <= _console.STAGES.keys()


def test_the_progress_of_an_installation_shows_the_stage_of_each_machine():
    progress = _console.Progress(_console.STAGES["Install RingRift"], 0.0)
    for text in ("[gpu-1] cloning", "[gpu-2] cloning", "[cpu] cloning", "[done] cloning", "[cpu] building"):
        progress.set_status(text)
    progress.finish("done")
    assert progress.line(12.0) == "installing for 12 s: building on cpu; cloning on gpu-{1,2}"
