# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The third outcome: do a worker's jobs use its GPU and CPU? Pure."""

import typing as t

from ....module_utils._observation.schema import JobTime, Observation, ProbeName
from ..._base import _text
from ..._facts import _status
from ..._findings import _findings
from ..._findings._findings import Finding
from .. import _activity, _commands
from .._activity import Period
from .._view import ClusterView
from ..node import _gpus
from . import _leader_port, _leaders_list, _logs, _requests, _shares
from ._workers import Work, disabled_work, takes_work, work_of

#: An empty queue and CPU jobs are no faults, unless GPUs stay unused for this multiple of `p2p_idle_limit`.
LONG_IDLE_FACTOR = 6  # NO_WORK.gpu_unused
#: A running self-play job has failed if it has saved no games for this long.
UNSAVED_SECONDS = 21600.0  # NO_WORK.hung_job
SHOWN_JOBS = 3
# Without these probes, it is unknown whether a node has ready GPUs that are idle.
_GPU_PROBES: frozenset[ProbeName] = frozenset(("jobs", "gpus", "orchestrator", "torch"))


class _HungJob(t.NamedTuple):
    job: JobTime
    symptom: str


def check_progress(view: ClusterView) -> t.Iterator[Finding]:
    """Report jobs that use no CPU time, or save no games."""
    work = work_of(view)
    for name, node in work.nodes.items():
        if hung := _hung_jobs(view, work, name):
            evidence = [f"its {job['kind']} job with PID {job['pid']} has {symptom}" for job, symptom in hung]
            if len(hung) > 1:
                evidence.insert(0, f"{len(hung)} of its {len(node['job_times'])} jobs hang")
            command = _commands.traceback_command(node, hung[0].job["pid"]) or _commands.log_command(node)
            yield _findings.make("NO_WORK.hung_job", name, evidence[:SHOWN_JOBS], first=command)


def _hung_jobs(view: ClusterView, work: Work, name: str) -> list[_HungJob]:
    """Return the jobs that hang, unless they are a small share of the node's self-play."""
    states, jobs = view.activity["job_states"].get(name, {}), work.nodes[name]["job_times"]
    hung = []
    for job in jobs if work.limit < float("inf") else ():
        still, unsaved = _activity.length(states.get(_activity.job_state(job))), job["unsaved_seconds"] or 0.0
        if still >= work.limit:
            hung.append(_HungJob(job, f"used no CPU time for {_text.format_duration(still)}"))
        elif unsaved >= UNSAVED_SECONDS:
            hung.append(_HungJob(job, f"saved no games for {_text.format_duration(unsaved)}"))
    selfplay = sum(job["kind"] == "selfplay" for job in jobs)
    is_only_selfplay = all(job["kind"] == "selfplay" for job, _symptom in hung)
    # RingRift kills a single self-play job that hangs, while the others keep the GPU busy.
    is_minor = is_only_selfplay and len(hung) < len(jobs) and not _shares.is_too_many(len(hung), selfplay)
    return [] if is_minor else hung


