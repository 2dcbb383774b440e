# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A planned restart keeps more than half of the voters up. A restart that can't wait only needs two."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._records._run_types import voters_needed
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _waves
from ansible_collections.ringrift.p2p.tests.support import acts, broken_nodes, failover_cluster, untouched_cluster
from ansible_collections.ringrift.p2p.tests.support.uncertain_cluster import (
    LEADER,
    VOTERS,
    down,
    healthy,
    judge,
    unseen,
    without_ssh,
)

RESTART = {"task": "restart"}
UP, AWAY = VOTERS[:3], VOTERS[3:]


def cluster_of(count):
    text = f"preferred_leader: {LEADER}\n{healthy.hosts_file(7, voters=count)}"
    observed = untouched_cluster.untouched(text)
    for item in observed.values():
        item["observation"]["view"]["voter_node_ids"] = VOTERS[:count]
        item["observation"]["hosts_file"]["preferred_leader"] = LEADER
    return observed, text


def restarted(judgement):
    return [name for wave in judgement["waves"] for name in wave]


@pytest.mark.parametrize(
    ("count", "lost", "skipped"), [(5, 1, 0), (5, 2, 3), (4, 1, 3), (3, 1, 2), (2, 0, 0), (1, 0, 0)]
)
def test_a_planned_restart_leaves_a_quorum(count, lost, skipped):
    observed, text = cluster_of(count)
    gone = VOTERS[count - lost : count]
    judgement = judge(without_ssh(unseen(observed, *gone), *gone), text, settings=RESTART)
    assert sorted(judgement["refused"]) == sorted(VOTERS[:skipped])


@pytest.mark.parametrize(("count", "needed"), [(1, 2), (2, 2), (3, None), (5, None)])
def test_the_gate_gets_the_same_rule(count, needed):
    assert voters_needed(judge(*cluster_of(count), settings=RESTART), LEADER) == needed


def test_a_hung_voter_restarts_while_two_others_are_up():
    observed, text = cluster_of(5)
    observed = without_ssh(broken_nodes.hanging(unseen(observed, *AWAY), UP[1]), *AWAY)
    judgement = judge(observed, text)
    assert (restarted(judgement), voters_needed(judgement, UP[1])) == ([UP[1]], 2)


def test_voters_that_the_run_starts_make_up_the_quorum():
    observed, text = cluster_of(5)
    order = restarted(judge(down(observed, *AWAY), text, settings=RESTART))
    assert sorted(order[:2]) == sorted(AWAY)
    assert set(UP) <= set(order)


def test_the_new_leader_after_a_dead_one_only_needs_one_other_voter():
    cluster = failover_cluster.Cluster().mac_died()
    cluster.observed = without_ssh(unseen(cluster.observed, *AWAY), *AWAY)
    judgement = cluster.judge(leader=UP[1])
    assert (judgement["successor"], voters_needed(judgement, UP[1])) == (UP[1], 1)


@pytest.mark.parametrize("count", [3, 5])
def test_a_preview_counts_a_voter_that_only_ssh_does_not_reach(count):
    observed, text = cluster_of(count)
    judgement = judge(without_ssh(observed, *VOTERS[count // 2 + 1 : count]), text, settings=RESTART)
    wave = _waves.next_wave(acts.state({**judgement, "waves": [[UP[1]]]}), 0.0, check_mode=True)
    assert (wave["stopped"], wave["foreseen"]) == ("", sorted(VOTERS[:count]))
