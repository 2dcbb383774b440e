# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes whose work does not suit their hardware or their entry in the hosts file. Pure."""

from __future__ import annotations

from ....module_utils._cluster.work_queue import ABANDONED_SECONDS
from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._base._host import Host
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._observation._facts import Observations
from .. import _mac_commands
from ..node import _gpus
from . import _legacy_make
from ._queue import LeadersQueue

# Fewer jobs may be other programs with `selfplay` in their command line, such as an export.
MIN_SELFPLAY_JOBS = 3
UNSEEN_GPU = "The orchestrator has not found the node's GPU, so it gets no work for it"
DISABLED_SELFPLAY = "Self-play takes up a node that is reserved for other work"
DISABLED_TRAINING = "The leader gives trainings to a node that is reserved for other work"


def unseen_gpu(name: str, observation: Observation, host: Host) -> Finding | None:
    """Return a minor finding if a worker tells the leader that it has no GPU, although one is ready."""
    report, gpus = observation["self_reports"].get(name), _gpus.count(observation, host)
    if not (report and report["found_no_gpu"] and gpus and gpus["ready"]):
        return None
    return _legacy_make.make(
        "NO_WORK",
        name,
        ["it reports to the leader that it has no GPU, although one is ready"],
        severity="medium",
        summary=UNSEEN_GPU,
        remedy="Restart its orchestrator. It only runs `nvidia-smi` for this when it starts, and gives up after 5 s.",
        first=_catalogue.RESTART_NODE,
    )


def disabled_selfplay(name: str, host: Host | None, jobs: int, command: str | None) -> Finding | None:
    """Return a minor finding if a node runs these self-play jobs, although its entry forbids that."""
    if not host or host["selfplay_enabled"] is not False or jobs < MIN_SELFPLAY_JOBS:
        return None
    return _legacy_make.make(
        "NO_WORK",
        name,
        [f"it runs {jobs} self-play jobs, although its entry has `selfplay_enabled: false`"],
        severity="medium",
        summary=DISABLED_SELFPLAY,
        remedy="Check that its own hosts file has that setting, and restart its orchestrator. If the jobs return, "
        "read in its log what starts them.",
        first=command,
    )


def disabled_training(name: str, cluster: Cluster, queue: LeadersQueue, nodes: Observations) -> Finding | None:
    """Return a minor finding if the running leader has given the node a training, although its entry forbids that."""
    leader, items = queue
    age = items["types"]["training"]["running_on"].get(name) if "training" in items["types"] else None
    is_from_this_process = age is not None and age < min(items["leader_uptime"] or 0.0, ABANDONED_SECONDS)
    if not is_from_this_process or cluster["hosts"][name]["training_enabled"] is not False:
        return None
    evidence = [
        f"{leader} gave it a training {_text.format_duration(age or 0.0)} ago, "
        "although its entry has `training_enabled: false`",
        "the leader only reads that setting when it starts",
    ]
    remedy, command = leader_restart(leader, cluster, nodes)
    return _legacy_make.make(
        "NO_WORK", name, evidence, severity="medium", summary=DISABLED_TRAINING, remedy=remedy, first=command
    )


def leader_restart(leader: str, cluster: Cluster, nodes: Observations) -> tuple[str, str]:
    """Return the remedy and the command that make the leader's queue use a changed hosts file."""
    remedy = f"Restart the orchestrator on {leader}, once its own hosts file has the change."
    if leader in nodes:
        return remedy, _findings.with_node_names(_catalogue.RESTART_NODE, [leader])
    if _mac_commands.is_mac(leader, cluster):
        return f"{remedy} Run this there:", _mac_commands.RESTART
    return remedy, _catalogue.DIAGNOSE
