# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Healthy nodes get the keeper without a restart, and reports show which nodes lack it."""

from __future__ import annotations

import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import FileState
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import HEALER_SWITCHES
from ansible_collections.ringrift.p2p.plugins.module_utils._service import options, protect
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths, _rendering
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import (
    _next_step,
    _page,
    _plan_text,
    _report,
    _screen,
)
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, protected_cluster
from ansible_collections.ringrift.p2p.tests.support import untouched_cluster as own
from ansible_collections.ringrift.p2p.tests.support.protected_cluster import (
    PROTECT_ONLY,
    UNPROTECTED,
    WATCHED,
    findings,
    judge,
    report_of,
)

observed = protected_cluster.observed


def test_in_a_repair_healthy_nodes_are_only_reported(observed):
    judgement = judge(observed)
    assert not judgement["act"] and judgement["before"]["healthy"]
    assert findings(judgement, "UNPROTECTED").keys() == observed.keys()


def test_every_healthy_node_gets_the_keeper_and_none_restarts(observed):
    judgement = judge(observed, PROTECT_ONLY)
    assert judgement["configure"] == sorted(observed) and judgement["waves"] == [] and judgement["evidence"] == []
    for work in judgement["nodes"].values():
        files = {item["path"]: item.get("content", "") for item in work["files"]}
        assert work["protect"] and work["rivals"] is None and _paths.KEEPER in files
        assert all(text in files[_paths.START] for text in ("lock_guard.pyz", "KEEPER_HANG_SECONDS=180", "--peers"))


def test_only_setup_also_repairs_a_node_that_is_down(observed):
    seen = observed[own.WORKER]["observation"]
    seen.update(processes=[], health=None)
    seen["view"].update(answers=False, peers={})
    assert judge(observed, {"task": "setup"})["waves"][0] == [own.WORKER]
    judgement = judge(observed, PROTECT_ONLY)
    assert judgement["waves"] == [] and own.WORKER not in judgement["touched"]
    assert [name for name, work in judgement["nodes"].items() if work["protect"]] == sorted({*observed} - {own.WORKER})


def test_a_protected_node_is_not_changed_again_unless_its_hang_limit_changes(observed):
    for item in observed.values():
        item["observation"]["protection"] = dict(WATCHED)
    assert not judge(observed, PROTECT_ONLY)["act"]
    judgement = judge(observed, hang_seconds=0)
    assert judgement["configure"] == sorted(observed) and judgement["waves"] == []


def test_a_setting_that_needs_a_restart_is_not_left_for_an_unattended_recovery(observed):
    assert not judge(observed, PROTECT_ONLY, extra_args=["--training-only"])["configure"]


def test_needrestart_only_gets_an_exception_where_it_is_installed(observed):
    observed[own.WORKER]["observation"]["files"][_paths.NEEDRESTART] = {"exists": True}
    nodes = judge(observed, PROTECT_ONLY)["nodes"]
    excepted = [name for name, work in nodes.items() if _paths.NEEDRESTART_EXCEPTION in str(work["files"])]
    assert excepted == [own.WORKER]


def test_the_finding_lists_what_each_node_would_not_survive(observed):
    by_hand = observed[own.WORKER]["observation"]
    by_hand["service"].update(active=False, installed=False)
    by_hand["next_start"].update(kind=None)
    observed[own.VOTER]["observation"]["next_start"].update(kind="unit")
    evidence = findings(judge(observed), "UNPROTECTED")
    accidents = ("a hang", "a crash", "a reboot", "repeated crashes", "a stale lock")
    assert [word in str(evidence[own.WORKER]) for word in accidents] == [True, True, True, False, True]
    assert [word in str(evidence[own.VOTER]) for word in accidents] == [True, False, False, True, True]


@pytest.mark.parametrize("enabled", [True, False])
def test_an_enabled_unit_that_starts_a_supervisor_survives_a_reboot(observed, enabled):
    observed[own.WORKER]["observation"]["service"].update(active=True, enabled=enabled)
    observed[own.WORKER]["observation"]["next_start"].update(kind=None)
    assert ("a reboot" in str(findings(judge(observed), "UNPROTECTED")[own.WORKER])) != enabled


def test_reports_count_protected_nodes_and_diagnose_recommends_the_setup(observed):
    observed[own.WORKER]["observation"]["protection"] = WATCHED
    observed[own.VOTER]["observation"]["protection"] = None
    report = report_of(judge(observed), diagnose_only=True)
    lines = _screen.report_lines(report)
    for text in (_page.as_html(report), _page.as_markdown(report)):
        assert "fully protected 0 of 8 nodes" in text and f"kills its trainings: {own.WORKER}" in text
    assert " protected=1/8 " in lines[-1]
    assert _next_step.next_step(report).command == "ansible-playbook ringrift.p2p.setup"


