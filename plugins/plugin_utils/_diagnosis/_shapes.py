# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of a diagnosis and of what it needs besides the cluster, its plan and the observations."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import ReachedState, State, View
from ...module_utils._observation.shapes import Observation
from .._findings._findings import Finding
from .._node_files import _shapes as _node_files
from .._observation._status import Status

# {node: what it reports}
Observations = t.Mapping[str, Observation]


class Target(_node_files.Target, total=False):
    """What a node should have."""

    # What the operator asked for and the node does not have yet. It is a reason for a restart.
    asked: list[str]
    # New files can be written while the old process runs: every way to start the next one uses them.
    keeps_files: bool


class Limits(t.TypedDict):
    """The limits of the diagnosis. The settings of a run have the same names, after `p2p_`."""

    # Seconds after a start in which a node is not expected to answer or to be connected.
    join_grace: float
    lag_limit_ms: float
    # Seconds.
    clock_limit: float
    disk_limit_percent: float


class Settings(Limits, total=False):
    """The limits, and what the run knows. Reasons are sentences for people."""

    # The nodes that this run may change. All, if it is missing.
    scope: list[str]
    targets: dict[str, Target]
    # {node: why it was not reached}, and {node: the command that helps}, if there is one.
    unreachable: dict[str, str]
    ways_out: dict[str, str | None]
    # {node: why its answer is not an observation}
    invalid: dict[str, str]
    # {node: since when it could not be reached}, of those for which that is long.
    lost_long: dict[str, str]
    # The views of voters outside the scope.
    views: dict[str, View | None]
    # The result of a second look at who leads, if there was one.
    leaders: ReachedState | None
    disable_rivals: bool
    reset_leader: bool
    token_given: bool
    # {node: why its firewall is not active}
    unfiltered: dict[str, str | None]
    # {node: why it is in maintenance}
    maintenance: dict[str, str]
    # {node without an orchestrator: the path where it should be}
    bare: dict[str, str]
    # HOSTS_FILE_OLDER, if the voters have a newer hosts file.
    older_hosts_file: list[Finding]
    # {node that runs leave alone: the finding that says why}
    left_alone: dict[str, Finding]
    # At the end of a run: {node: why it could not be started}, and {node: the jobs that it was left to}.
    not_started: dict[str, str]
    busy: dict[str, str]
    # Why runs are paused, and why this one does nothing.
    paused: list[str]
    refused: list[str]


class Work(t.TypedDict):
    """The nodes that a run should work on."""

    configure: list[str]
    restart: list[str]
    # Those of `restart` that are down.
    down: list[str]
    # Those that have to restart although nothing about them changes.
    forced: list[str]


class GpuCount(t.TypedDict):
    """The GPUs of a node, or of several."""

    total: int
    ready: t.Annotated[int, "those that can work"]
    without_job: t.Annotated[int, "those of them that have nothing to do"]
    unknown: t.NotRequired[t.Annotated[int, "those that could not be checked"]]


class _NodeDiagnosis(t.TypedDict):
    connected: bool
    status: Status
    # The codes.
    findings: list[str]


class NodeDiagnosis(_NodeDiagnosis, total=False):
    # A restart ends no training.
    keeps_jobs: bool
    # It recovers from a crash and a hang by itself. Missing if that is unknown.
    protected: bool
    gpus: GpuCount
    acts_as_leader: bool
    # The probes that gave no result. The key is missing if the node was not checked at all.
    failed_probes: list[str]


class Diagnosis(t.TypedDict):
    findings: list[Finding]
    state: State
    quorum_status: Status
    work: Work
    # Why the run has not reached its aim.
    problems: list[str]
    # There are neither problems nor findings of severity high or critical.
    healthy: bool
    nodes: dict[str, NodeDiagnosis]
