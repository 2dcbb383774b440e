# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the module `training`, which change a node's declared training. None deletes a work folder."""

from __future__ import annotations

import glob
import json
import typing as t
from base64 import b64decode

from .._node import files, maintenance, training_services, users
from .._node.files import Files
from .._observation import declared_training
from .._training import records, runner, startup, variables
from .._training.records import Entry, State, Version
from .._training.variables import Variables
from . import code, incoming


class Refusal(Exception):
    """The node is not as the run has found it."""


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `training`. It has the training as a check would report it afterwards."""
    step, entry = parameters["step"], t.cast(Entry, parameters["entry"])
    own: Variables = json.loads(b64decode(parameters["variables"])) if parameters.get("variables") else {}
    steps: dict[str, t.Callable[[], t.Mapping[str, object] | None]] = {
        "install": lambda: code.install(entry, parameters["installation"], parameters.get("credential"), own),
        "prepare": lambda: {"keeps_folder": incoming.prepare(entry, parameters["saved_set"])},
        "prove": lambda: {"state": _prove(entry, parameters["first_state"], parameters["keeps_folder"], own)},
        "start": lambda: _start(entry, b64decode(parameters["runner"]), parameters.get("first_state"), own),
        "stop": lambda: _stop(entry, parameters["at_once"]),
        "remove": lambda: _remove(entry),
        "inspect": lambda: None,
    }
    try:
        if step != "inspect" and maintenance.read() is not None:
            raise Refusal("the node is in maintenance")
        if step in ("start", "stop", "remove"):
            _check_placement(entry)
        result = steps[step]() or {}
        return {"changed": False, **result, "service": declared_training.service(Files())}
    except (LookupError, OSError, ValueError, Refusal) as error:
        return {"changed": False, "failed": True, "msg": str(error)}


def _current() -> Entry | None:
    return records.entry_of(Files().text(records.ENTRY))


def _check_placement(entry: Entry) -> None:
    """Raise Refusal if another run has given the node a training."""
    current = _current()
    if current and current["placement"] != entry["placement"]:
        raise Refusal(f"another run has started the training {current['name']} on the node")


def _write(entry: Entry) -> None:
    files.write(records.ENTRY, json.dumps(entry, indent=2).encode(), 0o644)


def _prove(entry: Entry, state: State, keeps_folder: bool, own: Variables) -> State:
    """Return the state after the trial of a training that still runs elsewhere."""
    work = records.work_folder(entry) if keeps_folder else f"{entry['base']}/{records.INCOMING}"
    return code.as_user(entry["user"], runner.MoveTrial(entry, state, work, variables.of_image(entry), own).prove)


def _start(entry: Entry, program: bytes, first_state: State | None, own: Variables) -> None:
    """Write the entry, and start the runner. One that runs takes the entry after its iteration."""
    current, state_file = _current(), f"{entry['base']}/{records.STATE}"
    if not current:
        _refuse_other_loop()
        incoming.take(entry)
    if first_state:
        files.write(state_file, json.dumps(first_state).encode(), 0o644, users.ids_of(entry["user"]))
    files.make_folders(records.FOLDER)
    if own:
        files.write(variables.path_of(variables.digest(own)), json.dumps(own).encode(), 0o600)
    # A runner whose program is replaced leaves the next iteration to the new one.
    if Files().bytes(f"{records.FOLDER}/{records.RUNNER}") != program:
        files.write(f"{records.FOLDER}/{records.RUNNER}", program, 0o644)
    _write(entry)
    files.remove(records.STOP)
    startup.enable(entry)
    startup.start(entry)
    state = records.state_of(entry, Files().text(state_file))
    needed = [entry["version"], state["version"], state["trusted"], current["version"] if current else None]
    code.delete_unused(entry, needed)
    _delete_variables(except_for=filter(None, needed))


def _refuse_other_loop() -> None:
    for role, process in training_services.running():
        if role == "loop":
            raise Refusal(f"another training loop runs on the node, with PID {process.pid}")


def _delete_variables(except_for: t.Iterable[Version] = ()) -> None:
    kept = {variables.path_of(version["variables"]) for version in except_for}
    for path in set(glob.glob(variables.path_of("*"))) - kept:
        files.remove(path)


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
    _delete_variables()
    for path in (f"{records.FOLDER}/{records.RUNNER}", records.ENTRY, records.STOP):
        files.remove(path)
    files.remove_empty_folder(records.FOLDER)
