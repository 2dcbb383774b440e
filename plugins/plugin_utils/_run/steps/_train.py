# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the role `trainer` for one node. `roles/trainer/tasks/apply.yml` has their order."""

import abc
import json

from ansible.plugins.action import ActionBase

from ....module_utils._node.changes import Change, with_kinds
from ....module_utils._training import records
from ....module_utils._training.records import Entry
from ..._base import _ownership
from ..._base._module_action import ActionResult, Variables
from ..._records._training_types import Start, Stop
from .._state import RunState
from ..calls._node_action import display, module_caller
from ..plan import _installation
from ..work import _training_start, _training_stop
from ..work._training_node import FAILURES, TrainingFailed, TrainingNode


class _TrainingStep(ActionBase):
    """Reports what a step has done, even if it fails later. In check mode, it only predicts that."""

    @abc.abstractmethod
    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        """Do the step, and return its result without its changes."""

    @abc.abstractmethod
    def entry(self, node: TrainingNode, state: RunState) -> Entry:
        """Return the entry of the training that the step works on."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        state, name = RunState.load(variables), variables["inventory_hostname"]
        own = state.last_plan["trainings"]["variables"].get(name, {})
        directory, call = state.setup["settings"]["p2p_networks_directory"], module_caller(self, variables)
        node = TrainingNode(name, directory, call, lambda text: display.display(f"  [{name}] {text}"), own)
        try:
            result = self.work(node, state, variables)
        except FAILURES as error:
            result = {"failed": True, "msg": f"the training {self.entry(node, state)['name']}: {error}"}
            if isinstance(error, TrainingFailed) and error.cause:
                result["cause"] = error.cause
        return with_kinds({**result, "changed": bool(node.done), "done": node.done})


class _ArrivalStep(_TrainingStep):
    """A step on a node whose training starts or changes."""

    def entry(self, node: TrainingNode, state: RunState) -> Entry:
        return state.trainings["starts"][node.name]["entry"]

    @staticmethod
    def planned(node: TrainingNode, state: RunState) -> Start:
        """Return the node's work. A controller only gets its identity after the plan of its first training."""
        start = state.trainings["starts"][node.name]
        if state.is_check_mode:
            return start
        return {**start, "entry": {**start["entry"], "controller": _ownership.create_controller()}}


class _DepartureStep(_TrainingStep):
    """A step on a node that a training leaves."""

    def entry(self, node: TrainingNode, state: RunState) -> Entry:
        return state.trainings["stops"][node.name]["entry"]


class InstallTraining(_ArrivalStep):
    """Installs the code. The plan has no credential, so the operator's URL is read here."""

    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        if state.is_check_mode:
            return {"is_complete": True}
        url = str(self._templar.template(variables.get("orchestrator_repository")) or "")
        first_state = _training_start.install(node, self.planned(node, state), _installation.split_credential(url)[1])
        return {"is_complete": True, "state": first_state}


class StopTraining(_DepartureStep):
    """Stops a training that no machine continues. One that moves is only saved."""

    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        stop = state.trainings["stops"][node.name]
        if not stop["successor"]:
            is_complete = _predict_stop(node, stop) if state.is_check_mode else _training_stop.end(node, stop)
            return _stop_result(stop, is_complete)
        if not state.is_check_mode:
            _training_stop.save_running(node, stop)
        return {"is_complete": True}


class ProveTraining(_ArrivalStep):
    """Runs the trial of a training that still has a former machine, once the new one has its code and is free."""

    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        start, installed = self.planned(node, state), state.node(node.name).training_installed
        placement = start["placement"]
        departures = filter(None, [*placement["after"], placement["former_node"]]) if placement else ()
        earlier = [installed, *(state.node(name).training_stopped for name in departures)]
        if not all(result.get("is_complete") for result in earlier):
            return {}
        if state.is_check_mode or not (placement and placement["needs_trial"]):
            return {"is_complete": True, "state": installed.get("state")}
        return {"is_complete": True, "state": _training_start.prove(node, start, placement, installed["state"])}


class HandOverTraining(_DepartureStep):
    """Stops and saves a training whose next machine has passed its trial."""

    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        stop = state.trainings["stops"][node.name]
        if not state.node(stop["successor"]).training_proved.get("is_complete"):
            return {}
        if state.is_check_mode:
            return _stop_result(stop, _predict_stop(node, stop))
        is_complete = _training_stop.halt(node, stop)
        if is_complete and stop["successor"] == node.name:
            _training_stop.remove(node, stop)
        return _stop_result(stop, is_complete)


class StartTraining(_ArrivalStep):
    """Starts a training once its node is ready, and no other node runs it."""

    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        start, proved = self.planned(node, state), state.node(node.name).training_proved
        placement = start["placement"]
        former = placement["former_node"] if placement else ""
        if not proved.get("is_complete") or (former and not state.node(former).training_handed_over.get("is_complete")):
            return {}
        if state.is_check_mode:
            verb = "updated" if start["is_running"] else "started"
            node.done.append(Change(f"{verb} the training {start['entry']['name']}"))
        elif placement:
            _training_start.place(node, start, placement, proved["state"])
        else:
            _training_start.update(node, start)
        return {"is_complete": True, "diff": _difference(start["former_entry"], start["entry"])}


class ReleaseTraining(_DepartureStep):
    """Takes a training off its former machine once the new one runs it. After any failure, it continues here."""

    def work(self, node: TrainingNode, state: RunState, variables: Variables) -> ActionResult:
        stop, handed_over = state.trainings["stops"][node.name], state.node(node.name).training_handed_over
        successor = stop["successor"]
        is_waiting = handed_over.get("is_complete") is False
        is_removed = successor == node.name and handed_over.get("is_complete")
        if state.is_check_mode or is_waiting or is_removed:
            return {}
        if state.node(successor).training_started.get("is_complete"):
            _training_stop.remove(node, stop)
        else:
            _training_stop.resume(node, stop, state.trainings["starts"][successor]["entry"]["placement"])
        return {}


def _predict_stop(node: TrainingNode, stop: Stop) -> bool:
    """Record what a stop would do, and return whether the training would have ended."""
    entry, waits = stop["entry"], stop["is_running"] and not stop["at_once"]
    if not waits:
        node.done.append(Change(f"stopped {entry['name']}, and saved it"))
    elif not entry["is_stopping"]:
        node.done.append(Change(f"{entry['name']} stops after its current iteration"))
    return not waits


def _stop_result(stop: Stop, is_complete: bool) -> ActionResult:
    remaining: Entry | None = None if is_complete else {**stop["entry"], "is_stopping": True}
    return {"is_complete": is_complete, "diff": _difference(stop["entry"], remaining)}


def _difference(former: Entry | None, entry: Entry | None) -> dict[str, str]:
    """Return the change of a node's entry, for `--diff`."""
    before, after = (f"{json.dumps(one, indent=2)}\n" if one else "" for one in (former, entry))
    return {"before": before, "after": after, "before_header": records.ENTRY, "after_header": records.ENTRY}