@pytest.mark.parametrize(("age", "reported"), [(600, True), (90_000, False)])
def test_a_recent_hang_is_reported_with_its_cause(observed, age, reported):
    seen = observed[own.WORKER]["observation"]
    hang = {"time": seen["time"] - age, "state": "D", "wait_channel": "io_schedule", "silent_seconds": 181}
    seen["protection"] = {**WATCHED, "last_hang": {**hang, "log": ["saving peers"]}}
    evidence = str(findings(judge(observed), "HANG_RECOVERED"))
    assert all(text in evidence for text in ("181 s", "waiting for a disk", "io_schedule", "saving peers")) == reported


def test_a_leader_without_a_standby_is_a_single_point_of_failure(observed):
    assert own.LEADER in str(findings(judge(observed), "LEADER_WITHOUT_STANDBY"))
    head, name, tail = own.TEXT.partition(f"  {own.VOTER}:\n")
    lines = [line for line in tail.split("\n") if "role:" in line]
    text = head + name + tail.replace(lines[0], "    role: standby_coordinator", 1)
    assert not findings(own.judge(observed, text), "LEADER_WITHOUT_STANDBY")


def test_the_watcher_starts_after_the_files_are_written():
    node = acts.Node()
    node.repair(protect=True, service=acts.SERVICE)
    assert node.calls == ["node_config", "orchestrator_watch"]


@pytest.mark.parametrize(
    ("state", "updates"),
    [("FATAL", True), ("EXITED", True), ("RUNNING", True), ("STOPPED", False), ("STOPPING", False)],
)
def test_the_watcher_leaves_a_program_alone_that_the_operator_has_stopped(state, updates):
    control = ["sh", "-c", f'[ $1 = status ] && echo "$2 {state}" || echo "$@"', "supervisorctl"]
    command = protect.takeover_command(options.with_defaults(manager="supervisord", supervisor_command=control))
    assert subprocess.check_output(command, text=True) == "update ringrift-p2p\n" * updates


def test_the_watcher_never_starts_a_unit():
    assert protect.takeover_command(options.with_defaults(manager="systemd")) == []


@pytest.fixture
def protected(observed):
    for item in observed.values():
        item["observation"]["protection"] = dict(WATCHED)
    return observed


def test_protect_replaces_the_watcher_of_an_earlier_release(protected):
    protected[own.WORKER]["observation"]["protection"]["outdated_watcher"] = True
    assert not judge(protected)["act"] and list(findings(judge(protected), "KEEPER_OUTDATED")) == [own.WORKER]
    run_plan = judge(protected, PROTECT_ONLY)
    assert run_plan["configure"] == [own.WORKER] and run_plan["nodes"][own.WORKER]["protect"] and not run_plan["waves"]


@pytest.mark.parametrize(("revision", "jobs", "restarts"), [(0, 0, True), (0, 1, False), (1, 1, True), (2, 0, False)])
def test_an_outdated_keeper_is_replaced_on_request_unless_its_jobs_would_be_lost(protected, revision, jobs, restarts):
    for item in protected.values():
        item["observation"]["service"]["under_keeper"] = True
    seen = protected[own.WORKER]["observation"]
    seen["service"]["keeper"] = {"files_at_start": {}, "files_now": {}, "revision": revision, "installed_revision": 0}
    seen["jobs"]["training"] = jobs
    assert not judge(protected)["waves"] and not judge(protected, PROTECT_ONLY)["waves"]
    run_plan = judge(protected, {"task": "setup"}, remote_healers=True)
    assert run_plan["waves"] == [[own.WORKER]] * restarts and (own.WORKER in run_plan["refused"]) == (jobs > revision)
    assert not restarts or run_plan["nodes"][own.WORKER]["state"] == "restarted"


def test_a_healthy_node_restarts_on_request_and_only_once(protected):
    requested = {"task": "restart"}
    run_plan = judge(protected, requested)
    assert {name for wave in run_plan["waves"] for name in wave} == set(protected)
    assert {work["state"] for work in run_plan["nodes"].values()} == {"restarted"}
    assert all(len(wave) == 1 for wave in run_plan["waves"] if own.VOTER in wave)
    given = healthy.given
    assert not healthy.judge(own.TEXT, list(protected), protected, given=given, settings=requested, final=True)["waves"]


