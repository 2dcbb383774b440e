# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the role `trainer` for one node."""

import abc

from ansible.plugins.action import ActionBase

from ....module_utils._node.changes import Change, with_kinds
from ..._base._module_action import ActionResult, Variables
from ..._records._training_types import TrainingPlan
from .._state import RunState
from ..calls._node_action import display, module_caller
from ..plan import _installation
from ..work import _trainer
from ..work._trainer import Trainer


class _TrainingStep(ActionBase):
    """Reports what a step has done, even if it fails later. In check mode, it only predicts that."""

    @abc.abstractmethod
    def work(self, trainer: Trainer, state: RunState, plan: TrainingPlan, variables: Variables) -> ActionResult:
        """Do the step, and return its result without its changes."""

    @abc.abstractmethod
    def subject(self, plan: TrainingPlan, node: str) -> str:
        """Return the name of the training."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        state, node = RunState.load(variables), variables["inventory_hostname"]
        if state.trainings is None:
            return {"changed": False}
        directory, call = state.setup["settings"]["p2p_networks_directory"], module_caller(self, variables)
        trainer = Trainer(node, directory, call, lambda text: display.display(f"  [{node}] {text}"))
        try:
            result = self.work(trainer, state, state.trainings, variables)
        except _trainer.FAILURES as error:
            result = {"failed": True, "msg": f"the training {self.subject(state.trainings, node)}: {error}"}
        return with_kinds({**result, "changed": bool(trainer.done), "done": trainer.done})


class InstallTraining(_TrainingStep):
    """Installs the code. The plan has no credential, so the operator's URL is read here."""

    def subject(self, plan: TrainingPlan, node: str) -> str:
        return plan["starts"][node]["entry"]["name"]

    def work(self, trainer: Trainer, state: RunState, plan: TrainingPlan, variables: Variables) -> ActionResult:
        url = str(self._templar.template(variables.get("orchestrator_repository")) or "")
        start, credential = plan["starts"][variables["inventory_hostname"]], _installation.split_credential(url)[1]
        return {"is_complete": state.is_check_mode or trainer.install(start, credential)}


class StopTraining(_TrainingStep):
    """Stops a training, unless the node that is to continue it has not got its code."""

    def subject(self, plan: TrainingPlan, node: str) -> str:
        return plan["stops"][node]["entry"]["name"]

    def work(self, trainer: Trainer, state: RunState, plan: TrainingPlan, variables: Variables) -> ActionResult:
        stop = plan["stops"][variables["inventory_hostname"]]
        entry, waits = stop["entry"], stop["is_running"] and not stop["at_once"]
        if stop["successor"] and not state.node(stop["successor"]).training_installed.get("is_complete"):
            return {}
        if not state.is_check_mode:
            is_complete = trainer.stop(stop)
        elif is_complete := not waits:
            trainer.done.append(Change(f"stopped {entry['name']}, and saved it"))
        elif not entry["is_stopping"]:
            trainer.done.append(Change(f"{entry['name']} stops after its current iteration"))
        diff = _trainer.difference(entry, None if is_complete else {**entry, "is_stopping": True})
        return {"is_complete": is_complete, "diff": diff}


class StartTraining(InstallTraining):
    """Starts a training once its node has the code, and no other node has the training."""

    def work(self, trainer: Trainer, state: RunState, plan: TrainingPlan, variables: Variables) -> ActionResult:
        node = variables["inventory_hostname"]
        start = plan["starts"][node]
        earlier = [state.node(node).training_installed, *(state.node(name).training_stopped for name in start["after"])]
        if not all(result.get("is_complete") for result in earlier):
            return {}
        if state.is_check_mode:
            verb = "updated" if start["is_running"] else "started"
            trainer.done.append(Change(f"{verb} the training {start['entry']['name']}"))
        else:
            trainer.start(start)
        return {"diff": _trainer.difference(start["former_entry"], start["entry"])}
