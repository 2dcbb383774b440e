# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A leader has either recovered from a crash loop, or keeps crashing."""

from __future__ import annotations

import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.log import PROCESS_START
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _resolution
from ansible_collections.ringrift.p2p.tests.support.working_cluster import MAC, WorkingCluster


@pytest.mark.parametrize(
    ("lifetimes", "uptime", "has_recovered"),
    [
        ([15] * 9, 10, False),
        ([15] * 9, 90, True),
        ([15, 15, 15, 1500], 90, True),
        ([200] * 5, 190, False),
        ([200] * 5, 450, True),
    ],
)
def test_a_process_ends_the_loop_once_it_has_outlived_the_others(lifetimes, uptime, has_recovered):
    cluster = WorkingCluster()
    starts = [cluster.now - uptime - sum(lifetimes[number:]) for number in range(len(lifetimes) + 1)]
    lines = [f"{time.strftime('%F %T', time.localtime(start))} - p2p - INFO - {PROCESS_START}" for start in starts]
    cluster.said[MAC]["uptime_seconds"] = uptime
    cluster.check(local_logs={MAC: LocalLog(cluster.now, {"/p2p.log": lines}, None, True)})
    causes = [finding["cause_name"] for finding in cluster.report["after"]["findings"]]
    assert ("RESTART_LOOP.leader_crashes" not in causes) == has_recovered
    assert _resolution.is_resolved("LEADER_DOWN.crashes", cluster.report, []) == has_recovered
