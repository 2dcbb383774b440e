# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the module `training`, which change a node's declared training. None deletes a work folder."""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import json
import os
import shutil
import typing as t
from base64 import b64decode

from .._node import files, maintenance, training_services, users
from .._node.files import Files
from .._node.privileges import acting_as
from .._observation import declared_training
from .._ringrift import layout
from .._training import records, startup
from .._training.records import Entry
from . import code


class Refusal(Exception):
    """The node is not as the run has found it."""


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `training`. It has the training as a check would report it afterwards."""
    step, entry = parameters["step"], t.cast(Entry, parameters["entry"])
    steps: dict[str, t.Callable[[], t.Mapping[str, object] | None]] = {
        "install": lambda: code.install(entry, parameters["installation"], parameters.get("credential")),
        "prepare": lambda: {"keeps_folder": _prepare(entry, parameters["size"], parameters["sha256"])},
        "start": lambda: _start(entry, b64decode(parameters["runner"])),
        "stop": lambda: _stop(entry, parameters["at_once"]),
        "remove": lambda: _remove(entry),
        "inspect": lambda: None,
    }
    try:
        if step not in ("install", "inspect"):
            _check(entry)
        result = steps[step]() or {}
        return {"changed": False, **result, "service": declared_training.service(Files())}
    except (LookupError, OSError, ValueError, Refusal) as error:
        return {"changed": False, "failed": True, "msg": str(error)}


def _current() -> Entry | None:
    return t.cast("Entry | None", records.load(Files().text(records.ENTRY)))


def _check(entry: Entry) -> None:
    """Raise Refusal if the node has gone into maintenance, or another run has given it a training."""
    current = _current()
    if maintenance.read() is not None:
        raise Refusal("the node is in maintenance")
    if current and current["placement"] != entry["placement"]:
        raise Refusal(f"another run has started the training {current['name']} on the node")


def _write(entry: Entry) -> None:
    files.write(records.ENTRY, json.dumps(entry, indent=2).encode(), 0o644)


def _prepare(entry: Entry, size: int, digest: str) -> bool:
    """Return whether the work folder continues the saved metrics. Otherwise, make room for the saved files."""
    incoming = f"{entry['base']}/{records.INCOMING}"
    with acting_as(users.ids_of(entry["user"])):
        shutil.rmtree(incoming, ignore_errors=True)
        with (
            contextlib.suppress(FileNotFoundError),
            open(f"{records.work_folder(entry)}/{layout.METRICS}", "rb") as rows,
        ):
            if rows.peek(1) and hashlib.sha256(rows.read(size)).hexdigest() == digest:
                return True
        os.mkdir(incoming)
    return False


def _start(entry: Entry, runner: bytes) -> None:
    """Write the entry, and start the runner. One that runs takes the entry after its iteration."""
    current = _current()
    loops = (process for role, process in training_services.running() if role == "loop")
    if not current and (loop := next(loops, None)):
        raise Refusal(f"another training loop runs on the node, with PID {loop.pid}")
    if not current:
        _take_incoming(entry)
    files.make_folders(records.FOLDER)
    files.write(f"{records.FOLDER}/{records.RUNNER}", runner, 0o644)
    _write(entry)
    files.remove(records.STOP)
    startup.enable(entry)
    startup.start(entry)
    state = records.state_of(entry, Files().text(f"{entry['base']}/{records.STATE}"))
    code.delete_unused(entry, [state["version"], current["version"] if current else None])


def _take_incoming(entry: Entry) -> None:
    """Make the uploaded files the work folder. An earlier one gets a number."""
    incoming, work = f"{entry['base']}/{records.INCOMING}", records.work_folder(entry)
    with acting_as(users.ids_of(entry["user"])):
        if os.path.isdir(incoming):
            if os.path.lexists(work):
                names = (f"{work}.{number}" for number in itertools.count(1))
                os.rename(work, next(name for name in names if not os.path.lexists(name)))
            os.rename(incoming, work)


def _stop(entry: Entry, at_once: bool) -> None:
    """Let the runner start no further iteration, and give up the current one if `at_once`."""
    if current := _current():
        _write({**current, "is_stopping": True})
        if at_once:
            startup.kill(entry)


def _remove(entry: Entry) -> None:
    """Take a stopped training off the node. Its entry goes last, so that a later run can finish this."""
    if startup.processes(entry):
        raise Refusal("the training has been started again")
    startup.disable(entry)
    for path in (f"{records.FOLDER}/{records.RUNNER}", records.ENTRY, records.STOP):
        files.remove(path)
    files.remove_empty_folder(records.FOLDER)
