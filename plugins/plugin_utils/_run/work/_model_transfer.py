# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy a model from one machine to another, in parts. Either of them may be the controller."""

import base64
import contextlib
import dataclasses
import re
import time
import typing as t
from pathlib import Path

from ....module_utils._node import model_copy
from ..._base import _changes, _series
from ..._base._task_results import TaskResult
from ..._facts import _validation
from ..calls._node_steps import ModuleCaller

# Runs a step of the module `model_file` on one machine. It takes the arguments, and whether to use check mode.
Machine = t.Callable[[t.Mapping[str, object], bool], t.Mapping[str, t.Any]]
CONTROLLER: Machine = model_copy.run
# A download fits its parts to the link, because a part that has not arrived at the deadline is lost.
FIRST_PART_BYTES, PART_SECONDS = 512 * 1024, 5.0
# A saved set leaves this much of the controller's disk free.
CONTROLLER_RESERVE_BYTES = 10**9


class TransferFailed(Exception):
    """A model could not be copied. The argument says why."""


class StepRefused(TransferFailed):
    """A machine has responded with an error."""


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
        error = TransferFailed if result.get("unreachable") else StepRefused
        raise error(_changes.failure_reason(t.cast(TaskResult, result)))
    return result


def inspect(source: Machine, path: str, modified: float | None = None) -> model_copy.Source | None:
    """Return the size, date and digest of a file, or None if it is missing. Raises TransferFailed."""
    response = _step(source, step="inspect", path=path, modified=modified).get("source")
    if response is None:
        return None
    file = _validation.checked(response, model_copy.Source)
    if file is None or file["size"] < 0 or not re.fullmatch("[0-9a-f]{64}", file["sha256"]):
        raise TransferFailed("the node's response is invalid")
    return file


@dataclasses.dataclass
class Link:
    """The size of the next part from one machine. It lasts from one file to the next."""

    part_bytes: int = FIRST_PART_BYTES

    def record(self, size: int, seconds: float) -> None:
        """Adapt to the time that a part has taken. A file's short last part mostly shows the delay of a call."""
        fitting = int(size * PART_SECONDS / max(seconds, 0.1))
        if seconds > PART_SECONDS or fitting > self.part_bytes:
            self.part_bytes = max(fitting, FIRST_PART_BYTES // 2)


def download(source: Machine, path: str, file: model_copy.Source, folder: Path, link: Link) -> Path:
    """Return a verified copy in a folder, and continue any earlier attempt there. Raises TransferFailed and OSError."""
    copy_path = folder / file["sha256"]
    folder.mkdir(exist_ok=True)
    with copy_path.open("ab", buffering=0) as stream:
        if stream.tell() < file["size"]:
            model_copy.check_room(str(copy_path), file["size"] - stream.tell(), CONTROLLER_RESERVE_BYTES)
        while (offset := stream.tell()) < file["size"]:
            began, size = time.time(), min(link.part_bytes, model_copy.PART_BYTES, file["size"] - offset)
            response = _step(source, step="read", path=path, modified=file["modified"], offset=offset, size=size)
            try:
                part = base64.b64decode(str(response.get("content")), validate=True)
            except ValueError:
                part = b""
            if len(part) != size:
                raise TransferFailed("the node's response is invalid")
            stream.write(part)
            link.record(size, time.time() - began)
    if _series.digest_of(copy_path) != file["sha256"]:
        copy_path.unlink()
        raise TransferFailed(f"the copy's SHA-256 digest differs from that of {path}")
    return copy_path


def copy(
    source: Machine,
    path: str,
    modified: float,
    target: Machine,
    copy_path: str,
    check_mode: bool,
    reserve: int = model_copy.MIN_FREE_BYTES,
) -> None:
    """Copy the model with this date, unless the same copy exists. A failure leaves no file. Raises TransferFailed."""
    model = inspect(source, path, modified)
    if model is None:
        raise TransferFailed("the node's response is invalid")
    new = {"path": copy_path, "size": model["size"], "sha256": model["sha256"], "modified": modified}
    if not _step(target, check_mode, step="begin", reserve=reserve, **new)["changed"] or check_mode:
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
