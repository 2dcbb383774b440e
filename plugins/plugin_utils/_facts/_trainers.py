# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize machines that have or had a declared training, and a hosts file that has no other ones. Pure."""

from ...module_utils._observation.schema import Observation
from .._base import _providers
from .._base._settings import Settings
from .._hosts_file._types import Cluster
from . import _facts, _services


def has_or_had_training(name: str, observation: Observation, settings: Settings) -> bool:
    """Return whether a machine is meant for a training, has one, or still has the environment of one."""
    is_declared = any(entry["node"] == name for entry in (settings["p2p_trainings"] or {}).values())
    return is_declared or _services.declared(observation) is not None or observation["disk"]["has_training_environment"]


def has_cluster(cluster: Cluster, observations: _facts.Observations, settings: Settings) -> bool:
    """Return whether any machine is to get an orchestrator. One that was not checked does not show that."""
    members = {name: host for name, host in cluster["hosts"].items() if host["belongs"]}
    if cluster["preferred_leader"] or cluster["voters"] or not all(map(_providers.is_managed, members.values())):
        return True
    checked = {name: observation for name, observation in observations.items() if name in members}
    if not checked:
        return settings["p2p_trainings"] is None
    return any(
        _facts.has_started(observation) or not has_or_had_training(name, observation, settings)
        for name, observation in checked.items()
    )
