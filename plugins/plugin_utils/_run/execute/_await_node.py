# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe a node that a task has skipped for its jobs, and start an ordinary run on it once it is free."""

from __future__ import annotations

import fcntl
import os
import time
import typing as t

from ....module_utils._service.busy import BusyPolicy
from ..._base import _text
from ..._base._task_results import BusyResult
from ..._report import _job_text, _report_files, _result
from ..._report._run_types import NodeWork
from ..._report._types import Report
from .._types import NodeWait
from . import _later_runs, _long_wait, _modules
from ._node_steps import ModuleCaller


def step(
    name: str,
    work: NodeWork,
    call: ModuleCaller,
    directory: str,
    first: Report,
    deadline: float,
    wait: NodeWait,
    show: t.Callable[[str], None] = lambda _status: None,
) -> NodeWait:
    """Take the next step for one node, and return the new state of its wait. `show` announces a step of minutes."""
    later = _report_files.reports_after(directory, first["run"]["id"])
    if _long_wait.stop_reasons(first, later):
        return {**wait, "finished": True}
    service, now = work["service"], time.time()
    probe = _modules.orchestrator_busy(
        {
            "name": service["name"],
            "manager": service["manager"],
            "supervisor_command": service["supervisor_command"],
            "port": service["port"],
            "busy": t.cast(BusyPolicy, first["run"]["busy"]),
            "spares_jobs": work["spares_jobs"],
            "service_files": {},
            "urgent": work["urgent"] and work["back"] is not None,
        }
    )
    result = t.cast(BusyResult, call(probe.module, probe.arguments, False))
    # A probe that has failed proves nothing, so the wait goes on.
    if result.get("busy") is False and now >= wait.get("retry_at", 0.0):
        show(f"{name} is free, and gets its run")
        return _run_unless_taken(name, directory, first, {**wait, "free_at": wait.get("free_at") or now}, deadline)
    jobs = result.get("jobs")
    status = _job_text.waiting_for(name, jobs) if jobs else f"waiting to check {name} again"
    return {**wait, "status": status, "free_at": None, "finished": now >= deadline}


def _run_unless_taken(name: str, directory: str, first: Report, wait: NodeWait, deadline: float) -> NodeWait:
    """Make the node's run, unless that of another node is in progress. The lease would refuse a second one."""
    folder = os.open(os.path.join(directory, first["run"]["id"]), os.O_RDONLY)
    try:
        try:
            fcntl.flock(folder, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return {**wait, "finished": False}
        later = _report_files.reports_after(directory, first["run"]["id"])
        if _long_wait.stop_reasons(first, later):
            return {**wait, "finished": True}
        names = _long_wait.nodes_of_run(name, _long_wait.progress(first, later))
        output = _later_runs.repeat(names, _long_wait.variables(first))
        runs = _long_wait.own_runs(first, _report_files.reports_after(directory, first["run"]["id"]))
    finally:
        os.close(folder)
    if len(runs) == len(_long_wait.own_runs(first, later)):
        return {**wait, "finished": True, "error": f"its run has ended without a report: {_text.one_line(output)}"}
    if name not in _result.remaining(runs[-1], "jobs"):
        return {**wait, "finished": True, "status": f"{name} became free. {_result.sentence(runs[-1])}"}
    now = time.time()
    return {**wait, "free_at": None, "retry_at": now + _long_wait.RETRY_SECONDS, "finished": now >= deadline}
