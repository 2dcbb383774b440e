# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report connected nodes that get no work. `_queue` reports the work that stands still on the leader. Pure."""

from __future__ import annotations

import math
import statistics
import typing as t

from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._cluster.work_queue import ABANDONED_SECONDS, WorkQueue
from ....module_utils._observation.schema import Observation, ProbeName
from ..._base import _text
from ..._base._host import Host
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._observation import _failure_detector, _status
from ..._observation._facts import Observations, has_no_job, is_upstream, process_age
from ..._plan._types import NatStatus
from .. import _activity, _commands, _view
from .._activity import Activity, LeadersList, Period
from .._leader_log import LeaderLog
from ..node import _gpus
from ..node._crashes import LOOP_SECONDS
from . import (
    _false_load,
    _legacy_make,
    _log_messages,
    _misjudged_cluster,
    _queue,
    _recurring_errors,
    _refusals,
    _stuck_jobs,
    _unclaimed_work,
    _wrong_work,
)
from ._queue import LeadersQueue

# From these percentages, RingRift's orchestrator reports itself as unhealthy, unless the operator has changed them.
DISK_PERCENT, MEMORY_PERCENT = 70.0, 75.0
# It reads the same figures as the check, so its memory use is wrong if it is this many percentage points higher.
WRONG_MEMORY_POINTS = 30.0
UNHEALTHY = "The node tells the leader that it is unhealthy, so the leader sends it no jobs"
REFUSED = "The leader refuses the node's requests for work until the leader restarts"
NOTHING_WAITS = "A ready GPU has no job, and no work is waiting"
CREATES_NONE = "A ready GPU has no job, because the leader fails to create work"
LEADERLESS = "The node mostly knows no leader, and only asks for work while it knows one"
WRONG_LEADER = "The node follows the wrong leader, so it gets no work"
DEAD_TRAINING = "The node asks for no work, because it counts a training that no longer runs"
NOT_DIALLED = "No node can connect to this one, so it knows no leader and gets no work"
# A node is reported if it named no leader in all but one of this many checks, with a process that was this old.
LEADERLESS_CHECKS, SETTLED_SECONDS = 5, 300.0
# A follower learns of the leader with each heartbeat, every 15 s.
LOST_LEADER_SECONDS = 120.0
# By this age, an orchestrator has dropped the records of jobs that ended before its start.
CLEANUP_SECONDS = 60.0
# An empty queue and CPU jobs are no faults, unless GPUs stay idle for this multiple of `p2p_idle_limit`.
LONG_IDLE_FACTOR = 6
# Without these probes, it is unknown whether a node has ready GPUs that are idle.
GPU_PROBES: frozenset[ProbeName] = frozenset(("jobs", "gpus", "orchestrator", "torch"))