def test_an_unprotected_node_that_restarts_on_request_gets_its_files_first(observed):
    run_plan = judge(observed, {"task": "restart"})
    assert run_plan["configure"] == sorted(name for wave in run_plan["waves"] for name in wave) == sorted(observed)
    assert judge(observed, {"task": "restart"}, restart=False)["touched"] == []


@pytest.fixture
def earlier_release(observed):
    """The worker runs with files of an earlier release, which have no keeper. All other nodes are protected."""
    for name, item in observed.items():
        item["observation"]["protection"] = dict(UNPROTECTED if name == own.WORKER else WATCHED)
    observed[own.WORKER]["observation"]["running"]["generation"] = "3-0123456789abcd"
    return observed


def test_next_does_not_repeat_protect_for_a_node_that_only_a_restart_protects(earlier_release):
    command = f"ansible-playbook ringrift.p2p.setup -l {own.WORKER}"
    run_plan = judge(earlier_release, PROTECT_ONLY)
    report = {**report_of(run_plan, protects=True), "reached": False}
    assert not run_plan["act"] and _next_step.next_step(report).command == command


def test_a_set_up_that_may_restart_nothing_protects_in_place(observed):
    run_plan = judge(observed, {"task": "setup"}, restart=False)
    assert run_plan["configure"] == sorted(observed) and run_plan["waves"] == []


def test_the_healers_are_switched_off_on_a_managed_leader_without_a_restart(observed):
    generation = judge(observed, PROTECT_ONLY)["nodes"][own.LEADER]["generation"]
    for item in observed.values():
        item["observation"]["protection"] = dict(WATCHED)
    seen = observed[own.LEADER]["observation"]
    seen["running"]["generation"] = seen["written"]["generation"] = generation
    run_plan = judge(observed, PROTECT_ONLY, remote_healers=False)
    work = run_plan["nodes"][own.LEADER]
    assert run_plan["configure"] == [own.LEADER] and not run_plan["waves"] and work["generation"] == generation
    assert any("RINGRIFT_CLUSTER_HEALING_ENABLED=0" in entry.get("content", "") for entry in work["files"])
    seen["written"]["environment"].update(
        RINGRIFT_CLUSTER_HEALING_ENABLED="0", RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED="0"
    )
    assert not judge(observed, PROTECT_ONLY, remote_healers=False)["act"]


@pytest.mark.parametrize("path", [_paths.KEEPER, _paths.LOCK_GUARD])
@pytest.mark.parametrize(("digest", "is_rewritten"), [("written", False), ("modified", True), (None, True)])
def test_a_modified_program_is_written_again_without_a_restart(protected, path, digest, is_rewritten):
    seen = protected[own.WORKER]["observation"]
    for name, sha256 in ((_paths.START, "start"), (path, digest)):
        seen["files"][name] = {**empty_record(FileState), "exists": sha256 is not None, "sha256": sha256}
    seen["written"]["files"] = {path: "written"}
    run_plan = judge(protected)
    assert run_plan["configure"] == [own.WORKER] * is_rewritten and not run_plan["waves"]


def test_a_node_that_is_repaired_without_a_restart_is_protected_in_the_same_run(observed):
    seen = observed[own.WORKER]["observation"]
    seen["rivals"] = [{"kind": "cron", "name": "watchdog", "location": "/etc/cron.d/w", "active": False, "held": True}]
    run_plan = judge(observed, {"task": "setup"}, restart=False)
    work = run_plan["nodes"][own.WORKER]
    assert run_plan["waves"] == [] and run_plan["left_paused"] == [own.WORKER] and work["protect"]


@pytest.mark.parametrize("settings", [PROTECT_ONLY, {"task": "restart"}])
def test_no_node_gets_a_seed_list_that_was_refused(observed, settings):
    text = own.TEXT.replace("    ssh_user: root\n", "    ssh_user: root\n    is_ephemeral: true\n")
    run_plan = judge(observed, settings, text=text)
    assert findings(run_plan, "SEEDS_REFUSED") and run_plan["configure"] == [] and run_plan["waves"] == []
    assert "SEEDS_REFUSED" in run_plan["refused"][own.WORKER][0]


