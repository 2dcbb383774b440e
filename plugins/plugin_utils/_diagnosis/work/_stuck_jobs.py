# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that look busy but do no work, because their jobs hang, run twice or leave the GPUs unused. Pure."""

from __future__ import annotations

import collections
import typing as t

from ....module_utils._observation.schema import JobTime, Observation
from ..._base import _text
from ..._findings import _findings
from ..._findings._catalogue import Severity
from ..._findings._findings import Finding
from .. import _commands
from .._activity import Period
from . import _legacy_make, _log_messages, _recurring_errors

HUNG = "A job hangs"
UNUSED = "The node's jobs do not use its GPU"
REPEATED = "The node runs the same training several times at once"
SHOWN_JOBS = 3


def state_of(job: JobTime) -> str:
    """Return a key that stays the same for as long as the job uses no CPU time."""
    return f"{job['pid']}:{job['start_ticks']}:{job['cpu_ticks']}"


def job_periods(observation: Observation, earlier: t.Mapping[str, Period], now: float) -> dict[str, Period]:
    """Return since when each job has used no CPU time. A job without any runs on a kernel that does not count it."""
    states = [state_of(job) for job in observation["job_times"] if job["cpu_ticks"]]
    # The same CPU time also proves that the job stood still between the checks, however far apart they are.
    return {
        state: Period(since=min(now, earlier[state]["since"]) if state in earlier else now, seen=now)
        for state in states
    }


def hung_jobs(name: str, observation: Observation, periods: t.Mapping[str, Period], limit: float) -> Finding | None:
    """Return a finding if jobs have stood still for `limit` seconds. It is minor while another job makes progress."""
    lengths = {state: period["seen"] - period["since"] for state, period in periods.items()}
    hung = [job for job in observation["job_times"] if 0 < limit <= lengths.get(state_of(job), 0.0)]
    if not hung:
        return None
    evidence = [
        f"its {job['kind']} job with PID {job['pid']} has used no CPU time for "
        f"{_text.format_duration(lengths[state_of(job)])}"
        for job in hung[:SHOWN_JOBS]
    ]
    evidence += [f"and {len(hung) - SHOWN_JOBS} more"] * (len(hung) > SHOWN_JOBS)
    return _legacy_make.make(
        "NO_WORK",
        name,
        evidence,
        severity="high" if len(hung) == len(observation["job_times"]) else "medium",
        summary=HUNG,
        remedy="Find out what the job waits for. If it can't go on, kill it. The command shows its traceback.",
        first=_commands.traceback_command(observation, hung[0]["pid"]) or _commands.log_command(observation),
    )


def repeated_trainings(name: str, observation: Observation) -> Finding | None:
    """Return a minor finding if trainings have the same command line, and so write the same files."""
    pids = collections.defaultdict(list)
    for job in observation["job_times"]:
        if job["kind"] == "training" and job["command_digest"]:
            pids[job["command_digest"]].append(str(job["pid"]))
    copies = max(pids.values(), key=len, default=[])
    if len(copies) < 2:
        return None
    return _legacy_make.make(
        "NO_WORK",
        name,
        [f"{len(copies)} trainings have the same command line: PIDs {_text.join_names(copies, SHOWN_JOBS)}"],
        severity="medium",
        summary=REPEATED,
        remedy="They probably overwrite each other's model. Keep the oldest, and kill the others.",
        first=_findings.command_on_node(["ps", "-ww", "-o", "pid,etime,args", "-p", ",".join(copies)]),
    )


def unused_gpus(name: str, observation: Observation, seconds: float, severity: Severity) -> Finding:
    """Return a finding about ready GPUs that no process has used for this many seconds, although jobs have run."""
    evidence = f"jobs have run, but no process used a GPU at any check in the last {_text.format_duration(seconds)}"
    remedy = (
        "Read the end of the node's log for jobs that fall back to the CPU or fail at once. If it is meant to run CPU "
        "jobs only, mute this finding for the node."
    )
    logged = _recurring_errors.related_entry(observation, _log_messages.WORK.pattern)
    show_log = _commands.log_command(observation)
    return _legacy_make.make(
        "NO_WORK", name, [evidence, *logged], severity=severity, summary=UNUSED, remedy=remedy, first=show_log
    )