def unused_gpus(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each node whose jobs leave its GPUs unused."""
    for name, node in work.nodes.items():
        unused = _activity.length(view.activity["unused"].get(name))
        is_explained = _activity.length(view.activity["idle"].get(name)) >= work.limit or _hung_jobs(view, work, name)
        if unused >= LONG_IDLE_FACTOR * work.limit and not is_explained:
            evidence = [f"jobs have run, but no GPU computed at any check in the last {_text.format_duration(unused)}"]
            logged = _logs.current_error(node)
            command = _commands.quote_command(node, logged.text)
            yield name, _findings.make("NO_WORK.gpu_unused", name, [*evidence, *logged.evidence], first=command)


def computes(view: ClusterView, work: Work, name: str, _since: float = 0.0) -> bool:
    """Return whether a GPU of the node is known to compute, or the node has none any more."""
    node, host = work.nodes[name], view.cluster["hosts"][name]
    gpus = _gpus.count(node, host)
    return gpus is None or (gpus["ready"] > 0 and not _gpus.are_unused(node, host))


def idle_gpus(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each node whose ready GPUs have no job, unless another rule reports why it gets none."""
    for name, node in work.nodes.items():
        seconds = _activity.length(view.activity["idle"].get(name))
        is_unserved = work.queue and _activity.length(view.activity["unserved"].get(name)) >= work.limit
        if seconds < work.limit or _leaders_list.is_refused(view, work, name):
            continue
        evidence = [f"no job lasted on it at any check in the last {_text.format_duration(seconds)}"]
        waiting = sum(items["waiting"] for items in work.types.values())
        if held := _held_memory(node):
            evidence.append(f"{held} MiB of GPU memory are in use")
            yield name, _findings.make("NO_WORK.held_memory", name, evidence)
        elif is_unserved or _leader_port.is_reported(view, work, name):
            continue
        elif work.queue and not waiting and seconds < LONG_IDLE_FACTOR * work.limit:
            yield name, _findings.make("NO_WORK.nothing_waits", name, evidence)
        else:
            evidence += [f"{_text.pluralize(waiting, 'item')} waiting on the leader"] if work.queue else []
            yield name, _requests.explained(view, work, name, "NO_WORK.idle_gpu", evidence)


def has_job(view: ClusterView, work: Work, name: str, _since: float) -> bool:
    """Return whether a node is known to work. A job that has only just started may be about to fail."""
    node = work.nodes[name]
    if None in node["jobs"].values():
        return False
    is_used_by_others = not any(node["jobs"].values()) and computes(view, work, name)
    return is_used_by_others or work.has_uncounted_work(name) or not _gpus.has_no_lasting_job(node)


def is_no_longer_idle(view: ClusterView, work: Work, name: str, since: float) -> bool:
    """Return whether a node is known to work, or need not."""
    return not work.starts_selfplay(name) or has_job(view, work, name, since)


def last_work(view: ClusterView, work: Work) -> dict[str, float]:
    """Return when a check last saw each node's GPUs with a job."""
    result = {name: moment for name, moment in view.earlier["worked_at"].items() if name in view.members}
    for name, node in work.nodes.items():
        if _gpus.count(node, view.cluster["hosts"][name]) and has_job(view, work, name, 0.0):
            result[name] = work.now
    return result


def not_seen_working(view: ClusterView, work: Work) -> t.Iterator[str]:
    """Yield each node that is idle while work for it waits, unless a recent check shows that it is between two jobs."""
    for name in work.nodes if work.limit < float("inf") else ():
        is_idle = name in view.activity["idle"] and view.activity["idle"][name]["seen"] == work.now
        has_worked = abs(work.now - view.activity["worked_at"].get(name, 0.0)) <= _activity.MAX_GAP
        disabled = disabled_work(view.cluster["hosts"][name])
        is_idle = is_idle and not work.nodes[name]["is_cordoned"]
        if is_idle and not has_worked and any(work.waiting_for(name, kind) for kind in work.types.keys() - disabled):
            yield name


def _held_memory(node: Observation) -> int:
    """Return the MiB that other processes hold on a GPU. After its first gauntlet, the orchestrator keeps some."""
    gpus = node["gpus"]
    used = max((gpu["used_mib"] or 0 for gpu in gpus["found"]), default=0) if gpus else 0
    return used if gpus and used >= _gpus.IDLE_MIB and not gpus["only_orchestrator"] else 0


def job_states(view: ClusterView, work: Work) -> dict[str, dict[str, Period]]:
    """Return since when each job has used no CPU time. A job without any runs on a kernel that does not count it."""
    result = {name: states for name, states in view.earlier["job_states"].items() if name in view.members}
    for name, node in view.observed.items():
        if "jobs" not in node["errors"]:
            # The same CPU time also proves that the job stood still between the checks, however far apart they are.
            since = {state: min(work.now, period["since"]) for state, period in result.get(name, {}).items()}
            current = [_activity.job_state(job) for job in node["job_times"] if job["cpu_ticks"] and name in work.nodes]
            result[name] = {state: Period(since=since.get(state, work.now), seen=work.now) for state in current}
    return {name: states for name, states in result.items() if states}


def idle_periods(view: ClusterView, work: Work) -> dict[str, Period]:
    """Return since when each worker's GPUs have had no job."""
    return _periods(view, work, view.earlier["idle"], _gpus.has_no_lasting_job)


def unused_periods(view: ClusterView, work: Work) -> dict[str, Period]:
    """Return since when each worker's GPUs have not computed, whether or not jobs run."""
    return _periods(view, work, view.earlier["unused"], lambda _node: True)


def _periods(
    view: ClusterView, work: Work, earlier: t.Mapping[str, Period], applies: t.Callable[[Observation], bool]
) -> dict[str, Period]:
    """Extend the periods of the nodes whose GPUs are unused. A node that could not be checked keeps its period."""
    halted = {name for name, node in view.observed.items() if node["halted"] or work.is_halted}
    result = {name: period for name, period in earlier.items() if name in view.members and name not in halted}
    for name, node in work.nodes.items():
        host = view.cluster["hosts"][name]
        if node["is_cordoned"]:
            result.update({name: _activity.paused(result[name], work.now)} if name in result else {})
        elif _GPU_PROBES.isdisjoint(_status.failed_probes(node)) and None not in node["jobs"].values():
            period = result.pop(name, None)
            is_unused = _gpus.are_unused(node, host) and not work.has_uncounted_work(name)
            may_be_idle = not work.starts_selfplay(name) and _gpus.has_no_lasting_job(node)
            if is_unused and takes_work(node, host) and applies(node) and not may_be_idle:
                result[name] = _activity.extended(period, work.now, work.limit)
    return result
