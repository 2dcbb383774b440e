# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the best network and the metrics of a node's training loops to the controller."""

from ansible.plugins.action import ActionBase

from ....module_utils._node.changes import Change, with_kinds
from ....module_utils._observation.schema import WorkFolder
from ....module_utils._ringrift.layout import BEST_NETWORK
from ..._base._module_action import ActionResult, Variables
from ..._base._network_archive import Archive
from ..._base._task_results import ModelCopy
from ..._facts import _services
from .._state import RunState
from ..calls._node_action import module_caller
from ..request import _task_context
from ..work import _model_copies, _model_transfer
from ..work._model_transfer import CONTROLLER, Machine, TransferFailed


class SaveNetworks(ActionBase):
    """Saves each work folder by itself, so that one failure does not cost the others."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        state, name = RunState.load(variables), variables["inventory_hostname"]
        node = _model_transfer.node(module_caller(self, variables), _model_copies.deadline(state))
        observation = state.node(name).final_check.get("observation") or state.node(name).first_check["observation"]
        copies = []
        for work in _services.unsaved(observation):
            archive = Archive(state.setup["settings"]["p2p_networks_directory"], name, work)
            path, modified = f"{work['path']}/{BEST_NETWORK}", work["best_at"] or 0.0
            item = ModelCopy(node=name, path=path, modified=modified, copy=str(archive.folder), error="")
            _task_context.display.display(f"  [{name}] saving {path}")
            try:
                copies.append(item if self._task.check_mode else {**item, "copy": save(node, work, archive)})
            except (TransferFailed, OSError) as error:
                archive.record_failure(str(error))
                copies.append({**item, "error": str(error)})
        done = [
            Change(f"saved {item['path']} to {item['copy']}", "model_copied") for item in copies if not item["error"]
        ]
        for line in _model_copies.log_lines(copies) if state.only_diagnoses else ():
            _task_context.display.display(line)
        return {**with_kinds({"changed": bool(done), "done": done}), "copies": copies}


def save(node: Machine, work: WorkFolder, archive: Archive) -> str:
    """Return the path of the verified copy of the best network. Raises TransferFailed and OSError."""
    archive.folder.mkdir(parents=True, exist_ok=True)
    # The metrics decide the series, but only join it after the network, because they mark the folder as saved.
    archive.new_metrics.unlink(missing_ok=True)
    if work["metrics_at"] is not None:
        _model_transfer.copy(
            node, work["metrics_path"], work["metrics_at"], CONTROLLER, str(archive.new_metrics), False
        )
    else:
        archive.new_metrics.touch()
    series = archive.series_for_new_metrics()
    copy = str(series / archive.best_name)
    _model_transfer.copy(node, f"{work['path']}/{BEST_NETWORK}", work["best_at"] or 0.0, CONTROLLER, copy, False)
    archive.complete(series)
    return copy
