# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of the results that tasks register.

Every key is optional, because a task that is skipped, fails or loses its connection returns only some of them.
"""

import typing as t

from ...module_utils._cluster.lease import LeaseAction
from ...module_utils._cluster.pause import Pause
from ...module_utils._cluster.view import NodeState
from ...module_utils._generation.store import ChangedFile, OptionalResultKeys
from ...module_utils._node.changes import KindOfChange
from ...module_utils._observation.schema import Observation
from ...module_utils._release.environment_update import NextEnvironment
from ...module_utils._release.new_programs import FailureCause
from ...module_utils._service.busy import HarmedWork
from ...module_utils._service.operation import RestartStep, ServiceResult
from ...module_utils._training.records import State

# The controller adds two steps after a restart: its process has not stayed up, or could not be checked.
FailedStep = t.Literal[RestartStep, "exit", "confirmation"]


class TaskResult(t.TypedDict, total=False):
    """The keys that any task may return."""

    changed: bool
    failed: bool
    skipped: bool
    unreachable: bool
    msg: str
    diff: object
    # One sentence for each change, and where the changes were made if that is not the task's host.
    done: list[str]
    done_kinds: list[KindOfChange]
    done_on: str
    # Ansible returns these if a module crashes.
    rc: int | None
    module_stdout: str
    module_stderr: str
    # Set if the node could not run the module: the last error that it printed, which may be empty.
    launch_error: str
    # The results of a loop, and the item to which one of them belongs.
    results: t.Sequence[TaskResult]
    item: str


class InstallResult(TaskResult, total=False):
    """The result of `orchestrator_install`, with the folder that the run has chosen."""

    cause: FailureCause
    folder: str


class TrainingResult(TaskResult, total=False):
    """The result of the module `training`, or of a step of the role `trainer`."""

    service: object
    keeps_folder: bool
    # Why an installation has failed.
    cause: FailureCause
    # The state with which the runner begins on a new machine.
    state: State
    # The step has done all that the following ones need.
    is_complete: bool


class CheckoutResult(TaskResult, total=False):
    """The result of `orchestrator_checkout`."""

    environment: NextEnvironment


class UpdatePreview(t.TypedDict):
    """What a node has found when it downloaded the commit of an update on trial."""

    revision: str
    # It is None if the download has failed.
    has_access_policy: bool | None
    # Why the node can't get the commit, and the command that installs the packages which it lacks. Both may be empty.
    error: str
    install: str
    # The commit needs other packages than the environment that a run has built.
    environment: t.NotRequired[NextEnvironment]
    # If that is not built yet, these arguments of `orchestrator_checkout` build it.
    build: t.NotRequired[dict[str, object]]


class ObserveResult(TaskResult, total=False):
    """The result of `observe` and `node_info`. The observation is validated and complete."""

    observation: Observation
    observation_invalid: str
    observation_timed_out: bool
    drops_connections: bool
    rollback_preview: ConfigResult
    update_preview: UpdatePreview


class HealthResult(TaskResult, total=False):
    """The result of `cluster_health`."""

    reached: bool
    reason: str | None
    connected_ids: list[str]
    nodes: dict[str, NodeState]


class RestartResult(TaskResult, ServiceResult, total=False):
    """The result of `orchestrator_service`."""

    failed_at: FailedStep
    failed_cause: str


class BusyResult(TaskResult, total=False):
    """The result of `orchestrator_busy`."""

    busy: bool
    jobs: list[HarmedWork]


class ModelCopy(t.TypedDict):
    """A node's model, and its copy."""

    node: str
    path: str
    modified: float
    copy: str
    # Why the copy has not been made. It is empty otherwise.
    error: str


class FetchResult(TaskResult, total=False):
    """The result of the steps `download_models` and `upload_models`."""

    copies: list[ModelCopy]
    staged: list[ModelCopy]


class ConfigResult(TaskResult, OptionalResultKeys, total=False):
    """The result of `node_config`."""

    generation: str | None
    previous: str | None
    files: list[ChangedFile]


class LeaseResult(TaskResult, total=False):
    """The result of `restart_lease`."""

    run_id: str
    held: bool
    decision: LeaseAction
    reason: str
    other_run: str


class PauseResult(TaskResult, total=False):
    """The result of `run_pause`."""

    pause: Pause | None


class ArchiveResult(TaskResult, total=False):
    """The result of `node_evidence`."""

    path: str | None
    sha256: str | None
    bytes: int
    missing: list[str]


class WatchdogsResult(TaskResult, total=False):
    """The result of `rival_managers`."""

    rivals: list[object]


class AliveResult(TaskResult, total=False):
    """The result of `orchestrator_alive`."""

    running: bool
    responds: bool
    last_error: str | None


class HostsFileResult(TaskResult, total=False):
    """The result of `hosts_file`."""

    path: str
    changes: t.Sequence[object]
    content: str
    backup_file: str | None
    digest: str


def observation_of(result: ObserveResult | None) -> Observation | None:
    """Return the observation in a result, or None if the node was not observed."""
    return result.get("observation") if result else None