def find(
    cluster: Cluster,
    connected: Observations,
    queue: LeadersQueue | None,
    earlier: Activity,
    idle_limit: float,
    nat: t.Mapping[str, NatStatus],
    log: LeaderLog,
) -> tuple[list[Finding], Activity]:
    """Return the findings, and the activity for the next check. `queue` is the result of `_queue.leaders_queue`."""
    nodes = {name: observation for name, observation in connected.items() if is_upstream(observation)}
    if not nodes:
        return [], earlier
    # The median ignores a node with a wrong clock.
    now = statistics.median_low(observation["time"] for observation in nodes.values())
    is_halted = is_cluster_halted(cluster, nodes, queue[0] if queue else None)
    # A halted node is idle on purpose.
    active = {name: observation for name, observation in nodes.items() if not (is_halted or observation["halted"])}
    unused = [name for name, observation in active.items() if _has_unused_gpus(observation, cluster["hosts"][name])]
    idle = [name for name in unused if has_no_job(nodes[name])]
    # These keep their periods.
    unchecked = cluster["hosts"].keys() - {name for name, seen in nodes.items() if _knows_gpu_use(seen, queue)}
    job_states = {name: states for name, states in earlier["job_states"].items() if name in cluster["hosts"]}
    for name, observation in nodes.items():
        if "jobs" not in observation["errors"]:
            periods = _stuck_jobs.job_periods(observation, job_states.get(name, {}), now)
            job_states[name] = periods if name in active else {}
    leaders_list = _leaders_list(cluster, queue, earlier, now)
    waiting = _queue.waiting_periods(queue[1], earlier, nodes, now, leaders_list) if queue else earlier["waiting"]
    checked = {name: observation for name, observation in active.items() if name not in unchecked}
    activity: Activity = {
        **earlier,
        "idle": _periods(idle, unchecked, earlier["idle"], now, idle_limit),
        "unused": _periods(unused, unchecked, earlier["unused"], now, idle_limit),
        "false_load": {
            **{name: period for name, period in earlier["false_load"].items() if name in unchecked},
            **_false_load.periods(checked, unused, earlier["false_load"], now, idle_limit),
        },
        "job_states": {name: states for name, states in job_states.items() if states},
        "waiting": waiting,
        "trained_at": _queue.last_training(earlier, nodes, now),
        "leaders_list": leaders_list,
        "leaderless": _leaderless_checks(cluster, nodes, earlier) if queue else earlier["leaderless"],
    }
    if is_halted:
        return [], {**activity, "idle": {}, "unused": {}, "false_load": {}, "job_states": {}, "waiting": {}}
    findings, working = [], _queue.nodes_with_internal_work(queue, nodes) if queue else set()
    leaders_report = _view.report_of(queue[0], nodes) if queue else None
    for name, observation in active.items():
        period = activity["idle"].get(name) if name in idle else None
        idle_for = now - period["since"] if period else 0.0
        finding = _unhealthy(name, observation, cluster["hosts"][name], name in working)
        finding = finding or _dead_training(name, observation, cluster["hosts"][name])
        finding = finding or (_refused(name, cluster, activity["leaders_list"], nodes) if queue else None)
        finding = finding or (_not_dialled(name, observation, cluster, nat.get(name)) if queue else None)
        finding = finding or _false_load.find(name, observation, activity["false_load"].get(name), idle_limit)
        obstacle = _leaderless(name, activity["leaderless"].get(name, []))
        if queue and _takes_work(observation, cluster["hosts"][name]):
            obstacle = _refusals.find(name, cluster["hosts"][name], log.refusals, queue[1]) or obstacle
            obstacle = _lost_leader(name, observation, queue) or obstacle
            obstacle = _absent_leader(name, observation, queue, cluster, nodes) or obstacle
            obstacle = obstacle or _misjudged_cluster.find_on_worker(name, observation, queue[0], leaders_report)
            obstacle = _wrong_work.unseen_gpu(name, observation, cluster["hosts"][name]) or obstacle
        if not finding and 0 < idle_limit <= idle_for:
            finding = _idle(name, observation, idle_for, idle_limit, queue, leaders_report)
            finding["evidence"] += _unclaimed_work.explain({name: observation}, log)
            if not _activity.spans_checks(earlier["idle"].get(name)):
                finding["evidence"][0] += " (only two checks; jobs may have run between them)"
            if obstacle and finding["severity"] == "high":
                finding = {**obstacle, "severity": "high"}
            elif obstacle and obstacle["severity"] == "medium":
                finding = obstacle
        # Two checks may both fall between jobs, or into their starts.
        stays_unused = name in unused and _activity.spans_checks(earlier["unused"].get(name))
        busy = _busy_without_work(name, observation, stays_unused, activity, idle_limit)
        selfplay_jobs, show_log = observation["jobs"].get("selfplay") or 0, _commands.log_command(observation)
        misused = _wrong_work.disabled_selfplay(name, cluster["hosts"][name], selfplay_jobs, show_log)
        misused = misused or (_wrong_work.disabled_training(name, cluster, queue, nodes) if queue else None)
        finding = finding or _most_severe(busy, obstacle, misused)
        findings += [finding] if finding else []
    if queue is None:
        return findings, activity
    is_explained = any(finding["summary"] == CREATES_NONE for finding in findings)
    if _queue.lacks_history(queue, leaders_report):
        findings.append(_queue.missing_history(queue[0]))
    elif not (is_explained or _queue.has_just_taken_over(leaders_list, now)):
        findings += _queue.unfilled_queue(queue, leaders_report, idle_limit)
    workers = {name: node for name, node in active.items() if _takes_work(node, cluster["hosts"][name])}
    findings += _queue.find_stuck(
        queue, activity, now, cluster, idle_limit, _queue.Workers(workers, log, leaders_report)
    )
    return findings + _queue.find(queue, cluster, nodes), activity


