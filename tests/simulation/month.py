# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A month of a cluster with 15 nodes and a Mac: ordinary stalls and late heartbeats, and five real outages."""

from __future__ import annotations

import random

from ansible_collections.ringrift.p2p.tests.simulation.monitored_cluster import (
    DAY,
    HOUR,
    INTERVAL,
    MAC,
    VOTERS,
    WORKERS,
    Incident,
)

STALLS_PER_DAY, UNHEARD_SHARE = 3, 0.03
OUTAGES = (
    Incident("stale_lock", WORKERS[1], 1.6 * DAY, 11 * HOUR),
    Incident("trainings_fail", WORKERS[4], 4.3 * DAY, 6 * HOUR),
    Incident("mac_dead", MAC, 12.7 * DAY, 3 * HOUR),
    Incident("machine_off", VOTERS[1], 18.2 * DAY, 7 * HOUR),
    Incident("idle", WORKERS[9], 25.5 * DAY, 12 * HOUR),
)
SLOW_FAULTS = (Incident("disk", VOTERS[1], 6.5 * DAY, 2 * DAY), Incident("mac_memory", MAC, 7.2 * DAY, 20 * HOUR))


def noise(days, seed=1):
    """Return the Mac's stalls, of 20 s to 5 min at random times, and the checks at which a worker is not heard."""
    chance, incidents = random.Random(seed), []
    for day in range(days):
        for _stall in range(STALLS_PER_DAY):
            incidents.append(Incident("stall", MAC, (day + chance.random()) * DAY, chance.uniform(20, 300)))
    for check in range(1, int(days * DAY / INTERVAL) + 1):
        unheard = [name for name in WORKERS if chance.random() < UNHEARD_SHARE]
        incidents += [Incident("unheard", name, check * INTERVAL, 60) for name in unheard]
    return incidents
