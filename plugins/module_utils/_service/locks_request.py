# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to clear stale locks, and describes the outcome.

This file is not in `_locks`, because every change to that folder changes the lock guard on all nodes.
"""

from __future__ import annotations

import os
import typing as t

from .._locks import cleaning, quarantine
from .._node.changes import Change, with_kinds

DONE: dict[quarantine.LockAction, str] = {"reset": "reset", "quarantined": "moved into quarantine:"}


def validation_errors(parameters: t.Mapping[str, t.Any]) -> list[str]:
    """Return everything that is wrong with the parameters."""
    errors = []
    if not parameters["coordination_dir"] and not parameters["logs_dir"] and parameters["paths"] == []:
        errors.append(
            "coordination_dir, logs_dir and paths: all are empty, so there is nothing to check; give at least one"
        )
    if not 0 < parameters["port"] < 65536:
        errors.append(f"port: {parameters['port']} is not between 1 and 65535")
    if not 0 <= parameters["settle"] <= 60:
        errors.append(f"settle: {parameters['settle']:g} is not between 0 and 60 seconds")
    for index, path in enumerate(parameters["paths"] or []):
        if not path.startswith(("/", "~")):
            errors.append(f"paths[{index}]: {path} is not absolute")
    return errors


def missing_checkouts(parameters: t.Mapping[str, t.Any]) -> list[str]:
    """Return an error for each folder of locks whose checkout does not exist. The folder itself may be missing."""
    errors = []
    for option in ("coordination_dir", "logs_dir"):
        if not parameters[option]:
            continue
        checkout = os.path.dirname(os.path.abspath(parameters[option]))
        if option == "coordination_dir" and os.path.basename(checkout) == "data":
            checkout = os.path.dirname(checkout)
        if not os.path.isdir(checkout):
            errors.append(f"{option}: {checkout} does not exist; give a folder in the orchestrator's checkout")
    return errors


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `stale_locks`."""
    errors = validation_errors(parameters) or missing_checkouts(parameters)
    if errors:
        return {"failed": True, "msg": "; ".join(errors)}
    locks = cleaning.clean(check=check_mode, **parameters)
    freed = [lock for lock in locks if lock["action"] in DONE]
    result: dict[str, object] = {
        "changed": bool(freed),
        "done": [Change(f"{DONE[lock['action']]} {lock['path']}: {lock['reason']}", "locks_cleared") for lock in freed],
        "locks": locks,
        "diff": {
            "before": "".join(f"{lock['path']}: {lock['verdict']}, PID {lock['owner_pid']}\n" for lock in freed),
            "after": "".join(f"{lock['path']}: {lock['action']}\n" for lock in freed),
        },
    }
    failed = [f"{lock['path']}: {lock['error']}" for lock in locks if lock["action"] == "failed"]
    if failed:
        result.update(failed=True, msg=f"Stale locks could not be freed: {'; '.join(failed)}")
    return with_kinds(result)
