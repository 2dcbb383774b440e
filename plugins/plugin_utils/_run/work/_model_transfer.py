# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a model from one machine to another, in parts. Either of them may be the controller."""

import contextlib
import time
import typing as t

from ....module_utils._node import model_copy
from ..._base import _changes
from ..._base._task_results import TaskResult
from ..._facts import _validation
from ..calls._node_steps import ModuleCaller

# Runs a step of the module `model_file` on one machine. It takes the arguments, and whether to use check mode.
Machine = t.Callable[[t.Mapping[str, object], bool], t.Mapping[str, t.Any]]
CONTROLLER: Machine = model_copy.run


class TransferFailed(Exception):
    """A model could not be copied. The argument says why."""


def node(call: ModuleCaller, deadline: float | None = None) -> Machine:
    """Return the machine on which a caller runs its modules. After `deadline`, it only cleans up."""

    def run(arguments: t.Mapping[str, object], check_mode: bool) -> t.Mapping[str, t.Any]:
        if deadline and time.time() > deadline and arguments["step"] != "discard":
            raise TransferFailed("the copy would have delayed the next check. `stabilize` has no such limit")
        return call("model_file", arguments, check_mode)

    return run


def _step(machine: Machine, check_mode: bool = False, **arguments: object) -> t.Mapping[str, t.Any]:
    result = machine(arguments, check_mode)
    if result.get("failed") or result.get("unreachable"):
        raise TransferFailed(_changes.failure_reason(t.cast(TaskResult, result)))
    return result


def copy(source: Machine, path: str, modified: float, target: Machine, copy_path: str, check_mode: bool) -> None:
    """Copy the model with this date, unless the same copy exists. A failure leaves no file. Raises TransferFailed."""
    model = _validation.checked(
        _step(source, step="inspect", path=path, modified=modified).get("source"), model_copy.Source
    )
    if model is None or model["size"] < 0:
        raise TransferFailed("the node's response is invalid")
    new = {"path": copy_path, "size": model["size"], "sha256": model["sha256"], "modified": modified}
    if not _step(target, check_mode, step="begin", **new)["changed"] or check_mode:
        return
    try:
        for offset in range(0, model["size"], model_copy.PART_BYTES):
            content = str(_step(source, step="read", path=path, modified=modified, offset=offset).get("content"))
            # Base64 has four characters for three bytes. A node must not send more than the disk was checked for.
            if len(content) > 4 * (min(model_copy.PART_BYTES, model["size"] - offset) // 3 + 1):
                raise TransferFailed("the node has sent more than the model's size")
            _step(target, step="write", path=copy_path, content=content)
        _step(target, False, step="finish", **new)
    except TransferFailed:
        with contextlib.suppress(TransferFailed):
            _step(target, step="discard", path=copy_path)
        raise
