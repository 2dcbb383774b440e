# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The next step continues what the operator is doing, with that run's playbook, tags and options."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _catalogue
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _next_step,
    _report,
    _request,
    _screen,
    _verdict,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _tags
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding

PLAYBOOK = "ansible-playbook ringrift.p2p."
NO_RESTART = ["--skip-tags", "restart"]
PAST_EVENTS = [cause for cause, entry in _catalogue.CAUSES.items() if entry.is_over]
SEVERE_PAST_EVENTS = ("TRAINING_KILLED.at_start", "TRAINING_KILLED.as_selfplay", "TRAINING_LOOP.ended")


def next_command(stopped=(), **run):
    report = cases.diagnosed()
    report["run"].update({"diagnose_only": False, "lasting": ["a"], **run})
    report["stopped"] = list(stopped)
    return _next_step.next_step(report).command


def unfinished(stopped, **run):
    """Return the next step of a run that made progress and left work undone, but no serious finding."""
    report = cases.healthy()
    report["run"].update(run, lasting=["a"])
    report.update(reached=False, stopped=stopped)
    return _next_step.next_step(report)


@pytest.mark.parametrize("run", [{"check_mode": True}, {"refused": True}, {"other_run": "another run"}])
def test_a_repeat_does_not_restart_what_the_tags_have_excluded(run):
    assert next_command(tag_options=NO_RESTART, **run) == f"{PLAYBOOK}stabilize --skip-tags restart"


def test_a_run_that_was_stopped_is_repeated_with_its_tags():
    assert unfinished(["an error"], tag_options=NO_RESTART).command == f"{PLAYBOOK}stabilize --skip-tags restart"


def test_the_tags_are_only_dropped_with_a_sentence_that_says_so():
    step = unfinished([], tag_options=NO_RESTART)
    assert step.command == f"{PLAYBOOK}stabilize" and "without the tags" in step.why


def test_a_refused_rollback_is_repeated():
    assert next_command(refused=True, rollback=True) == f"{PLAYBOOK}rollback"


def test_a_new_plan_is_for_the_same_nodes_and_repairs():
    command = next_command(plan_moved=True, plan="plan.json", limit="vast", tag_options=NO_RESTART)
    assert command == f"{PLAYBOOK}plan -l vast --skip-tags restart"


def test_the_other_workers_get_the_same_repairs():
    report = cases.healthy()
    report["run"].update(limit="vast", tag_options=NO_RESTART)
    report["after"]["leader_agreed"] = False
    assert _next_step.next_step(report).command == f"{PLAYBOOK}stabilize --skip-tags restart"


@pytest.mark.parametrize(("is_down", "advice"), [(True, "Only a run on"), (False, "nothing")])
def test_an_unmanaged_node_that_is_down_comes_before_its_dead_seed(is_down, advice):
    name, cluster = cases.names(22)[-1], cases.cluster(22)
    cluster["hosts"][name]["provider"] = "mac"
    diagnosis = cases.diagnosis(22, [name] * is_down, [any_finding("SEED_DEAD")])
    report = {**_report.build(diagnosis, None, {}, cases.RUN, cluster=cluster), "reached": True}
    assert _next_step.next_step(report).why.startswith(advice)


@pytest.mark.parametrize(
    ("tags", "skipped", "options"),
    [
        (["all"], [], ""),
        (["all", "locks"], [], ""),
        (["seeds", "my_own", "locks"], [], "--tags locks,seeds"),
        (["all"], ["restart", "other"], "--skip-tags restart"),
        (["relays"], ["restart"], "--tags relays --skip-tags restart"),
    ],
)
def test_only_tags_that_select_repairs_are_repeated(tags, skipped, options):
    assert _tags.as_options(tags, skipped) == options.split()