def is_cluster_halted(cluster: Cluster, nodes: Observations, leader: str | None) -> bool:
    """Return whether the leader or every worker is halted. RingRift's emergency halt only stops one machine."""
    halted = {name for name, observation in nodes.items() if observation["halted"]}
    workers = {name for name, observation in nodes.items() if _takes_work(observation, cluster["hosts"][name])}
    return leader in halted or bool(halted and workers <= halted)


def _knows_gpu_use(observation: Observation, queue: LeadersQueue | None) -> bool:
    """Return whether the check can tell if the node's GPUs are idle. Only the queue shows a gauntlet."""
    needs_queue = observation["gpus"] is not None and observation["gpus"]["only_orchestrator"]
    return GPU_PROBES.isdisjoint(_status.failed_probes(observation)) and bool(queue or not needs_queue)


def _takes_work(observation: Observation, host: Host) -> bool:
    view = observation["view"]
    is_worker = len(_disabled_work(host)) < 2 and not (host["coordinator"] or "coordinator" in (host["role"] or ""))
    return is_worker and not (view and (view["capabilities"] == [] or view["role"] == "leader"))


def _leaderless_checks(cluster: Cluster, nodes: Observations, earlier: Activity) -> dict[str, list[bool]]:
    """Add this check, in which the cluster has a leader. A process that has just started may not know it yet."""
    checks = {name: results for name, results in earlier["leaderless"].items() if name in cluster["hosts"]}
    for name, observation in nodes.items():
        view, is_settled = observation["view"], (process_age(observation) or 0.0) >= SETTLED_SECONDS
        if not (is_settled and _takes_work(observation, cluster["hosts"][name])):
            checks.pop(name, None)
        elif view and view["answers"]:
            checks[name] = [*checks.get(name, ()), not any(view["leaders_seen"])][-LEADERLESS_CHECKS:]
    return {name: results for name, results in checks.items() if any(results)}


def _leaderless(name: str, checks: t.Sequence[bool]) -> Finding | None:
    """Return a minor finding. The node's requests for work are merely late, unless its GPU stays idle."""
    if sum(checks) < LEADERLESS_CHECKS - 1:
        return None
    evidence = f"it named no leader in {sum(checks)} of its last {len(checks)} checks, although the cluster had one"
    return _leaderless_finding(name, [evidence], "low")


def _lost_leader(name: str, observation: Observation, queue: LeadersQueue) -> Finding | None:
    """Return a finding if the node has not seen the running leader for minutes, which one check can tell."""
    report = observation["self_reports"].get(name)
    seconds = min((report["leaderless_seconds"] or 0.0) if report else 0.0, queue[1]["leader_uptime"] or 0.0)
    # The node's own counter keeps running while it only learns of the leader from heartbeats, so its log is needed.
    if "journal" in observation["errors"]:
        return None
    seconds = min(seconds, observation["time"] - (observation["journal"]["adopted_at"] or 0.0))
    if seconds < LOST_LEADER_SECONDS or (observation["view"] and any(observation["view"]["leaders_seen"])):
        return None
    evidence = f"it has seen no leader for {_text.format_duration(seconds)}, although {queue[0]} leads"
    return _leaderless_finding(name, [evidence, *_recurring_errors.related_entry(observation, "leader")], "medium")


