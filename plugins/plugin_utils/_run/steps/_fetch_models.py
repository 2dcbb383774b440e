# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy missing models to the leader's machine."""

import contextlib
import os

from ansible import constants as C
from ansible.plugins.action import ActionBase

from ....module_utils._cluster import api
from ....module_utils._node.changes import with_kinds
from ..._base._module_action import ActionResult, Variables
from ..._base._task_results import ModelCopy
from ..._records._run_types import ModelFetch
from .._state import RunState
from ..calls._node_action import module_caller
from ..mac import _local_mac
from ..request import _task_context
from ..work import _model_copies, _model_transfer
from ..work._model_transfer import CONTROLLER, Machine, TransferFailed


class FetchModels(ActionBase):
    """Copies each model by itself, so that one failure does not cost the others."""

    def run(self, tmp: object = None, task_vars: Variables | None = None) -> ActionResult:
        super().run(tmp, task_vars)
        steps = {"download_models": self._download, "upload_models": self._upload}
        variables = task_vars or {}
        state = RunState.load(variables)
        node = _model_transfer.node(module_caller(self, variables), _model_copies.deadline(state))
        copies, staged = steps[self._task.args["step"]](state, node, variables["inventory_hostname"])
        for line in _model_copies.log_lines(copies) if state.only_diagnoses else ():
            _task_context.display.display(line)
        done = _model_copies.changes(copies)
        result = {"changed": bool(done), "done": done, "done_on": state.model_fetch["leader"]}
        return {**with_kinds(result), "copies": copies, "staged": staged}

    def _download(self, state: RunState, node: Machine, name: str) -> tuple[list[ModelCopy], list[ModelCopy]]:
        """Return the outcome for each model of a node, and the models that now wait on the controller."""
        fetch = state.model_fetch
        # A preview makes no file that the upload could read, so it predicts that step too.
        is_staged = bool(fetch["folder"]) and not self._task.check_mode
        folder, error = C.DEFAULT_LOCAL_TMP if is_staged else f"{fetch['folder']}/models", fetch["obstacle"]
        try:
            folder = folder if fetch["folder"] or error else f"{_own_folder(fetch)}/models"
        except (_local_mac.Elsewhere, OSError) as exc:
            error = f"only a run on {fetch['leader']} can write to that machine: {exc}"
        copies = []
        for path, modified in fetch["models"][name].items():
            copy = os.path.join(folder, _model_copies.copy_name(name, path, modified))
            item = ModelCopy(node=name, path=path, modified=modified, copy=copy, error=error)
            if not (error or (fetch["folder"] and self._task.check_mode)):
                item = self._copied(item, node, path, CONTROLLER)
            copies.append(item)
        staged = [item for item in copies if is_staged and not item["error"]]
        return [item for item in copies if item not in staged], staged

    def _upload(self, state: RunState, leader: Machine, _name: str) -> tuple[list[ModelCopy], list[ModelCopy]]:
        """Return the outcome for each model that waits on the controller."""
        fetch, copies = state.model_fetch, []
        for name in fetch["models"]:
            for item in state.node(name).model_download.get("staged", ()):
                copy = f"{fetch['folder']}/models/{os.path.basename(item['copy'])}"
                copies.append(self._copied({**item, "copy": copy}, CONTROLLER, item["copy"], leader))
                with contextlib.suppress(OSError):
                    os.unlink(item["copy"])
        return copies, []

    def _copied(self, item: ModelCopy, source: Machine, path: str, target: Machine) -> ModelCopy:
        """Copy the file at `path`, and return the item with any error."""
        # The console shows a line that begins like this as its progress.
        _task_context.display.display(f"  [{item['node']}] copying {os.path.basename(item['path'])}")
        try:
            _model_transfer.copy(source, path, item["modified"], target, item["copy"], self._task.check_mode)
        except TransferFailed as exc:
            return {**item, "error": str(exc)}
        return item


def _own_folder(fetch: ModelFetch) -> str:
    """Return the folder of the leader's orchestrator, if that runs on this machine. Raises Elsewhere and OSError."""
    agent = _local_mac.agent_of(fetch["leader"])
    if _local_mac.request(agent, fetch["port"], api.health) is None:
        raise _local_mac.Elsewhere("its orchestrator does not respond on this machine")
    return agent.service_folder