@pytest.mark.parametrize(
    ("run", "changes"),
    [
        ({"plan_moved": True}, {}),
        ({"limit": "vast"}, {"reached": True}),
        ({"check_mode": True, "refused": True}, {}),
        ({"tag_options": NO_RESTART}, {}),
        ({"diagnose_only": True, "other_run": "another run"}, {}),
    ],
    ids=["a new plan", "the other workers", "another preview", "without the tags", "another diagnosis"],
)
def test_every_continuation_keeps_the_typed_options_and_names_the_secret_ones(run, changes):
    report = cases.healthy()
    report["run"].update({"diagnose_only": False, "secret_options": ["orchestrator_cluster_token"], **run})
    report["run"]["request"] = _request.of(report["run"]).with_variables(p2p_batch="50").stored()
    report["after"]["leader_agreed"] = False
    report.update({"reached": False, **changes})
    step = _next_step.next_step(report)
    assert "-e p2p_batch=50" in step.command and "Add your -e orchestrator_cluster_token again" in step.why


WORKER, OTHER = cases.names(8)[6:]
RESTART = {"task": "restart", "nodes": [WORKER]}
UPDATE, KEEP = {"task": "update"}, "-e p2p_busy=keep_trainings"


def step_with(causes, out=(), changes=None, reached=None, **run):
    """Return the next step of a run of eight nodes. `causes` has the node of each finding."""
    findings = [any_finding(cause, node) for cause, node in causes.items()]
    report = _report.build(cases.diagnosis(8, out, findings), None, changes or {}, {**cases.RUN, **run})
    report["reached"] = report["reached"] if reached is None else reached
    return _next_step.next_step(report)


@pytest.mark.parametrize(("run", "option"), [({}, ""), ({"stored_busy": "wait"}, f" {KEEP}")])
def test_a_repair_does_not_wait_for_self_play_and_says_what_that_costs(run, option):
    step = step_with({"STALE_LOCK": WORKER}, [WORKER], diagnose_only=True, selfplay=[WORKER, OTHER], **run)
    assert step.command == f"{PLAYBOOK}stabilize{option}"
    assert step.why.endswith(f"gives up the self-play games in progress on {WORKER}")


def test_replacing_a_supervisor_does_not_wait_for_self_play():
    watchdog = any_finding("RIVAL_MANAGER.watchdog", WORKER, repair=None, repairable=False)
    report = _report.build(cases.diagnosis(8, findings=[watchdog]), None, {}, {**cases.RUN, "selfplay": [WORKER]})
    step = _next_step.next_step(report)
    assert step.command == f"{PLAYBOOK}stabilize -l {WORKER} -e orchestrator_disable_rivals=true"


@pytest.mark.parametrize("run", [{"selfplay": [OTHER]}, {"selfplay": [WORKER], "stored_busy": "restart"}])
def test_self_play_that_is_not_in_the_way_adds_no_option(run):
    assert step_with({"STALE_LOCK": WORKER}, [WORKER], diagnose_only=True, **run).command == f"{PLAYBOOK}stabilize"


@pytest.mark.parametrize(("selfplay", "option"), [([WORKER], KEEP), ([], "-e p2p_busy=leave -e p2p_busy_wait=6h")])
def test_an_update_that_has_skipped_a_node_is_continued(selfplay, option):
    step = step_with({"BUSY": WORKER}, request={**UPDATE, "busy": "leave"}, busy="leave", selfplay=selfplay)
    assert step.command == f"{PLAYBOOK}update {option}"
    assert step.waits is not bool(selfplay)


@pytest.mark.parametrize("reached", [False, True])
def test_the_preview_of_an_update_leads_to_the_update(reached):
    causes, changes = {"CONFIG_DRIFT": WORKER, "RIVAL_MANAGER": OTHER}, {WORKER: ["restarted the orchestrator"]}
    step = step_with(causes, changes=changes, reached=reached, check_mode=True, request=UPDATE, kind="update")
    assert step.command == f"{PLAYBOOK}update"


