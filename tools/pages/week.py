# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print a page with only the week of a simulated cluster's HTML report, for the picture in the README."""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _page
from ansible_collections.ringrift.p2p.tests.simulation.monitored_cluster import (
    DAY,
    HOUR,
    MAC,
    VOTERS,
    WORKERS,
    Incident,
    MonitoredCluster,
)

INCIDENTS = (
    Incident("stale_lock", WORKERS[1], 1.6 * DAY, 11 * HOUR),
    Incident("machine_off", VOTERS[1], 2.9 * DAY, 7 * HOUR),
    Incident("trainings_fail", WORKERS[4], 3.8 * DAY, 6 * HOUR),
    Incident("mac_asleep", MAC, 4.7 * DAY, 5 * HOUR),
    Incident("idle", WORKERS[9], 5.5 * DAY, 12 * HOUR),
)
ONLY_THE_WEEK = "main > :not(#week) { display: none }</style>"

if __name__ == "__main__":
    report = MonitoredCluster(INCIDENTS).play(7 * DAY).report
    print(_page.as_html(report).replace("</style>", ONLY_THE_WEEK, 1))