def test_a_node_with_correct_files_and_an_old_voter_list_is_told_to_restart(protected):
    def advice():
        report = report_of(judge(protected), diagnose_only=True)
        screen = " ".join(_screen.report_lines(report))
        return _next_step.next_step(report).command, "from the hosts file. stabilize fixes it" in screen

    seen = protected[own.WORKER]["observation"]
    seen["view"]["voter_node_ids"] = ["gone-1", "gone-2", own.VOTER]
    assert advice() == ("ansible-playbook ringrift.p2p.stabilize", True)
    work = judge(protected)["nodes"][own.WORKER]
    complete = [entry for entry in work["files"] if entry.keys() & {"content", "content_base64"}]
    digests = {entry["path"]: _rendering.digest_of(entry) for entry in complete}
    seen["files"] = {path: {"exists": True, "sha256": digest, "mode": "0600"} for path, digest in digests.items()}
    seen["running"]["generation"] = seen["written"]["generation"] = work["generation"]
    assert not judge(protected)["waves"]
    groups = _report.grouped(report_of(judge(protected), diagnose_only=True)["after"])
    assert [group["first"] for group in groups if group["code"] == "VOTERS_DIFFER"] == [
        f"ansible-playbook ringrift.p2p.restart -l {own.WORKER}"
    ]
    restart = judge(protected, {"task": "restart"})["nodes"][own.WORKER]
    assert restart["state"] == "restarted"


@pytest.mark.parametrize("restored", [None, "first"])
def test_the_rollback_of_any_protect_does_not_restart_the_original_orchestrator(protected, restored):
    started_at = protected[own.WORKER]["observation"]["running"]["started_at"]
    preview = {"previous": "last", "generation": restored, "runs": ["r2", "r2"], "first_written_at": started_at + 100}
    run_plan = healthy.judge(own.TEXT, list(protected), protected, previews={own.WORKER: preview})
    node = acts.Node()
    node.restart(back=run_plan["nodes"][own.WORKER]["back"])
    assert node.calls == ["node_config rolled_back"]


def test_a_node_with_other_work_that_cannot_be_protected_has_the_reason(observed):
    def evaluate(**inputs):
        given = healthy.given
        return healthy.judge(own.TEXT, list(observed), observed, given=given, settings={"task": "setup"}, **inputs)

    for name in observed.keys() - {own.WORKER}:
        seen = observed[name]["observation"]
        seen["service"]["under_keeper"] = True
        seen["running"]["environment"].update(dict.fromkeys(HEALER_SWITCHES, "0"))

    reason = "it can't be protected without a restart: the keeper can't run its orchestrator"
    for name, item in observed.items():
        item["observation"]["protection"] = dict(UNPROTECTED if name == own.WORKER else WATCHED)
    seen = observed[own.WORKER]["observation"]
    # RingRift would take a keeper with this interpreter for a training.
    seen["python"].update(executable="/home/trainer/bin/python", in_use="/home/trainer/bin/python")
    seen["rivals"] = [{"kind": "cron", "name": "watchdog", "location": "/etc/cron.d/w", "active": False, "held": True}]
    run_plan = evaluate()
    assert run_plan["touched"] == [own.WORKER] and own.WORKER not in run_plan["refused"] and not run_plan["waves"]
    assert reason in findings(run_plan, "UNPROTECTED")[own.WORKER]
    assert _plan_text.unprotectable_nodes(run_plan) == [f"remains  {own.WORKER}: {reason}"]
    # The report shows the final check, at which the other work is done.
    seen["rivals"] = []
    assert reason in findings(evaluate(final=True), "UNPROTECTED")[own.WORKER]


def test_trainings_under_the_keeper_survive_a_crash_even_if_a_run_would_replace_the_keeper(observed):
    seen = observed[own.WORKER]["observation"]
    seen["protection"] = {**WATCHED, "keeper": True, "watcher": False}
    seen["service"].update(under_keeper=True, keeps_jobs=False)
    text = _page.as_markdown(report_of(judge(observed), diagnose_only=True))
    assert "protected 1 of" in text and "next start kills" not in text


@pytest.mark.parametrize("probe", ["service", "starts", "processes"])
def test_a_failed_probe_leaves_unknown_whether_trainings_survive_a_crash(observed, probe):
    seen = observed[own.WORKER]["observation"]
    seen["protection"] = {**WATCHED, "keeper": True, "watcher": False}
    seen["errors"] = {probe: "no result within 10 s"}
    text = _page.as_markdown(report_of(judge(observed), diagnose_only=True))
    assert "fully protected 0 of" in text and "next start kills" not in text
    assert f"unknown whether trainings survive a crash: {own.WORKER}" in text


def test_the_advice_for_an_edited_unit_restarts_through_the_guard(observed):
    observed[own.VOTER]["observation"]["service"]["ignored_start"] = "/u/override.conf"
    text = _page.as_markdown(report_of(judge(observed), diagnose_only=True))
    assert "ringrift.p2p.restart -l" in text and "systemctl reload" not in text
