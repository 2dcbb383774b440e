# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether there is a cluster, from a run's first check and the controller's own orchestrator."""

import contextlib
import os

from ....module_utils._observation.schema import ProbeName
from ..._base import _providers
from ..._base._host import Host
from ..._facts import _cluster_mode, _facts
from ..._hosts_file._types import Cluster
from .._state import RunState
from ..mac import _local_agents, _local_mac
from ..request import _inputs

# These probes show whether a machine has started an orchestrator.
_PROBES: tuple[ProbeName, ...] = ("processes", "service", "written")


def answer(state: RunState, cluster: Cluster) -> bool | None:
    """Return whether there is a cluster, or None if the run has to assume one."""
    if _cluster_mode.is_stated(cluster) or state.request.leader:
        return True
    setup, last_answer = state.setup, state.setup["activity"]["has_cluster"]
    observations = _inputs.observations({**state.others(), **state.checks()})
    known = {name for name, observation in observations.items() if observation["errors"].keys().isdisjoint(_PROBES)}
    macs = [name for name in setup["expected"] if not _providers.is_managed(cluster["hosts"][name])]
    if last_answer:
        known.update(name for name in macs if _is_controller(cluster["hosts"][name]))
    evidence = _cluster_mode.Evidence(
        has_orchestrator=any(map(_facts.has_started, observations.values())) or _has_started(macs, observations),
        has_reached_any=bool(observations),
        has_missed_any=not known.issuperset(setup["expected"]),
    )
    has_training = bool(setup["settings"]["p2p_trainings"] or setup["settings"].get("training_errors"))
    return _cluster_mode.decide(evidence, last_answer, has_training)


def _has_started(macs: list[str], observations: _facts.Observations) -> bool:
    """Return whether one of these Macs has an orchestrator's agent here, or has responded to a machine."""
    agents = _local_agents.read(os.path.expanduser("~"))[0] if macs else []
    views = (observation["others"].get(name) for observation in observations.values() for name in macs)
    return any(agent.node in macs for agent in agents) or any(view and view["answers"] for view in views)


def _is_controller(host: Host) -> bool:
    with contextlib.suppress(_local_mac.Elsewhere):
        _local_mac.require_own_address(host)
        return True
    return False
