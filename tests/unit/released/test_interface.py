# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a release offered to playbooks and shells is still there and means the same."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.tests.fixtures.released import interface as released
from ansible_collections.ringrift.p2p.tests.fixtures.released import observation_keys, records
from ansible_collections.ringrift.p2p.tests.fixtures.released.releases import RECORDED

ROOT = Path(__file__).parents[3]

# Lines that later releases changed on purpose, and why nothing that worked before stops working.
CHANGED = {
    "module node_info returns observation.coordinator_environment.RINGRIFT_IS_COORDINATOR": "a variable, never a key",
    "role orchestrator: orchestrator_restart_seconds = 10": "not given, it is as the unit has it, and 10 by default",
    "role orchestrator: orchestrator_sandbox = true": "not given, the embedded orchestrator still has one",
    "module orchestrator_service: stop_timeout = 60": "a slow orchestrator has longer before it is killed",
    "role orchestrator: orchestrator_cluster_token (str)": "text that a vault holds is taken as well",
    "role orchestrator: orchestrator_election_password (str)": "text that a vault holds is taken as well",
    'role orchestrator: orchestrator_shared_paths = ["data", "logs", ".env.local", "config/distributed_hosts.yaml"]': (
        "releases share more of a node's state"
    ),
    "role orchestrator: orchestrator_hang_seconds (int)": "the collection converts it, so that Ansible rejects nothing",
    "role p2p: p2p_disk_limit_percent = 5": "a value up to 50 still is the least free share",
    'role p2p: p2p_busy = "wait"': "all playbooks have one default, and the upgrade notes have the step",
    "role p2p: p2p_busy_wait = 600": "the same",
    "role p2p: p2p_mask_addresses = false": "a bundle is for other people, and the upgrade notes have the step",
    "role p2p: p2p_seeds_minimum = 2": "two seeds are still enough for a node to be configured",
}


@pytest.mark.parametrize("release", RECORDED)
def test_a_released_interface_is_kept(release):
    promised = records.added_by("interface", release)
    if release != RECORDED[0]:
        # There, run_report was for users, too.
        promised = released.without_steps(promised, ROOT)
    # The documentation of node_info refers to the types for the keys within its parts.
    keys = {re.sub(r"\[]|\.\*", "", path) for path in observation_keys.observation_keys()}
    offered = released.interface(ROOT) | {f"module node_info returns {path}" for path in keys}
    broken = sorted(promised - offered - set(CHANGED))
    assert not broken, "\n".join(["These lines of the released interface no longer hold:", *broken])