def _absent_leader(
    name: str, observation: Observation, queue: LeadersQueue, cluster: Cluster, nodes: Observations
) -> Finding | None:
    """Return a finding if a worker only names a leader that is not connected. LEADER_ASTRAY covers the voters."""
    named = observation["view"]["leaders_seen"] if observation["view"] else []
    # Gossip brings a former leader back for some time.
    has_settled = (queue[1]["leader_uptime"] or 0.0) >= SETTLED_SECONDS or not cluster["hosts"].keys() & set(named)
    if name in cluster["voters"] or not (named and has_settled) or {queue[0], *nodes} & set(named):
        return None
    evidence = f"it follows {_text.join_names(named, 3)}, but {queue[0]} leads"
    remedy = "Restart its orchestrator. If it returns to that leader, update its code."
    return _legacy_make.make(
        "NO_WORK",
        name,
        [evidence],
        severity="medium",
        summary=WRONG_LEADER,
        remedy=remedy,
        first=_catalogue.RESTART_NODE,
    )


def _leaderless_finding(name: str, evidence: t.Sequence[str], severity: _catalogue.Severity) -> Finding:
    remedy = "Restart its orchestrator. If that does not help, check that it and the leader reach each other's port."
    return _legacy_make.make(
        "NO_WORK", name, evidence, severity=severity, summary=LEADERLESS, remedy=remedy, first=_catalogue.RESTART_NODE
    )


def _not_dialled(name: str, observation: Observation, cluster: Cluster, nat: NatStatus | None) -> Finding | None:
    """Return a finding if the node's heartbeats arrive, but nothing reaches it directly or through a relay."""
    host, view = cluster["hosts"][name], observation["view"]
    if not (nat and view and view["answers"] and _takes_work(observation, host)):
        return None
    has_other_finding = nat["declared"] or nat["moved"] or nat["closed_by"]
    is_blocked = nat["asked"] >= _failure_detector.MIN_WITNESSES and not nat["reached"]
    if has_other_finding or not is_blocked or view["leaders_seen"] or view["relay_via"]:
        return None
    evidence = f"{nat['asked']} nodes could not connect to its port {host['port']}, although its heartbeats arrive"
    remedy = "Open the port in its firewall or at its provider. Otherwise set `nat_blocked: true` in its entry."
    first = _findings.command_on_node(["nft", "list", "ruleset"])
    return _legacy_make.make("NO_WORK", name, [evidence], summary=NOT_DIALLED, remedy=remedy, first=first)


def _has_unused_gpus(observation: Observation, host: Host) -> bool:
    knows_jobs = bool(observation["jobs"]) and None not in observation["jobs"].values()
    return knows_jobs and _gpus.are_unused(observation, host) and _takes_work(observation, host)


def _periods(
    names: t.Iterable[str], unchecked: t.Container[str], earlier: t.Mapping[str, Period], now: float, limit: float
) -> dict[str, Period]:
    kept = {name: period for name, period in earlier.items() if name in unchecked}
    return {**kept, **{name: _activity.extended(earlier.get(name), now, limit or math.inf) for name in names}}


def _busy_without_work(
    name: str, observation: Observation, has_unused_gpus: bool, activity: Activity, limit: float
) -> Finding | None:
    hung = _stuck_jobs.hung_jobs(name, observation, activity["job_states"].get(name, {}), limit)
    period = activity["unused"].get(name) if has_unused_gpus else None
    seconds = period["seen"] - period["since"] if period else 0.0
    severity: _catalogue.Severity = "high" if seconds >= LONG_IDLE_FACTOR * limit else "medium"
    unused = _stuck_jobs.unused_gpus(name, observation, seconds, severity) if 0 < limit <= seconds else None
    return _most_severe(hung, unused, _stuck_jobs.repeated_trainings(name, observation))


def _most_severe(*findings: Finding | None) -> Finding | None:
    return min(
        filter(None, findings), key=lambda finding: _catalogue.SEVERITIES.index(finding["severity"]), default=None
    )


