# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the parts of RingRift's orchestrator that restart other nodes over SSH. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import Observation
from ...module_utils._starts.environment_files import is_true
from .._base import _providers, _text
from .._findings import _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation._facts import Observations, coordinator_settings, is_upstream


class Healer(t.NamedTuple):
    """A loop that can be switched off with an environment variable. It is on by default."""

    name: str
    switch: str
    # Otherwise it runs on whichever node leads, so every node needs the switch.
    only_on_coordinators: bool


HEALERS = (
    Healer("remote recovery loop", "RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED", only_on_coordinators=False),
    Healer("cluster healing loop", "RINGRIFT_CLUSTER_HEALING_ENABLED", only_on_coordinators=True),
)
AUTO_DEPLOYER = (
    "auto-deployer: runs on the leader and has no off switch; every five minutes it kills whatever holds the port of a "
    "node that it finds down, and starts an orchestrator outside systemd"
)


def find(observations: Observations, cluster: Cluster) -> list[Finding]:
    """Return one finding that lists each active healer with its off switch."""
    running = {
        name: observation
        for name, observation in observations.items()
        if is_upstream(observation) and observation["running"]["pid"]
    }
    if not running:
        return []
    evidence = []
    for healer in HEALERS:
        nodes = [
            name
            for name, observation in sorted(running.items())
            if _is_active(healer, observation, cluster["hosts"][name]["role"])
        ]
        if nodes:
            evidence.append(
                f"{healer.name}: enabled on {_text.join_names(nodes, 12)}; {healer.switch}=0 switches it off"
            )
    leader = cluster["preferred_leader"]
    if leader and not _providers.is_managed(cluster["hosts"].get(leader)):
        switches = " and ".join(f"{healer.switch}=0" for healer in HEALERS)
        evidence.append(f"the settings of the leader {leader} cannot be checked; set {switches} there by hand")
    # If only the auto-deployer remains, there is nothing left to do.
    return [_findings.make("REMOTE_HEALER", None, [*evidence, AUTO_DEPLOYER], severity=None if evidence else "info")]


def _is_active(healer: Healer, observation: Observation, role: str | None) -> bool:
    if healer.only_on_coordinators and not (coordinator_settings(observation) or role == "coordinator"):
        return False
    return is_true(observation["running"]["environment"].get(healer.switch, "1"))
