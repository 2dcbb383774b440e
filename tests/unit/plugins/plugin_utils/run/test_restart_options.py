# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller passes to the gate from the state of a run, and what it keeps for the soak."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import NodeOutcome
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run._state import FIRST_CHECK
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _restart_node
from ansible_collections.ringrift.p2p.tests.support import acts, partial

WAVE = {"nodes": ["a"], "busy_wait": 0.0, "join_timeout": {"a": 60.0}, "leader_required": True, "foreseen": []}
BACK = {"generation": "old", "expected": "older", "run": "r1", "state": "restarted", "as_before": False}
HOSTS_FILE = {"path": "/hosts.yaml", "content": None, "preferred_leader": "a"}
PROCESS = {"pid": 7, "start_ticks": 70}
SERVICE_FILES = {"/etc/systemd/system/ringrift-p2p.service": "[Service]"}


def options(outcome=None, variables=None, **run):
    plan = partial.judgement({"nodes": {"a": acts.WORK}})
    state = acts.state(plan, {"a": outcome or NodeOutcome()}, hosts={"a": variables or {}}, **run)
    return _restart_node.service_options(state, "a", WAVE)


def test_the_gate_checks_for_a_pause_before_it_stops_anything():
    assert options()["check_pause"] is True


def test_the_gate_learns_which_pause_the_run_has_already_seen():
    pause = {"reason": "new disks", "until": 1.0}
    observed = {"observation": {**partial.observation(), "pause": pause}}
    assert options(variables={FIRST_CHECK: observed})["ended_pause"] == pause
    assert options()["ended_pause"] is None


@pytest.mark.parametrize(("is_new", "guard"), [(True, "first_start"), (False, "auto")])
def test_only_a_new_cluster_replaces_voters_that_have_come_up_since_the_check(is_new, guard):
    plan = partial.judgement({"nodes": {"a": acts.WORK}, "voters": ["a", "b", "c"]})
    state = acts.state({**plan, "is_new_cluster": is_new}, {"a": NodeOutcome()})
    given = _restart_node.service_options(state, "a", {**WAVE, "nodes": ["a", "b"]})
    assert (given["guard"], given["unless_responding"]) == (guard, not is_new)


def test_a_turn_ends_the_maintenance_of_a_removed_setting():
    assert options()["ends_maintenance"] is True


@pytest.mark.parametrize(("check_mode", "lease"), [(False, "l1"), (True, "")])
def test_only_a_real_run_claims_its_lease(check_mode, lease):
    assert options(ansible_check_mode=check_mode)["lease"] == lease


def test_the_job_check_gets_the_service_files_that_the_run_has_written():
    assert options(NodeOutcome(files={"service_files": SERVICE_FILES}))["service_files"] == SERVICE_FILES
    assert options()["service_files"] == {}


@pytest.mark.parametrize(("restored", "expected"), [({"service_files": SERVICE_FILES}, SERVICE_FILES), ({}, {})])
def test_the_job_check_of_a_rollback_gets_the_restored_service_files(restored, expected):
    node = acts.Node({"node_config rolled_back": restored})
    node.restart(back={**BACK, "files_only": False})
    assert node.given[-1]["service_files"] == expected


def test_a_rollback_of_files_alone_passes_on_the_hosts_file_and_reports_no_restart():
    node, hosts_file = acts.Node(), {"path": "/hosts.yaml", "content": None, "preferred_leader": "a"}
    outcome = node.restart(back={**BACK, "files_only": True, "hosts_file": hosts_file})
    assert [given["hosts_file"] for given in node.given] == [hosts_file]
    assert outcome.restart == {"changed": False, "touched": False}


@pytest.mark.parametrize(("joined_after", "running_since"), [(20.0, 980.0), (None, 1000.0)])
def test_the_soak_counts_from_the_start_of_the_new_process(monkeypatch, joined_after, running_since):
    monkeypatch.setattr(_restart_node.time, "time", lambda: 1000.0)
    node = acts.Node({"orchestrator_service started": {"process": PROCESS, "joined_after": joined_after}})
    assert node.restart().process == {**PROCESS, "running_since": running_since}


def test_check_mode_has_no_process_to_soak():
    assert not acts.Node({"orchestrator_service started": {"process": PROCESS}}, check=True).restart().process


def options_of(name, **plan):
    state = acts.state(partial.judgement({"nodes": {name: acts.WORK}, **plan}))
    return _restart_node.service_options(state, name, {**WAVE, "nodes": [name], "join_timeout": {name: 60.0}})


@pytest.mark.parametrize(
    ("name", "change", "fallback"), [("a", "takes_over", HOSTS_FILE), ("b", "steps_down", None), ("c", None, None)]
)
def test_the_gate_learns_the_part_of_each_node_in_a_handover(name, change, fallback):
    given = options_of(name, successor="a", handover={"former": ["b"], "hosts_file": HOSTS_FILE})
    assert (given["leader_change"], given["fallback_hosts_file"]) == (change, fallback)


def test_without_a_handover_the_successor_takes_nothing_over():
    assert options_of("a", successor="a")["leader_change"] is None


@pytest.mark.parametrize(("voters", "queried"), [(["b"], ["b", "c"]), (["a", "b"], ["b", "c", "witness"])])
def test_the_gate_does_not_query_the_witnesses_of_an_only_voter(voters, queried):
    endpoints = {name: [f"{name}:8770"] for name in ("a", "b", "c", "witness")}
    assert list(options_of("a", voters=voters, former_voters=["c"], endpoints=endpoints)["endpoints"]) == queried


@pytest.mark.parametrize(("name", "needed"), [("a", None), ("b", 1)])
def test_a_planned_restart_of_a_voter_needs_a_quorum(name, needed):
    assert options_of(name, planned_voters=["a"], voters_needed=1)["voters_needed"] == needed


def test_the_jobs_that_a_restart_has_killed_are_kept_for_the_report():
    lost = [{"kind": "training", "seconds": 60.0, "harm": "killed"}]
    assert acts.Node({"orchestrator_service started": {"lost_jobs": lost}}).restart().lost_jobs == lost