def _disabled_work(host: Host) -> list[str]:
    return ["training"] * (host["training_enabled"] is False) + ["selfplay"] * (host["selfplay_enabled"] is False)


def _leaders_list(cluster: Cluster, queue: LeadersQueue | None, activity: Activity, now: float) -> LeadersList | None:
    earlier = activity["leaders_list"]
    uptime = queue[1]["leader_uptime"] if queue else None
    if queue is None or uptime is None:
        return earlier
    if earlier and earlier["leader"] == queue[0] and _activity.is_same_process(earlier["started_at"], now, uptime):
        disabled = _with_served_nodes(earlier["disabled"], cluster, queue[1], uptime)
        return {**earlier, "disabled": disabled, "new_processes": earlier["new_processes"] * (uptime < LOOP_SECONDS)}
    disabled = {name: _disabled_work(host) for name, host in cluster["hosts"].items()}
    # A restart soon after the takeover has left the old items no time either.
    is_successor = earlier is not None and (earlier["leader"] != queue[0] or _queue.has_just_taken_over(earlier, now))
    # A leader that was elected without a restart did not lead at the last check yet.
    took_over_at = max([now - uptime, *activity["check_times"]]) if is_successor else None
    has_restarted = uptime < LOOP_SECONDS and now - uptime > max(activity["check_times"], default=now)
    new_processes = earlier["new_processes"] + 1 if earlier and earlier["leader"] == queue[0] and has_restarted else 0
    return {
        "leader": queue[0],
        "started_at": now - uptime,
        "took_over_at": took_over_at,
        "new_processes": new_processes,
        "disabled": disabled,
    }


def _with_served_nodes(
    disabled: t.Mapping[str, list[str]], cluster: Cluster, queue: WorkQueue, uptime: float
) -> dict[str, list[str]]:
    """Correct the list for nodes that the leader has given work. Its own hosts file may have had the change first."""
    corrected = dict(disabled)
    for work_type, items in queue["types"].items():
        for name, age in items["running_on"].items():
            if name in cluster["hosts"] and age < min(uptime, ABANDONED_SECONDS):
                before = corrected.get(name, _disabled_work(cluster["hosts"][name]))
                corrected[name] = [kind for kind in before if kind != work_type]
    return corrected


def _unhealthy(name: str, observation: Observation, host: Host, has_internal_work: bool) -> Finding | None:
    """Return a finding unless the node's own jobs explain its state. High load and memory use are normal then."""
    health = observation["health"]
    if not health or health["healthy"] is not False or not _takes_work(observation, host):
        return None
    disk, memory = health["disk_percent"] or 0.0, health["memory_percent"] or 0.0
    measured = observation["resources"]["memory_percent"]
    is_wrong = measured is not None and memory >= max(MEMORY_PERCENT, measured + WRONG_MEMORY_POINTS)
    if is_wrong and disk < DISK_PERCENT and has_no_job(observation):
        evidence = f"it reports that {memory:.0f} % of its memory is in use, but the kernel reports {measured:.0f} %"
        remedy = "Check again, in case a job has just ended. If the difference stays, update its code."
        return _legacy_make.make(
            "NO_WORK", name, [evidence], summary=UNHEALTHY, remedy=remedy, first=_catalogue.DIAGNOSE
        )
    if disk >= DISK_PERCENT:
        evidence, remedy = (
            f"its disk is {disk:.0f} % full",
            f"Free disk space until less than {DISK_PERCENT:.0f} % is used.",
        )
        command = ["du", "-xh", "-t", "1G", observation["orchestrator"]["path"] or "/"]
    elif memory >= MEMORY_PERCENT and has_no_job(observation) and not has_internal_work:
        evidence = f"{memory:.0f} % of its memory is in use, although it runs no job"
        remedy = f"Stop what holds the memory, until less than {MEMORY_PERCENT:.0f} % is used."
        command = ["sh", "-c", "ps -eo rss,pid,comm --sort=-rss | head"]
    else:
        return None
    first = _findings.command_on_node(command)
    return _legacy_make.make("NO_WORK", name, [evidence], summary=UNHEALTHY, remedy=remedy, first=first)


