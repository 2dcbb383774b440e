# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of a diagnosis and of what it needs besides the cluster, its plan and the observations."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import ReachedState, State, StateSummary
from .._base._changes import Failure
from .._findings._findings import Finding
from .._node_files import _firewall
from .._node_files import _shapes as _node_files
from .._observation._facts import Views
from .._observation._status import Status


class Target(_node_files.Target):
    """What a node should have."""

    # What the operator asked for and the node does not have yet. It is a reason for a restart.
    asked: list[str]
    # New files can be written while the old process runs: every way to start the next one uses them.
    keeps_files: bool


class Context(t.NamedTuple):
    """What the run knows besides the observations. Reasons are sentences for people."""

    # The nodes that this run may change. None: all.
    scope: t.Collection[str] | None = None
    targets: t.Mapping[str, Target] = {}
    unreachable: t.Mapping[str, Failure] = {}
    # {node: why its answer is not an observation}
    invalid: t.Mapping[str, str] = {}
    # {node: since when it could not be reached}, of those for which that is long.
    lost_long: t.Mapping[str, str] = {}
    # The views of voters outside the scope.
    views: Views = {}
    # The result of a second look at who leads, if there was one.
    leaders: ReachedState | None = None
    disable_rivals: bool = False
    reset_leader: bool = False
    token_given: bool = False
    # {node: why its firewall is not active}
    unfiltered: t.Mapping[str, _firewall.Missing | None] = {}
    # {node: why it is in maintenance}
    maintenance: t.Mapping[str, str] = {}
    # {node without an orchestrator: the path where it should be}
    bare: t.Mapping[str, str] = {}
    # HOSTS_FILE_OLDER, if the voters have a newer hosts file.
    older_hosts_file: t.Sequence[Finding] = ()
    # {node that runs leave alone: the finding that says why}
    left_alone: t.Mapping[str, Finding] = {}
    # At the end of a run: {node: why it could not be started}, and {node: the jobs that it was left to}.
    not_started: t.Mapping[str, str] = {}
    busy: t.Mapping[str, str] = {}
    # Why runs are paused, and why this one does nothing.
    paused: t.Sequence[str] = ()
    refused: t.Sequence[str] = ()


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


class _Unevaluated(t.TypedDict, total=False):
    # False if an error kept the run from looking for findings. Otherwise the key is missing.
    evaluated: bool


class _Conclusions(_Unevaluated):
    findings: list[Finding]
    quorum_status: Status
    work: Work
    # Why the run has not reached its aim.
    problems: list[str]
    # There are neither problems nor findings of severity high or critical.
    healthy: bool
    nodes: dict[str, NodeDiagnosis]


class Diagnosis(_Conclusions):
    state: State


class DiagnosisSummary(_Conclusions):
    """A diagnosis without the state of single nodes, which is large. The stages after the evaluation get this."""

    state: StateSummary


def no_work() -> Work:
    """Return the work of a run that changes no node."""
    return {"configure": [], "restart": [], "down": [], "forced": []}


def summarize(diagnosis: Diagnosis) -> DiagnosisSummary:
    """Return the diagnosis without the state of single nodes."""
    state = {key: value for key, value in diagnosis["state"].items() if key != "nodes"}
    return t.cast(DiagnosisSummary, {**diagnosis, "state": state})
