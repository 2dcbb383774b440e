# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types that the stages of a run pass to each other; see also `_records._run_types`. Times are epoch seconds."""

import typing as t

from .._base._task_results import TaskResult
from .._records._run_types import MacObstacle, MacPlan
from .._records._types import Remaining, SetupStep


class HeartbeatWait(t.TypedDict):
    """How to wait for nodes from which no heartbeat was received during the first check."""

    # The querying node, the addresses of the nodes that it queries, the awaited nodes, and the timeout in seconds.
    asked: str
    others: dict[str, list[str]]
    expected: list[str]
    patience: float
    # The querying node also reads the leader's work queue, because the first check has not.
    read_queue: bool


class LeaderCheckOptions(t.TypedDict):
    """How to query the cluster again for its leader."""

    # The node that queries the others.
    asked: str
    endpoints: dict[str, list[str]]
    seconds: float
    stable_for: float
    timeout: float


class WaveHistory(t.TypedDict):
    """The restart waves so far, and the state of the cluster after the last one."""

    # The nodes of the last wave, the nodes of every wave, and when each wave began.
    nodes: list[str]
    rolled: list[list[str]]
    times: list[float]
    # The nodes that have had their turn.
    past: list[str]
    # Why no further wave may follow.
    stopped: str
    leader: str | None
    leader_agreed: bool
    # The voters that are alive now.
    alive: list[str]
    # When the run began to wait for jobs.
    busy_since: float | None
    # When the cordons were last started or renewed.
    cordoned_at: float | None


class Wave(WaveHistory):
    """Nodes that restart together, and the conditions for their restart."""

    lease_due: bool
    # The nodes whose cordons have to be renewed now.
    cordon_due: list[str]
    leader_required: bool
    # For how many more seconds the run may wait for jobs.
    busy_wait: float
    # In check mode, the voters that would be alive.
    foreseen: list[str]
    # How many seconds each node has to join the cluster.
    join_timeout: dict[str, float]


class Confirmation(t.TypedDict):
    """One check that the restarted nodes still run the processes that the run has started."""

    nodes: list[str]
    # The seconds before the check, and whether another one follows before the next wave.
    wait: float
    repeat: bool


class FollowUpChecks(t.TypedDict, total=False):
    """What is still unknown after a check of the nodes, and how to resolve it."""

    open: bool
    # The voters outside the limit that have to be queried over SSH.
    voters: list[str]
    # The voters outside the limit whose hosts files are compared with the run's file.
    hosts_files: list[str]
    # In an update, the managed nodes outside the limit.
    others: list[str]
    # It is empty if the run does not wait for heartbeats.
    watch: HeartbeatWait


class HeldLeases(t.TypedDict, total=False):
    """The decision about the leases of a run."""

    held: bool
    run_id: str
    since: float
    other_run: str


class SetupResult(TaskResult, total=False):
    """The result of `controller_setup`."""

    notes: list[str]
    setup_step: SetupStep | None


class MacTurn(t.TypedDict, total=False):
    """The Mac that restarts after the nodes. This is empty if none does."""

    name: str
    plan: MacPlan
    reads_hosts_file: bool


class MacResult(TaskResult, total=False):
    """The result of `restart_mac`. It has an obstacle if that has only shown just before the stop."""

    obstacle: MacObstacle
    # The restart has failed, and no orchestrator responds on the Mac.
    is_down: bool


class NodeWait(t.TypedDict, total=False):
    """The state of the wait for one node, which each probe passes to the next. Times are epoch seconds."""

    finished: bool
    # What the node was last seen to wait for.
    status: str
    free_at: float | None
    retry_at: float
    cordoned_at: float
    # How many runs had continued the task when this node's last one ended, and why each of their nodes remains.
    later_runs: int
    later_results: dict[str, Remaining | None]
    # A run has failed, or another one has changed the cluster.
    is_stopped: bool
    # Why a run could not be made, or has ended without a report.
    error: str
