# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check a change of leader (`p2p_leader`) before anything is changed. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import Observation
from .._base import _providers
from .._diagnosis import _unmanaged_leader
from .._hosts_file._types import Cluster
from .._observation import _facts, _presence
from .._observation._presence import Presence


def refusal_reasons(
    leader: str, cluster: Cluster, observations: t.Mapping[str, Observation], untouchable: t.Mapping[str, str]
) -> list[str]:
    """Return why `leader` cannot become the leader. A change must not leave the cluster with none, or with two.

    `cluster` is the hosts file before the change. `untouchable` has the reason for each managed node that the run
    cannot change, such as "hetzner-cpu1 is in maintenance".
    """
    if observations and not _facts.runs_upstream(observations, {}):
        reasons = ["the embedded orchestrator elects its own leader. Run again without p2p_leader."]
    else:
        reasons = _new_leader_problems(leader, cluster, observations, untouchable)
        reasons += _former_leader_problems(leader, cluster, observations, untouchable)
    return [f"{leader} cannot become the leader: {reason}" for reason in reasons]


def _new_leader_problems(
    leader: str, cluster: Cluster, observations: t.Mapping[str, Observation], untouchable: t.Mapping[str, str]
) -> list[str]:
    if _providers.is_managed(cluster["hosts"].get(leader)):
        if leader in untouchable:
            return [f"{untouchable[leader]}. Change that, or choose another node."]
        if not _facts.is_upstream(observations[leader]):
            return ["RingRift's orchestrator is not installed there. Choose another node."]
        return []
    host = cluster["hosts"].get(leader)
    if host and host["provider"] not in _providers.UNMANAGED:
        return [f"it is not a member of the cluster ({host['excluded_reason']}). Choose another node."]
    presence = _presence.presence_of(leader, _presence.responding_views(observations))
    if presence in _presence.MAY_LEAD:
        return []
    if presence is Presence.SILENT and leader not in cluster["hosts"]:
        return [f"it is not in {cluster['source']}, and no node receives its heartbeats. Check the name."]
    if presence is Presence.SILENT:
        return ["it does not respond, and no node receives its heartbeats. Start its orchestrator, then run again."]
    advice = "Set it as `preferred_leader` in its own hosts file and restart it, then run again."
    if _unmanaged_leader.is_mac(leader, cluster):
        commands = _unmanaged_leader.commands_on_mac(leader, leader, cluster, observations)
        advice = f"Run this on it, then run again: {commands}"
    return [f"it runs as a follower, and runs cannot configure it. {advice}"]


def _former_leader_problems(
    leader: str, cluster: Cluster, observations: t.Mapping[str, Observation], untouchable: t.Mapping[str, str]
) -> list[str]:
    former = cluster["preferred_leader"]
    if not former or former == leader:
        return []
    if _presence.presence_of(former, _presence.responding_views(observations)) not in _presence.MAY_LEAD:
        return []
    if _providers.is_managed(cluster["hosts"].get(former)):
        return [f"{former} still leads, and {untouchable[former]}."] if former in untouchable else []
    command = f": {_unmanaged_leader.STOP_ON_MAC}" if _unmanaged_leader.is_mac(former, cluster) else "."
    return [f"{former} still leads, and runs cannot change it. Stop its orchestrator there, then run again{command}"]
