# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import functools
import json
import re
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.modules import cluster_health
from ansible_collections.ringrift.p2p.tests.support.ports import LIMIT

pytestmark = pytest.mark.slow

QUICK = {"interval": 0.2, "window": 3, "request_timeout": 10}


@pytest.fixture
def health(run_module):
    return functools.partial(run_module, cluster_health, voters=["a", "b", "c"], **QUICK)


@pytest.fixture
def ask(health):
    """Asks once `seen` holds for the answer at the latest: a busy machine takes longer to hear of everybody."""

    def call(seen, **arguments):
        for seconds in (1.5, 10, 60):
            answer = health(timeout=seconds, **arguments)
            if seen(answer):
                break
        return answer

    return call


def test_a_whole_cluster_is_healthy_once_heartbeats_have_moved(cluster, health):
    three = cluster()
    answer = health(endpoints=three.endpoints, stable_for=0.5, timeout=LIMIT)
    assert answer["reached"] and answer["healthy"] and answer["reason"] is None
    assert (answer["connected"], answer["expected"], answer["missing"]) == (3, 3, [])
    assert (answer["leader"], answer["leader_agreed"], answer["leaders_seen"]) == ("a", True, ["a"])
    assert answer["quorum"] == {"voters": 3, "alive": 3, "alive_ids": ["a", "b", "c"], "majority": 2, "ok": True}
    assert answer["samples"] >= 3 and answer["stable_for"] >= 0.5
    assert not answer["changed"]


def test_a_node_that_is_gone_is_named(cluster, ask):
    three = cluster()
    three.stop("c")
    answer = ask(lambda answer: answer["missing"] == ["c"], endpoints=three.endpoints, stable_for=0)
    assert not answer["reached"] and not answer["healthy"] and answer["missing"] == ["c"]
    assert "missing: c" in answer["reason"]
    assert answer["quorum"]["alive_ids"] == ["a", "b"] and answer["quorum"]["ok"]


def test_fewer_nodes_are_enough_where_that_is_asked(cluster, health):
    three = cluster()
    three.stop("c")
    answer = health(endpoints=three.endpoints, min_connected=2, stable_for=0.3, timeout=LIMIT)
    assert answer["healthy"] and answer["connected"] == 2


def test_a_node_counted_as_down_costs_its_vote(cluster, health):
    three = cluster()
    three.stop("c")
    answer = health(endpoints=three.endpoints, without=["b"], stable_for=0, timeout=1.5)
    assert not answer["quorum"]["ok"] and answer["quorum"]["alive"] <= 1


def test_a_new_leader_starts_the_count_again(cluster, run_module, monkeypatch):
    three = cluster()
    sample, changed = api.sample_round, []

    def sample_round(*arguments):
        """Has another one lead as soon as all of them have told of the first one for a second."""
        sampled = sample(*arguments)
        if not changed and time.monotonic() - began > 1:
            three.set("leader", "b")
            changed.append(time.monotonic())
        return sampled

    monkeypatch.setattr(api, "sample_round", sample_round)
    began = time.monotonic()
    answer = run_module(
        cluster_health, endpoints=three.endpoints, voters=["a", "b", "c"], stable_for=1.5, timeout=LIMIT, **QUICK
    )
    assert answer["reached"] and answer["leader"] == "b" and answer["leaders_seen"] == ["a", "b"]
    assert time.monotonic() - changed[0] >= 1.5


def test_the_time_is_up_before_it_was_stable_long_enough(cluster, ask):
    three = cluster()
    answer = ask(lambda answer: answer["healthy"], endpoints=three.endpoints, stable_for=3600)
    assert not answer["reached"] and answer["healthy"] and "3600 s are required" in answer["reason"]
    assert answer["connected"] == 3


def test_all_faults_of_the_parameters_come_at_once(run_module):
    answer = run_module(
        cluster_health, endpoints={"a": "127.0.0.1:1", "b": ["127.0.0.1:port"]}, voters=["a"], stable_for=-1, interval=0
    )
    assert answer["failed"]
    for part in (
        "endpoints.a must be a list",
        "endpoints.b[0]",
        "interval must be above 0",
        "stable_for must not be negative",
    ):
        assert part in answer["msg"]


PLAYBOOK = """
- hosts: localhost
  gather_facts: false
  vars:
    ansible_python_interpreter: {python}
  tasks:
    - ringrift.p2p.cluster_health:
        endpoints: {endpoints}
        voters: [a, b, c]
        interval: 0.3
        stable_for: 3
        timeout: 600
      register: health
    - ansible.builtin.copy:
        content: "{{{{ health | to_json }}}}"
        dest: {answer}
"""


def test_the_action_joins_several_calls_and_shows_how_far_it_is(cluster, play, tmp_path):
    three = cluster("abc", start=False)
    three.start("a", "b")
    answer = tmp_path / "answer.json"
    done = play(PLAYBOOK.format(python=sys.executable, endpoints=json.dumps(three.endpoints), answer=answer))
    lines = []
    with done:
        for line in done.stdout:
            lines.append(line.rstrip())
            if "missing: c" in line and "c" not in three.processes:
                three.start("c")
    assert done.returncode == 0, "\n".join(lines)
    progress = [line for line in lines if "[localhost] connected" in line]
    assert any("connected 2/3, quorum 2/3, leader a, stable for 0 of 3 s, missing: c" in line for line in progress)
    assert re.search(r"connected 3/3, quorum 3/3, leader a, stable for \d+ of 3 s", progress[-1])
    health = json.loads(answer.read_text())
    assert health["reached"] and health["stable_for"] >= 3 and health["connected"] == 3 and "rounds" not in health
