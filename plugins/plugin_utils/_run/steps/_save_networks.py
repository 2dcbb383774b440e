# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy what a node's training loops need to continue to the controller."""

import time

from ansible.plugins.action import ActionBase

from ....module_utils._node.changes import Change, with_kinds
from ....module_utils._observation.schema import Observation, WorkFolder
from ..._base import _ownership
from ..._base._module_action import ActionResult, Variables
from ..._base._network_archive import Archive
from ..._base._series import Series
from ..._base._settings import Settings
from ..._base._task_results import ModelCopy
from ..._facts import _services
from .._state import RunState
from ..calls._node_action import module_caller
from ..request import _task_context
from ..work import _model_copies, _model_transfer
from ..work._loop_copy import LoopCopy
from ..work._model_transfer import Machine, TransferFailed


class SaveNetworks(ActionBase):
    """Saves each work folder by itself, so that one failure does not cost the others."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        state, name = RunState.load(variables), variables["inventory_hostname"]
        observation, seconds = _model_copies.last_observation(state, name), state.saving_seconds
        end, due, copies = time.time() + seconds, _services.due_for_copy(observation), []
        for index, work in enumerate(due):
            archive = Archive(state.setup["settings"]["p2p_networks_directory"], name, work)
            # Each folder gets its share of the time that is left.
            deadline = time.time() + (end - time.time()) / (len(due) - index) if seconds else None
            node = _model_transfer.node(module_caller(self, variables), deadline)
            item = ModelCopy(node=name, path=work["path"], modified=0.0, copy=str(archive.folder), error="")
            _task_context.display.display(f"  [{name}] saving {work['path']}")
            try:
                if not self._task.check_mode:
                    with archive.locked(deadline):
                        item["copy"] = str(_copy(node, archive, observation, work, state.setup["settings"]).folder)
            except (TransferFailed, OSError) as error:
                archive.record_failure(str(error))
                item["error"] = str(error)
            copies.append(item)
        done = [
            Change(f"copied {item['path']} to {item['copy']}", "model_copied") for item in copies if not item["error"]
        ]
        for line in _model_copies.log_lines(copies) if state.only_diagnoses else ():
            _task_context.display.display(line)
        return {**with_kinds({"changed": bool(done), "done": done}), "copies": copies}


def _copy(node: Machine, archive: Archive, observation: Observation, work: WorkFolder, settings: Settings) -> Series:
    """Copy a work folder, and return its series. A declared training then continues from that."""
    service, name = _services.of_folder(observation, work), observation["node_id"]
    if not (declared := service["declared"]):
        revision = observation["orchestrator"]["revision"] if service in _services.holding_code(observation) else ""
        return LoopCopy(node, work, archive, revision or "").run()
    series, entry = LoopCopy(node, work, archive, state=declared["state"]).run(), declared["entry"]
    directory, declaration = settings["p2p_networks_directory"], (settings["p2p_trainings"] or {}).get(entry["name"])
    # Without an ownership, only the entry tells this machine from one that has lost the training.
    is_known = entry["name"] in _ownership.find(directory) or (declaration and declaration["node"] == name)
    if is_known and entry["controller"] == _ownership.controller():
        _ownership.follow_copy(directory, series, name, entry, _services.is_running(service))
    return series