def _dead_training(name: str, observation: Observation, host: Host) -> Finding | None:
    """Return a finding about a record that has outlived a restart. A newer one's training may have only just ended."""
    report, uptime = observation["self_reports"].get(name), process_age(observation) or 0.0
    started_at = report["training_started_at"] if report else None
    age = observation["time"] - started_at if started_at else 0.0
    if not (CLEANUP_SECONDS <= uptime < age and has_no_job(observation) and _takes_work(observation, host)):
        return None
    evidence = f"its record of a training that began {_text.format_duration(age)} ago says running, but no job runs"
    remedy = "Update the orchestrator: current revisions drop the record of a process that no longer exists."
    return _legacy_make.make("NO_WORK", name, [evidence], summary=DEAD_TRAINING, remedy=remedy, first=_catalogue.UPDATE)


def _refused(name: str, cluster: Cluster, known: LeadersList | None, nodes: Observations) -> Finding | None:
    if known is None or name == known["leader"] or len(_disabled_work(cluster["hosts"][name])) == 2:
        return None
    leader = known["leader"]
    enabled = [kind for kind in known["disabled"].get(name, ()) if kind not in _disabled_work(cluster["hosts"][name])]
    if name in known["disabled"] and not enabled:
        return None
    change = f"the file enabled {' and '.join(enabled)} for this node" if enabled else "this node was added"
    remedy, command = _wrong_work.leader_restart(leader, cluster, nodes)
    evidence = f"{leader} read the hosts file when it started, before {change}"
    return _legacy_make.make("NO_WORK", name, [evidence], summary=REFUSED, remedy=remedy, first=command)


def _idle(
    name: str,
    observation: Observation,
    seconds: float,
    limit: float,
    queue: LeadersQueue | None,
    leaders_report: SelfReport | None,
) -> Finding:
    evidence = [f"it had no job at any check in the last {_text.format_duration(seconds)}"]
    health, show_log = observation["health"], _commands.log_command(observation)
    report = observation["self_reports"].get(name)
    waiting = None
    if queue and not _queue.lacks_history(queue, leaders_report):
        waiting = sum(items["waiting"] for items in queue[1]["types"].values())
    if health and health["healthy"] is False:
        evidence.append("it tells the leader that it is unhealthy, probably because of its load")
    elif counted := report["jobs"] if report else 0:
        evidence.append(f"it looks busy to the leader, because it counts {_text.pluralize(counted, 'job')}")
    elif queue and waiting == 0 and leaders_report and leaders_report["unmet_targets"]:
        targets = _text.pluralize(leaders_report["unmet_targets"], "Elo target")
        evidence.append(
            f"no work is waiting, although the leader's queue populator is enabled and has {targets} to meet"
        )
        remedy = f"Search the orchestrator's log on {queue[0]} for `QueuePopulator`, and fix the reason that it gives."
        return _legacy_make.make(
            "NO_WORK", name, evidence, summary=CREATES_NONE, remedy=remedy, first=_catalogue.DIAGNOSE
        )
    elif waiting == 0:
        remedy = "Find out why the leader creates no work. If that is intended, set `p2p_idle_limit` to 0."
        severity: _catalogue.Severity = "high" if seconds >= LONG_IDLE_FACTOR * limit else "low"
        return _legacy_make.make(
            "NO_WORK", name, evidence, severity=severity, summary=NOTHING_WAITS, remedy=remedy, first=show_log
        )
    evidence += [f"{_text.pluralize(waiting, 'item')} waiting on the leader"] if waiting else []
    evidence += _recurring_errors.related_entry(observation, _log_messages.WORK.pattern)
    return _legacy_make.make("NO_WORK", name, evidence, first=show_log)