def test_a_saved_plan_is_not_followed_with_another_policy_for_jobs():
    run = {
        "check_mode": True,
        "request": UPDATE,
        "kind": "update",
        "plan": "a b/plan.json",
        "selfplay": [WORKER],
        "stored_busy": "wait",
    }
    step = step_with({"CONFIG_DRIFT": WORKER}, changes={WORKER: ["restarted the orchestrator"]}, **run)
    assert step.command == f"{PLAYBOOK}update {KEEP}"


def test_the_trial_of_an_update_leads_to_the_other_nodes():
    progress = {"goals": ["update"], "nodes": [WORKER], "remaining": {}, "commit": "7eddfab" + "0" * 33}
    step = step_with({}, limit=WORKER, request={**UPDATE, "nodes": [WORKER]}, progress=progress)
    assert step.command == f"{PLAYBOOK}update -e orchestrator_revision=7eddfab"


def test_a_repair_leads_to_the_restart_of_a_leader_that_still_refuses_the_node():
    assert step_with({"RIVAL_MANAGER": OTHER, "NO_WORK.refused": WORKER}).why.startswith("NO_WORK")


@pytest.mark.parametrize("cause", [cause for cause in PAST_EVENTS if cause not in SEVERE_PAST_EVENTS])
def test_an_event_that_is_over_needs_no_step(cause):
    assert step_with({cause: WORKER}, diagnose_only=True).why == "nothing"


@pytest.mark.parametrize("cause", SEVERE_PAST_EVENTS)
@pytest.mark.parametrize(
    ("others", "later_command"), [([], ""), (["UNPROTECTED"], f"{PLAYBOOK}setup")], ids=["alone", "unprotected"]
)
def test_a_severe_event_is_the_next_step_once_and_then_makes_way(cause, others, later_command):
    diagnosis = cases.diagnosis(22, findings=[any_finding(name, WORKER) for name in (cause, *others)])
    report = _report.build(diagnosis, None, {}, {**cases.RUN, "diagnose_only": True})
    for finding in report["after"]["findings"]:
        finding["new"] = True
    assert _next_step.next_step(report).why.startswith(cause)
    for finding in report["after"]["findings"]:
        finding["new"] = False
    assert _next_step.next_step(report).command == later_command


@pytest.mark.parametrize("causes", [{"STALE_LOCK": WORKER}, {"UNPROTECTED": WORKER}])
def test_no_command_ends_or_ignores_a_pause(causes):
    step = step_with({"PAUSED": None, **causes}, diagnose_only=True)
    assert step.command == f"{PLAYBOOK}diagnose" and "Ask whoever paused" in step.why


def test_the_keeper_comes_before_the_supervisor_that_it_replaces():
    assert step_with({"RIVAL_MANAGER": WORKER, "UNPROTECTED": WORKER}, diagnose_only=True).command.endswith("setup")


def test_a_failover_ends_with_the_warning_that_the_former_leader_returns():
    report = _report.build(
        cases.diagnosis(8, [WORKER]), None, {}, {**cases.RUN, "leader": OTHER}, cluster=cases.cluster(8)
    )
    report["cluster"]["nodes"][WORKER]["provider"], report["reached"] = "mac", True
    assert f"When {WORKER} is back, its agent waits" in _next_step.next_step(report).why


@pytest.mark.parametrize(
    ("causes", "advice"), [({"DISK_LOW.full": OTHER}, "Fix the problems"), ({"DISK_LOW.full": WORKER}, "DISK_LOW")]
)
@pytest.mark.parametrize("reached", [False, True])
def test_the_obstacle_of_a_task_comes_before_advice_about_other_nodes(causes, advice, reached):
    progress = {
        "goals": ["update"],
        "nodes": [WORKER, OTHER],
        "remaining": {WORKER: {"reason": "failed", "detail": ""}},
    }
    step = step_with(causes, reached=reached, request=UPDATE, progress=progress, failed=True, lasting=[OTHER])
    assert step.why.startswith(advice)


def test_a_refusal_is_followed_neither_by_its_own_command_nor_by_general_advice():
    step = step_with({"DISK_LOW.full": OTHER}, reached=False, request=UPDATE, refusal=["It is refused."])
    assert step.why.startswith("Fix the problems above")
    assert not step.command


