# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Acquires or releases this machine's restart lease, and describes the outcome."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._node import files
from .lease import (
    Decision,
    Lease,
    LeaseAction,
    decide,
    decide_release,
    describe,
    exclusive,
    new_lease,
    node_clock,
    read_lease,
    validate_holder,
    write_lease,
)

# The text for the report. Other decisions change nothing.
DONE: dict[LeaseAction, str] = {
    "acquire": "took the restart lease",
    "take_over": "took the restart lease over: {reason}",
    "release": "released the restart lease",
}


def summary(lease: Lease | None) -> str:
    """Describe a lease for the diff."""
    return f"held by: {lease['holder'].get('run_id') if lease else 'nobody'}\n"


def apply(parameters: t.Mapping[str, t.Any], check_mode: bool) -> tuple[Decision, Lease | None, Lease | None]:
    """Decide, and change the file. Return the decision, the old and the new lease. Raises OSError, ValueError."""
    path, holder, acquires = parameters["path"], parameters["holder"], parameters["state"] == "acquired"
    writes = not check_mode and (acquires or os.path.exists(path))
    with exclusive(path, parameters["wait"]) if writes else contextlib.nullcontext():
        current = read_lease(path)
        if not acquires:
            verdict = decide_release(current, holder["run_id"])
            released = verdict["decision"] == "release"
            if writes and released:
                files.remove(path)
            return verdict, current, None if released else current
        clock = node_clock()
        verdict = decide(current, holder, clock, parameters["dead"])
        if verdict["decision"] == "refuse":
            return verdict, current, current
        new = new_lease(current, verdict["decision"], holder, clock, parameters["time_to_live"])
        if writes:
            write_lease(path, new)
        return verdict, current, new


def run(parameters: dict[str, t.Any], check_mode: bool) -> dict[str, t.Any]:
    """Return the result of the module `restart_lease`."""
    holder = parameters["holder"] = dict(parameters["holder"] or {})
    if parameters["run_id"]:
        holder["run_id"] = parameters["run_id"]
    faults = validate_holder(holder)
    if parameters["time_to_live"] <= 0:
        faults.append("time_to_live must be above 0")
    if not os.path.isabs(parameters["path"]):
        faults.append("path must be absolute")
    result = {"run_id": holder.get("run_id"), "held": False, "lease": None}
    if faults:
        return {**result, "failed": True, "msg": f"Wrong parameters: {'; '.join(faults)}."}

    path = parameters["path"]
    try:
        verdict, current, wanted = apply(parameters, check_mode)
    except (OSError, ValueError) as problem:
        message = f"The lease {path} can't be used: {problem}. If no other run is in progress, remove the file."
        return {**result, "failed": True, "msg": message}

    decision = verdict["decision"]
    result.update(verdict, lease=wanted, held=parameters["state"] == "acquired" and decision != "refuse")
    if decision == "refuse":
        message = (
            f"Another run is in progress: the lease {path} is {verdict['reason']}. Nothing was changed. "
            "Wait for that run to finish."
        )
        return {**result, "failed": True, "msg": message, "other_run": describe(current or {}, node_clock())}
    result.update(changed=decision in DONE, done=[DONE[decision].format(**verdict)] if decision in DONE else [])
    if decision in DONE:
        result["diff"] = {"before": summary(current), "after": summary(wanted)}
    return result
