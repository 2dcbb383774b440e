# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe a node that a task has skipped for its jobs, and start an ordinary run on it once it is free."""

import fcntl
import os
import time
import typing as t

from ....module_utils._service.busy import BusyPolicy
from ..._base import _text
from ..._base._task_results import BusyResult
from ..._records._run_types import NodeWork
from ..._records._types import Report
from ..._report import _job_text, _report_files, _result
from .._types import NodeWait
from ..calls import _modules
from ..calls._node_steps import ModuleCaller
from ..plan import _cordon
from . import _later_runs, _long_wait


def step(
    name: str,
    work: NodeWork | None,
    call: ModuleCaller,
    directory: str,
    first: Report,
    deadline: float,
    wait: NodeWait,
    has_cordon: bool = False,
    show: t.Callable[[str], None] = lambda _status: None,
) -> NodeWait:
    """Take the next step for one node, and return the new state of its wait. `show` announces a step of minutes."""

    def set_cordon(state: t.Literal["present", "absent"]) -> None:
        cordon = _modules.orchestrator_cordon({"state": state})
        if has_cordon:
            call(cordon.module, cordon.arguments, False)

    later = _report_files.reports_after(directory, first["run"]["id"])
    now, is_stopped = time.time(), bool(_long_wait.stop_reasons(first, later))
    if is_stopped or now >= deadline:
        set_cordon("absent")
        return {**wait, "finished": True, "is_stopped": is_stopped}
    reasons = {other: why["reason"] for other, why in _long_wait.progress(first, later)["remaining"].items()}
    if reasons.get(name) != "jobs":
        # The run of another node takes this one along.
        return {**wait, "finished": reasons.get(name) != "held" or "jobs" not in reasons.values()}
    if _cordon.is_due(wait.get("cordoned_at", 0.0), now):
        set_cordon("present")
        wait = {**wait, "cordoned_at": now}
    # Without a plan for the node, only its run can check for jobs.
    result = _probe(work, call, first) if work else BusyResult(busy=False)
    # A probe that has failed proves nothing, so the wait goes on.
    if result.get("busy") is False and wait.get("retry_at", 0.0) <= time.time() < deadline:
        show(f"{name} is free, and gets its run")
        wait = _run_unless_taken(name, directory, first, {**wait, "free_at": wait.get("free_at") or now})
        set_cordon("absent" if wait["finished"] else "present")
        return wait
    jobs = result.get("jobs")
    status = _job_text.waiting_for(name, jobs) if jobs else f"waiting to check {name} again"
    return {**wait, "status": status, "free_at": None, "finished": False}


def _probe(work: NodeWork, call: ModuleCaller, first: Report) -> BusyResult:
    service = work["service"]
    probe = _modules.orchestrator_busy(
        {
            "name": service["name"],
            "manager": service["manager"],
            "supervisor_command": service["supervisor_command"],
            "port": service["port"],
            "busy": t.cast(BusyPolicy, first["run"]["busy"]),
            "service_files": {},
            "urgent": False,
        }
    )
    return t.cast(BusyResult, call(probe.module, probe.arguments, False))


def _run_unless_taken(name: str, directory: str, first: Report, wait: NodeWait) -> NodeWait:
    """Make the node's run, unless that of another node is in progress. The lease would refuse a second one."""
    folder = os.open(os.path.join(directory, first["run"]["id"]), os.O_RDONLY)
    try:
        try:
            fcntl.flock(folder, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return {**wait, "finished": False}
        later = _report_files.reports_after(directory, first["run"]["id"])
        if _long_wait.stop_reasons(first, later):
            return {**wait, "finished": True, "is_stopped": True}
        names = _long_wait.nodes_of_run(name, _long_wait.progress(first, later))
        output = _later_runs.repeat(names, _long_wait.variables(first))
        runs = _long_wait.own_runs(first, _report_files.reports_after(directory, first["run"]["id"]))
    finally:
        os.close(folder)
    if len(runs) == len(_long_wait.own_runs(first, later)):
        error = f"its run has ended without a report: {_text.one_line(output)}"
        return {**wait, "finished": True, "is_stopped": True, "error": error}
    wait = {**wait, "later_runs": len(runs), "later_results": _long_wait.later_results(first, runs)}
    if name not in _result.remaining(runs[-1], "jobs"):
        status = f"{name} became free. {_result.sentence(runs[-1])}"
        return {**wait, "finished": True, "is_stopped": bool(_long_wait.stop_reasons(first, runs)), "status": status}
    retry_at = time.time() + _long_wait.RETRY_SECONDS
    return {**wait, "free_at": None, "retry_at": retry_at, "finished": False}
