# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Call the module `training` on one node."""

import base64
import json
import typing as t

from ....module_utils._node.changes import Change
from ....module_utils._observation.schema import DeclaredTraining, TrainingService, WorkFolder
from ....module_utils._release.new_programs import FailureCause
from ....module_utils._training.records import Entry, State
from ..._base import _changes
from ..._base._task_results import TrainingResult
from ..._desired import _node_code
from ..._facts import _validation
from ..calls._node_steps import ModuleCaller
from . import _model_transfer
from ._model_transfer import TransferFailed


class TrainingFailed(Exception):
    """A step has failed. The message says why, and the cause of a failed installation selects the advice."""

    def __init__(self, message: str, cause: FailureCause | None = None) -> None:
        super().__init__(message)
        self.cause = cause


FAILURES = (TrainingFailed, TransferFailed, OSError)


class Found(t.NamedTuple):
    """A node's training after a step."""

    service: TrainingService
    declared: DeclaredTraining
    work: WorkFolder


class TrainingNode:
    """A node whose training a run changes. Its methods raise one of FAILURES."""

    def __init__(
        self, name: str, directory: str, call: ModuleCaller, show: t.Callable[[str], None], own: t.Mapping[str, str]
    ) -> None:
        """Prepare the calls.

        `directory` is `p2p_networks_directory`, `show` prints a line of progress, and `own` has the operator's
        variables for the training.
        """
        self.name, self.directory, self.show = name, directory, show
        self.machine, self._call = _model_transfer.node(call), call
        # Ansible masks every part of a secret argument in the result, so the variables go as one word.
        self.variables = base64.b64encode(json.dumps(own).encode()).decode() if own else None
        self.done: list[Change] = []

    def call(self, step: str, entry: Entry, **arguments: object) -> TrainingResult:
        """Do a step of the module, and record its changes."""
        given = {name: value for name, value in arguments.items() if value is not None}
        result = t.cast(TrainingResult, self._call("training", {"step": step, "entry": entry, **given}, False))
        self.done += map(Change, result.get("done") or ())
        if "cause" in result:
            # Git's errors about SSH would pass for the controller's own.
            raise TrainingFailed(result["msg"], result["cause"])
        if result.get("failed") or result.get("unreachable"):
            raise TrainingFailed(_changes.failure_reason(result))
        return result

    def after(self, step: str, entry: Entry, **arguments: object) -> Found:
        """Do a step of the module, and return the training afterwards."""
        service = _validation.checked(self.call(step, entry, **arguments).get("service"), TrainingService)
        declared, work = (service["declared"], service["work"]) if service else (None, None)
        if not (service and declared and work) or declared["entry"]["placement"] != entry["placement"]:
            raise TrainingFailed("it is no longer on the node")
        return Found(service, declared, work)

    def start_runner(self, entry: Entry, first_state: State | None = None) -> Found:
        """Give the node an entry, and start its runner unless that runs."""
        program = base64.b64encode(_node_code.runner()).decode()
        return self.after("start", entry, runner=program, first_state=first_state, variables=self.variables)
