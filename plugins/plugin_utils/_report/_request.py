# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive from a run's request the requests that repeat, continue or undo it. Pure."""

import posixpath
import shlex

from .._base import _tasks, _text
from .._base._request import COMMAND_PREFIX, Playbook, Request
from .._records._types import PreviousCode, ReportedRun

# `next` offers a wait of this length. RingRift kills a training after four hours, but another one may overlap it.
LONG_WAIT = "6h"


def of(run: ReportedRun) -> Request:
    """Return the request of a run. Reports before 2.0.0 have its parts in separate keys."""
    if "request" in run:
        return Request.from_stored(run["request"])
    flags: dict[Playbook, object] = {
        "diagnose": run.get("diagnose_only"),
        run.get("task", "stabilize"): run.get("task"),
        "rollback": run.get("rollback"),
        "recover": run.get("recovers"),
        "protect": run.get("protects"),
    }
    return Request(
        next((task for task, applies in flags.items() if applies), "stabilize"),
        words(run.get("limit")),
        leader=run.get("leader", ""),
        gone=words(run.get("gone")),
        survivors=words(run.get("survivors")),
        tag_options=tuple(run.get("tag_options", ())),
    )


def words(text: str | None) -> tuple[str, ...]:
    """Return the items of a list that is written with commas."""
    return tuple(text.split(",")) if text else ()


def after_preview(run: ReportedRun) -> Request:
    """Return the request that makes the changes which a preview or a diagnosis has shown. It follows the saved plan."""
    request = of(run)._replace(plan=run.get("plan", ""))
    return request._replace(task="stabilize") if request.only_diagnoses else request


def remainder(run: ReportedRun) -> Request:
    """Return the request for what a run has left to do. Repeating it does nothing twice, and gives no other commit."""
    request, progress = of(run)._replace(plan=""), run.get("progress")
    if not progress or run["check_mode"]:
        return request
    if "restart" in progress["goals"]:
        names = tuple(sorted(progress["remaining"], key=_text.natural_key))
        request = request._replace(nodes=names) if names else without_restart(request)
    if "commit" in progress:
        request = request._replace(revision=short(progress["commit"]))
    return request._replace(run=run["undoes"]) if request.traits.undoes_runs and run.get("undoes") else request


def without_restart(request: Request) -> Request:
    """Return the request without a restart of healthy nodes."""
    return request._replace(task="stabilize") if request.traits.restarts else request


def undo(run: ReportedRun) -> Request:
    """Return the request that undoes a run and the earlier runs of its update. It gives up only self-play."""
    busy = "" if run.get("stored_busy", "keep_trainings") == "keep_trainings" else "keep_trainings"
    return reversal(run.get("first_run") or run["id"], run.get("previous_code"))._replace(busy=busy)


def reversal(first_run: str, previous_code: PreviousCode | None) -> Request:
    """Return the update to the previous code if that is given, or else the rollback of `first_run` and later runs."""
    if previous_code:
        return Request("update", tuple(previous_code["nodes"]), revision=previous_code["commit"])
    return Request("rollback", run=first_run)


def short(commit: str) -> str:
    """Return a commit's ID as the table of nodes prints it."""
    return commit[:7]


def respelled(text: str, folder: str | None) -> str:
    """Return a text whose commands name each playbook by its path in `folder`, unless that is None."""
    if folder is None:
        return text
    for name in _tasks.TASKS:
        path = shlex.quote(posixpath.join(folder, f"{name}.yml"))
        text = text.replace(f"{COMMAND_PREFIX}{name}", f"ansible-playbook {path}")
    return text
