# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A check reads the leader's queue once, and a diagnosis does not wait for a process that keeps crashing."""

from __future__ import annotations

import copy
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.action import observe
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run._state import NodeResults
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _heartbeat_wait, _probe_plan
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, VOTERS, Cluster, hosts

TEXT, SETTINGS = hosts(MAC).encode(), {**healthy.SETTINGS, "p2p_window": 180}
QUEUE = {"leader_uptime": 5.0, "types": {}}


@pytest.fixture
def cluster():
    cluster = Cluster()
    for name in VOTERS:
        cluster[name]["self_reports"] = {MAC: self_report.summarize({}, {}, None)}
    return cluster


def setup_of(cluster):
    return {**_probe_plan.plan_probes(TEXT, "hosts.yaml", SETTINGS, list(cluster.observed)), "settings": SETTINGS}


def wait_for(cluster, awaited, **options):
    views = {name: item["observation"]["view"] for name, item in cluster.observed.items() if item}
    views[MAC] = cluster.mac
    return _heartbeat_wait.plan_wait(TEXT, "hosts.yaml", setup_of(cluster), cluster.observed, views, awaited, **options)


def test_every_check_is_brief_and_one_node_reads_the_queue(cluster, monkeypatch):
    setup = {**setup_of(cluster), "activity": _activity.empty()}
    state = types.SimpleNamespace(setup=setup, expected_nodes=list, node=lambda _name: NodeResults({}))
    state.request = types.SimpleNamespace(traits=types.SimpleNamespace(installs=True))
    monkeypatch.setattr(observe.RunState, "load", lambda _variables: state)
    action = object.__new__(observe.ActionModule)
    action._templar = types.SimpleNamespace(template=lambda value: value)
    action.validate_argument_spec = lambda _options: (None, {"first": False, "quick": False})
    options = [action.options_for({"inventory_hostname": name}) for name in cluster.observed]
    assert all(option["brief"] for option in options)
    assert sum(option["read_queue"] for option in options) == 1


def test_another_node_reads_the_queue_if_the_first_cannot_be_checked(cluster):
    cluster.observed[VOTERS[0]] = {}
    wait = wait_for(cluster, [])
    assert (wait["asked"], wait["read_queue"]) == (VOTERS[1], True)
    assert MAC in wait["others"]
    later = {**copy.deepcopy(cluster[VOTERS[1]]), "work_queues": {MAC: QUEUE}, "leader_models": {MAC: {}}}
    merged = _probe_plan.with_heartbeat_wait(cluster.observed, {"observation": later})
    assert merged[VOTERS[1]]["observation"]["work_queues"] == {MAC: QUEUE}
    assert merged[VOTERS[1]]["observation"]["leader_models"] == {MAC: {}}


@pytest.mark.parametrize("has_failed", [False, True])
def test_a_queue_that_was_read_or_has_failed_is_not_read_again(cluster, has_failed):
    cluster.observed[VOTERS[0]] = {}
    if has_failed:
        cluster[VOTERS[-1]]["self_reports"][MAC]["queue_error"] = "timed out"
    else:
        cluster[VOTERS[-1]]["work_queues"] = {MAC: QUEUE}
    assert not _heartbeat_wait.queue_readers(setup_of(cluster), cluster.observed)


def test_a_leader_without_a_route_for_its_queue_is_not_asked_again(cluster):
    assert not _heartbeat_wait.queue_readers(setup_of(cluster), cluster.observed)
    cluster[VOTERS[0]]["self_reports"] = {}
    assert _heartbeat_wait.queue_readers(setup_of(cluster), cluster.observed)


@pytest.mark.parametrize(("age", "only_diagnoses", "seconds"), [(4, True, 20), (4, False, 180), (900, True, 180)])
def test_a_diagnosis_waits_briefly_for_a_voter_that_has_just_started(cluster, age, only_diagnoses, seconds):
    voter = cluster[VOTERS[1]]
    for process in voter["processes"]:
        process["started_at"] = voter["time"] - age
    assert wait_for(cluster, [VOTERS[1]], only_diagnoses=only_diagnoses)["patience"] == seconds