@pytest.mark.parametrize(
    ("causes", "is_offered"),
    [({}, True), ({"UNPROTECTED": OTHER}, True), ({"DISK_LOW.full": OTHER}, False), ({"MAINTENANCE": WORKER}, False)],
)
def test_an_unfinished_task_follows_severe_findings_and_needs_a_node_to_work_on(causes, is_offered):
    task = {
        "run": "r0",
        "started": "",
        "request": RESTART,
        "nodes": [WORKER],
        "commit": "",
        "secret_options": ["token"],
    }
    step = step_with(causes, diagnose_only=True, open_tasks=[task])
    assert (step.command == f"{PLAYBOOK}restart -l {WORKER}" and "Add your -e token again" in step.why) is is_offered


def test_a_standing_finding_does_not_hold_up_an_update_after_its_trial():
    progress = {"goals": ["update"], "nodes": [WORKER], "remaining": {}, "commit": "7eddfab" + "0" * 33}
    run = {"limit": WORKER, "request": {**UPDATE, "nodes": [WORKER]}, "progress": progress, "reached": False}
    assert step_with({"DISK_LOW.full": OTHER}, **run).why == "Update the other nodes"
    assert step_with({"DISK_LOW.full": WORKER}, **run).why.startswith("DISK_LOW")


def test_a_repair_that_has_failed_on_a_node_comes_before_the_findings_of_other_workers():
    progress = {"goals": [], "nodes": [WORKER], "remaining": {WORKER: {"reason": "failed", "detail": ""}}}
    step = step_with({"DISK_LOW.full": OTHER}, reached=False, progress=progress, failed=True, lasting=[OTHER])
    assert step.why.startswith("Fix the problems above")


@pytest.mark.parametrize("cause", ["PORT_OPEN", "LEADER_NOT_VOTER.unlisted", "LEADER_NOT_VOTER.unfit"])
def test_a_standing_risk_is_never_healthy_with_nothing_to_do(cause):
    report = _report.build(cases.diagnosis(8, findings=[any_finding(cause)]), None, {}, cases.RUN)
    assert _verdict.of_report(report) == "degraded"
    assert _next_step.next_step(report).why.startswith(cause)
    report["after"]["findings"][0]["muted"] = {"until": "2099-01-01", "reason": "the provider filters"}
    assert (_verdict.of_report(report), _next_step.next_step(report).why) == ("healthy", "nothing")


def report_with(*findings, **run):
    diagnosis = cases.diagnosis(8, findings=findings)
    return _report.build(diagnosis, None, {}, {**cases.RUN, **run}, cluster=cases.cluster(8))


@pytest.mark.parametrize("run", [{"diagnose_only": True}, {}], ids=["diagnosis", "repair"])
@pytest.mark.parametrize("severe", ["NO_WORK.switched_off", "NO_WORK.idle_gpu", "NO_WORK.model_missing"])
@pytest.mark.parametrize("minor", ["UNPROTECTED.no_keeper", "MODEL_UNSAVED.due", "NO_ORCHESTRATOR.worker", "PORT_OPEN"])
def test_no_minor_finding_comes_before_a_severe_one(minor, severe, run):
    first, second = cases.names(8)[6:]
    report = report_with(any_finding(severe, first), any_finding(minor, second, severity="medium"), **run)
    assert _next_step.next_step(report).why.startswith(severe)


@pytest.mark.parametrize("code", _verdict.STANDING_RISKS)
def test_a_risk_is_never_minor_and_comes_before_the_protection(code):
    unprotected = any_finding("UNPROTECTED.no_keeper", cases.names(8)[7])
    report = report_with(any_finding(code), unprotected)
    lines = _screen.report_lines(report, "")
    assert _next_step.next_step(report).why.startswith(code) and "at risk" in "".join(lines)
    assert not [line for line in lines if line.startswith("minor") and code in line]
    assert _next_step.next_step(report_with(unprotected)).command == f"{PLAYBOOK}setup"
