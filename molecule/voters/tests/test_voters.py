# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Voters go and others take their place: the operator edits `p2p_voters` and runs stabilize.yml. One story, in order.

An observer outside watches all machines. By the list before a change and by the one after it there was a majority all
the time, and no orchestrator was restarted.
"""

from __future__ import annotations

import os
import re
import sys

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))
pytest_plugins = ["voter_changes"]

from voter_changes import NODES

import inventory


def test_a_voter_that_is_gone_for_ever_is_replaced(cluster):
    gone = "nebius-backbone-1"
    cluster.lose(gone)
    _code, output = cluster.run("diagnose")
    proposed = re.search(r"[Pp]ut (\S+) in its place", re.sub(r"\s+", " ", output))
    assert proposed, output[-6000:]
    member = proposed.group(1)
    assert member in NODES and member not in cluster.voters
    cluster.change([member if name == gone else name for name in cluster.voters], [gone])


def test_with_a_limit_that_would_leave_two_lists_in_force_nothing_is_written(cluster):
    inventory.edit_voters(cluster.voters[:3])
    code, output = cluster.run("stabilize", "-l", cluster.voters[0])
    inventory.edit_voters(cluster.voters)
    assert code != 0 and "both lists would stay active" in re.sub(r"\s+", " ", output)


def test_five_become_three_and_five_again_with_another_leader(cluster):
    five, leader = cluster.voters, cluster.watch.leading()
    # The leader is among those who go.
    cluster.change([name for name in five if name != leader][:3])
    spare = next(name for name in cluster.orchestrators() if name not in five)
    cluster.change([*(name for name in five if name != leader), spare])


def test_three_of_five_that_go_at_once_leave_two_around_which_there_is_a_new_list(cluster):
    cluster.recover()
