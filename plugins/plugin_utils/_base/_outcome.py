# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The outcome of a run on one node: all that later decisions and the report know about the work there."""

import dataclasses
import enum
import typing as t

from ...module_utils._node.changes import KindOfChange
from ...module_utils._service.busy import HarmedWork
from ...module_utils._service.operation import GuardResult, ProcessIdentity
from ._task_results import ConfigResult, RestartResult, TaskResult

# The host variable that carries the outcome from task to task.
OUTCOME_VARIABLE = "__p2p_outcome"
# The audit log stores these names.
StepName = t.Literal[
    "hosts_edited", "maintenance", "discarded", "rivals_paused", "rivals_disabled", "overlay_started",
    "installed", "fetched", "configured", "unlocked", "watched", "restarted", "rolled_back", "gone_forward",
    "hosts_file_restored", "followed", "withdrawn", "rivals_put_back", "firewall_kept", "settings_created",
    "leader_edited", "purged", "models_copied", "networks_saved", "token_created", "training_installed",
    "training_stopped", "training_proved", "training_handed_over", "training_started", "training_released", "scheduled",
]  # fmt: skip


class OutcomeStatus(enum.Enum):
    """The final status of the work on a node."""

    DONE = "done"
    # The node was not restarted, because of its jobs or because it had recovered.
    SKIPPED = "skipped"
    FAILED = "failed"
    # The restart failed, and the orchestrator runs with its previous files again.
    REVERTED = "reverted"
    # The connection was lost. The last step may have completed on the node, or may still be running.
    UNKNOWN = "unknown"


class Step(t.TypedDict):
    """The record of one module call on one node."""

    node: str
    act: StepName
    # One sentence for each change.
    done: list[str]
    done_kinds: list[KindOfChange]
    # Why it failed.
    failed: str | None
    changed: bool
    # The guard's verdict, if the step used the guard.
    guard: GuardResult | None
    before: object
    after: object


class StartedProcess(ProcessIdentity):
    """The orchestrator that the run has started on a node."""

    # When it first responded, by the controller's clock.
    running_since: float


@dataclasses.dataclass
class NodeOutcome:
    """The outcome of one node. A result is empty until its step has run."""

    status: OutcomeStatus = OutcomeStatus.DONE
    # The result of the step that failed, and of a failed attempt to restore the previous state afterwards.
    failure: RestartResult = dataclasses.field(default_factory=RestartResult)
    revert_failure: TaskResult = dataclasses.field(default_factory=TaskResult)
    # The result of the node's turn, and the process that it has started. A later revert does not replace the result.
    restart: RestartResult = dataclasses.field(default_factory=RestartResult)
    process: StartedProcess | None = None
    # The environment to which the link `venv` has to lead with the fetched commit, if that is another one.
    environment: str = ""
    # The result of writing new files. If a node that is down could not get them, a rollback is previewed.
    files: ConfigResult = dataclasses.field(default_factory=ConfigResult)
    rollback_preview: ConfigResult = dataclasses.field(default_factory=ConfigResult)
    # The jobs other than self-play that its restart and any revert have given up.
    lost_jobs: list[HarmedWork] = dataclasses.field(default_factory=list)
    # `checked`: the run has tried to pause watchdogs, and none was reported.
    watchdogs: t.Literal["unchecked", "checked", "changed"] = "unchecked"
    # Steps are only ever appended, so a later step can't hide an earlier one.
    steps: tuple[Step, ...] = ()

    def last_step(self, name: StepName) -> Step | None:
        """Return the latest step of this name, or None."""
        return next((step for step in reversed(self.steps) if step["act"] == name), None)

    def was_changed_by(self, name: StepName) -> bool:
        """Return whether the latest step of this name has changed the node."""
        step = self.last_step(name)
        return step is not None and step["changed"]

    @property
    def has_written_files(self) -> bool:
        """Whether the run has written new files, even if it has rolled them back since."""
        return bool(self.files.get("changed") and not self.files.get("failed"))

    @property
    def stayed_rolled_back(self) -> bool:
        """Whether the files were rolled back and not reapplied afterwards."""
        return self.was_changed_by("rolled_back") and not self.was_changed_by("gone_forward")

    @property
    def needs_rollback(self) -> bool:
        """Whether the node is down and can't get new files, but was connected before a killed run changed it."""
        was_connected = (self.rollback_preview.get("situation") or {}).get("connected") is not False
        return bool(self.files.get("failed") and self.rollback_preview.get("previous")) and was_connected

    @property
    def loses_turn(self) -> bool:
        """Whether the node must not be restarted, because its repair has failed."""
        return bool(self.failure) and not self.needs_rollback

    def to_variable(self) -> dict[str, object]:
        """Return the outcome as plain data."""
        return {**vars(self), "status": self.status.value, "steps": list(self.steps)}

    @classmethod
    def from_variable(cls, stored: t.Any) -> NodeOutcome:
        """Return the outcome that `to_variable` has stored, or an empty one if there is none."""
        if not stored:
            return cls()
        return cls(**{**stored, "status": OutcomeStatus(stored["status"]), "steps": tuple(stored["steps"])})
