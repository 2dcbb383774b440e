# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report work that waits, keeps failing or is lost in the queue of RingRift's leader. Pure."""

from __future__ import annotations

import collections
import re
import shlex
import typing as t

from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._cluster.work_queue import (
    ABANDONED_SECONDS,
    INSTANT_SECONDS,
    LONG_WAIT_SECONDS,
    MAX_WAITING,
    WorkQueue,
    WorkType,
)
from ....module_utils._observation.schema import Observation
from ..._base import _text
from ..._base._host import Host
from ..._findings import _catalogue
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from ..._observation._facts import Observations, has_no_job, has_only_selfplay, process_age
from ..._plan import _reachability
from .. import _activity, _commands
from .._activity import Activity, LeadersList, Period
from .._leader_log import LeaderLog
from . import _legacy_make, _log_messages, _recurring_errors, _stuck_jobs, _unclaimed_work

# Work is stuck if none has run or completed for this many seconds, and an item has waited for long. It is a minor
# finding from DELAYED_SECONDS, because the leader drops a waiting item after 90 minutes.
STUCK_SECONDS, DELAYED_SECONDS = 3 * 3600.0, 3600.0
# A lower `p2p_idle_limit` shortens that delay, down to this many seconds.
MIN_DELAYED_SECONDS = 300.0
# The leader's populator runs every minute, and at least this often after timeouts.
POPULATOR_SECONDS = 300.0
# Each of these items has already failed three attempts.
MIN_FAILURES = 3
# If this many attempts have failed, more than one item is affected. That is a minor finding.
MIN_FAILED_ATTEMPTS = 5
# A node has fetched the data for a training, and started its process, within this many seconds.
LOST_TRAINING_SECONDS = 1800.0
# Other types of work may run inside the orchestrator's own process.
RUN_AS_PROCESS = ("selfplay", "training")
# Self-play counts as completed when it is launched, but these types only when they have ended.
AWAITED = ("training", "gauntlet")
# A single result may be empty because its output could not be parsed.
MIN_EMPTY_RESULTS = 2
# With these errors, only the worker's log has the reason.
_NO_REASON = re.compile(r":rc=|^execution_failed$")
# A healthy cluster repeats items for these reasons: a job outlasts its claim, or only another node has the data.
_ROUTINE_RETRY = re.compile(r"timeout$|reset_stale_claimed|no_training_data")
# Most errors contain the board configuration of their item, which says nothing about the cause.
_BOARD = re.compile(r":\w+_[234]p\b")
# RingRift also reports a tournament that it skips for lack of models in this way.
SKIPPED_TOURNAMENT = ("tournament", "execution_failed")
RETRIED = "Work keeps failing in the same way before another attempt succeeds"
NO_RESULTS = "Work is reported as completed, but its results are empty"
NOT_DONE = "Work is reported as completed without being done"
KEEPS_FAILING = "A type of work keeps failing"
QUEUE_FAILS = "The leader's work queue fails"
QUEUE_HANGS = "The leader responds, but its work queue does not, so requests for work probably time out"
RESERVED = "Work is reserved for a node that cannot take it"
NOT_FILLED = "The leader has stopped creating work"
NO_HISTORY = "The leader's queue has items, but its database lists none"
LOST_TRAINING = "The leader waits for a training on this node, but none runs there"

LeadersQueue = tuple[str, WorkQueue]


class Workers(t.NamedTuple):
    """The nodes that take work, and what the leader logs and reports."""

    nodes: Observations
    leaders_log: LeaderLog
    leaders_report: SelfReport | None


def find(queue: LeadersQueue, cluster: Cluster, nodes: Observations) -> list[Finding]:
    """Return the findings about work that is lost, or that no node may take."""
    leader, items = cluster["hosts"].get(queue[0]), queue[1]
    findings = []
    for work_type, of_type in items["types"].items():
        findings += _not_done(work_type, of_type, nodes, leader) or _without_results(work_type, of_type, leader)
        findings += _retried(work_type, of_type, leader)
    findings += _reserved_items(items, cluster, _history_command(leader, "pending", MAX_WAITING))
    return findings + _lost_trainings(items, nodes)


def find_stuck(
    queue: LeadersQueue, activity: Activity, now: float, cluster: Cluster, idle_limit: float, workers: Workers
) -> list[Finding]:
    """Return a finding for each type of work that waits or keeps failing. `activity` includes this check."""
    leader, items = queue
    show_failures = _history_command(cluster["hosts"].get(leader), "failed")
    delay = min(max(idle_limit, MIN_DELAYED_SECONDS), DELAYED_SECONDS) if idle_limit else DELAYED_SECONDS
    findings = []
    for work_type, of_type in items["types"].items():
        for finding in _stuck(work_type, items, activity, now, delay, show_failures):
            if _NO_REASON.search(of_type["last_error"] or ""):
                age = of_type["last_failed_age"] or 0.0
                finding["evidence"] += _recurring_errors.last_job_error(work_type, workers.nodes, age)
            if finding["summary"] != KEEPS_FAILING:
                finding["evidence"] += _unclaimed_work.explain_by_queue(work_type, items, workers.leaders_report)
                finding["evidence"] += _unclaimed_work.explain(workers.nodes, workers.leaders_log, work_type)
            findings.append(finding)
    return findings


def unreadable_queue(leader: str | None, report: SelfReport | None, queue: LeadersQueue | None) -> list[Finding]:
    """Return a finding if no node could read the queue of a leader that responds."""
    if queue or not (report and report["queue_error"]):
        return []
    if "failed with status" not in report["queue_error"]:
        finding = _legacy_make.make("PROBE_FAILED", leader, [report["queue_error"]], first=_catalogue.DIAGNOSE)
        if report["status_error"] or "timed out" not in report["queue_error"]:
            return [finding]
        remedy = f"Check again. If it stays so, search the log on {leader} for `timed out`."
        return [{**finding, "summary": QUEUE_HANGS, "remedy": remedy}]
    remedy = f"Read the error in the orchestrator's log on {leader}, and fix it."
    evidence = [f"{leader}: {report['queue_error']}"]
    return [
        _legacy_make.make("WORK_STUCK", None, evidence, summary=QUEUE_FAILS, remedy=remedy, first=_catalogue.DIAGNOSE)
    ]


def lacks_history(queue: LeadersQueue, report: SelfReport | None) -> bool:
    """Return whether the queue only seems empty. The leader responds to a database error with an empty history."""
    return bool(report and report["queue_size"] and not queue[1]["types"])


def missing_history(leader: str) -> Finding:
    """Return the minor finding for `lacks_history`. The leader may still hand out the items in its memory."""
    evidence = [f"/status of {leader} counts items, but /work/history is empty, so stuck work would go unnoticed"]
    remedy = f"Search the orchestrator's log on {leader} for `work history` and `work item`, and fix the error."
    remedy += " A queue that is stored in Raft looks the same."
    return _legacy_make.make(
        "WORK_STUCK", None, evidence, severity="medium", summary=NO_HISTORY, remedy=remedy, first=_catalogue.DIAGNOSE
    )


def unfilled_queue(queue: LeadersQueue, report: SelfReport | None, limit: float) -> list[Finding]:
    """Return a minor finding if the leader means to fill its empty queue, but has added nothing for `limit` seconds.

    It also sends self-play to the nodes directly, so their GPUs may be busy while no model is trained or evaluated.
    """
    leader, types = queue[0], queue[1]["types"].values()
    ages = [items["last_populated_age"] for items in types if items["last_populated_age"] is not None]
    ages = ages or [items["last_created_age"] for items in types if items["last_created_age"] is not None]
    seconds = min([queue[1]["leader_uptime"] or 0.0, *ages])
    is_overdue = limit > 0 and seconds >= max(limit, POPULATOR_SECONDS)
    if not (report and report["unmet_targets"] and is_overdue) or any(items["waiting"] for items in types):
        return []
    evidence = [
        f"its queue is empty, and it has added no item in the last {_text.format_duration(seconds)}",
        f"its queue populator is enabled and has {_text.pluralize(report['unmet_targets'], 'Elo target')} to meet",
    ]
    remedy = f"Search the orchestrator's log on {leader} for `QueuePopulator`, and fix the reason that it gives."
    first = _catalogue.DIAGNOSE
    return [
        _legacy_make.make(
            "WORK_STUCK", None, evidence, severity="medium", summary=NOT_FILLED, remedy=remedy, first=first
        )
    ]


def leaders_queue(leader: str | None, observations: Observations) -> LeadersQueue | None:
    """Return the leader and its queue, if any node has read it. The queue of any other node means nothing."""
    queues = (observation["work_queues"].get(leader or "") for observation in observations.values())
    queue = next(filter(None, queues), None)
    return (leader, queue) if leader and queue else None


def has_just_taken_over(leader: LeadersList | None, now: float) -> bool:
    """Return whether the leader is new. Its own queue could make no progress while another node led."""
    took_over_at = leader["took_over_at"] if leader else None
    return took_over_at is not None and now - took_over_at < LONG_WAIT_SECONDS


def nodes_with_internal_work(queue: LeadersQueue, nodes: Observations) -> set[str]:
    """Return the nodes whose running orchestrator holds an item that runs in its own process, such as a gauntlet."""
    holders = (items["running_on"] for work_type, items in queue[1]["types"].items() if work_type not in RUN_AS_PROCESS)
    return {
        name
        for ages in holders
        for name, age in ages.items()
        if name in nodes and age < min(ABANDONED_SECONDS, process_age(nodes[name]) or 0.0)
    }


def last_training(earlier: Activity, nodes: Observations, now: float) -> float | None:
    """Return when a check last saw a training. After an hour, the leader lists the item of a running one as waiting.

    Other programs have `train` in their command line too, such as a short match or a monitor that runs for days. A job
    that has used no CPU time since the last check makes no progress.
    """
    for name, node in nodes.items():
        for job in node["job_times"]:
            has_usual_age = LONG_WAIT_SECONDS <= node["time"] - job["started_at"] < ABANDONED_SECONDS
            stands_still = _stuck_jobs.state_of(job) in earlier["job_states"].get(name, {})
            if job["kind"] == "training" and has_usual_age and not stands_still:
                return now
    # A time in the future was measured with a wrong clock.
    return earlier["trained_at"] if (earlier["trained_at"] or 0.0) < now else None


def waiting_periods(
    queue: WorkQueue, earlier: Activity, nodes: Observations, now: float, leader: LeadersList | None
) -> dict[str, Period]:
    """Return since when items of each type have been waiting, while none has run or completed."""
    trained_at, periods = last_training(earlier, nodes, now), {}
    for work_type, items in queue["types"].items():
        is_running = items["running"] and not _only_runs_in_queue(work_type, items, nodes)
        progress = _last_progress(work_type, items, trained_at, now)
        if items["waiting"] and not is_running and progress != now:
            since = _activity.extended(earlier["waiting"].get(work_type), now, DELAYED_SECONDS)["since"]
            if not has_just_taken_over(leader, now):
                since = min(since, now - max(items["oldest_waiting_age"] or 0.0, items["abandoned_age"] or 0.0))
            periods[work_type] = Period(since=max(since, progress or since), seen=now)
    return periods


def _last_progress(work_type: str, items: WorkType, trained_at: float | None, now: float) -> float | None:
    completed_at = None if items["last_completed_age"] is None else now - items["last_completed_age"]
    return max(filter(None, (completed_at, trained_at if work_type == "training" else None)), default=None)


def _seconds_without_progress(work_type: str, items: WorkType, activity: Activity) -> float:
    """Return how long ago work of a waiting type last ran or completed. Without a known completion, it is the wait."""
    period = activity["waiting"][work_type]
    now, progress = period["seen"], None
    if items["last_completed_age"] is not None and not has_just_taken_over(activity["leaders_list"], now):
        progress = _last_progress(work_type, items, activity["trained_at"], now)
    return now - (progress or period["since"])


def _only_runs_in_queue(work_type: str, items: WorkType, nodes: Observations) -> bool:
    """Return whether nothing has completed for long, and no node that holds an item of this type runs such a job."""
    holders, completed_age = items["running_on"], items["last_completed_age"]
    has_completed = completed_age is not None and completed_age < DELAYED_SECONDS
    if work_type not in RUN_AS_PROCESS or not holders or has_completed:
        return False
    # The process of a single item may not have started yet.
    have_had_time = items["running"] > len(holders) or min(holders.values()) >= LOST_TRAINING_SECONDS
    return have_had_time and all(name in nodes and _runs_none(work_type, nodes[name]) for name in holders)


def _runs_none(work_type: str, node: Observation) -> bool:
    """Return whether a node is known to run no job of a type, nor one that may be preparing it."""
    return has_only_selfplay(node) if work_type == "training" else has_no_job(node)


def _history_command(leader: Host | None, status: str, limit: int = 5) -> str | None:
    address = next(iter(_reachability.addresses(leader)), None) if leader else None
    return (
        shlex.join(["curl", "-m", "10", f"http://{address}/work/history?status={status}&limit={limit}"])
        if address
        else None
    )


def _not_done(work_type: str, items: WorkType, nodes: Observations, leader: Host | None) -> list[Finding]:
    """Return a finding if the last items have completed too soon. Older revisions report a training when it starts."""
    running = {name for name, node in nodes.items() if node["jobs"].get(work_type)}
    counts = {name: count for name, count in items["completed_at_once"].items() if name not in running}
    if work_type not in AWAITED or not counts or (items["last_completed_age"] or 0.0) > STUCK_SECONDS:
        return []
    count, names = sum(counts.values()), _text.join_names(sorted(counts), 3)
    last = f"{work_type} item" if count == 1 else f"{count} {work_type} items"
    finding = _legacy_make.make(
        "WORK_STUCK",
        None,
        [f"the last {last} of {names} completed within {INSTANT_SECONDS:g} s of being claimed"],
        severity="high" if count >= MIN_FAILURES else "medium",
        summary=NOT_DONE,
        remedy="Read in the logs of these nodes why they skip the work. The command shows the results.",
        first=_history_command(leader, "completed", 50),
    )
    return [finding]


def _without_results(work_type: str, items: WorkType, leader: Host | None) -> list[Finding]:
    """Return a minor finding if the last items have taken their time, but the leader has got no result from them."""
    counts = {
        name: count
        for name, count in items["completed_empty"].items()
        if count >= MIN_EMPTY_RESULTS and name not in items["completed_at_once"]
    }
    if not counts or (items["last_completed_age"] or 0.0) > STUCK_SECONDS:
        return []
    names, amount = _text.join_names(sorted(counts), 3), "samples" if work_type == "training" else "games"
    finding = _legacy_make.make(
        "WORK_STUCK",
        None,
        [f"the last {sum(counts.values())} {work_type} items of {names} completed with no {amount} in their results"],
        severity="medium",
        summary=NO_RESULTS,
        remedy="Read in the logs of these nodes whether the work was done. The command shows the results.",
        first=_history_command(leader, "completed", 50),
    )
    return [finding]


def _retried(work_type: str, items: WorkType, leader: Host | None) -> list[Finding]:
    """Return a minor finding if other nodes hide the failures of one. An item is lost once it fails three times."""
    kinds: dict[str, dict[str, int]] = collections.defaultdict(dict)
    for error, count in items["completed_after"].items():
        if not _ROUTINE_RETRY.match(error):
            kinds[_BOARD.sub("", error)][error] = count
    totals = ((sum(errors.values()), kind if len(errors) > 1 else min(errors)) for kind, errors in kinds.items())
    count, error = max(totals, default=(0, ""))
    may_be_skipped = (work_type, error) == SKIPPED_TOURNAMENT
    if count < MIN_FAILURES or may_be_skipped or (items["last_completed_age"] or 0.0) > STUCK_SECONDS:
        return []
    finding = _legacy_make.make(
        "WORK_STUCK",
        None,
        [f"{count} recent {work_type} items first failed with: {error}"],
        severity="medium",
        summary=RETRIED,
        remedy="Fix that error, because an item is lost after three failed attempts. The command shows the items.",
        first=_history_command(leader, "completed", 50),
    )
    return [finding]


def _reserved_items(queue: WorkQueue, cluster: Cluster, command: str | None) -> list[Finding]:
    """Return a minor finding about items that no member may claim. Other items of their type may still be done."""
    evidence = [
        f"{_text.pluralize(count, f'{work_type} item')} waiting for {name}, {obstacle}"
        for work_type, items in queue["types"].items()
        for name, count in items["reserved_for"].items()
        if (obstacle := _why_unable(cluster["hosts"].get(name), work_type))
    ]
    remedy = "Cancel these items with `POST /work/cancel`, and correct what gives them that `target_node`."
    finding = _legacy_make.make(
        "WORK_STUCK", None, evidence[:3], severity="medium", summary=RESERVED, remedy=remedy, first=command
    )
    return [finding] if evidence else []


def _why_unable(host: Host | None, work_type: str) -> str | None:
    if not (host and host["belongs"]):
        return "which is not active in the hosts file"
    enabled = {"training": host["training_enabled"], "selfplay": host["selfplay_enabled"]}
    return f"whose entry has `{work_type}_enabled: false`" if enabled.get(work_type) is False else None


def _lost_trainings(queue: WorkQueue, nodes: Observations) -> list[Finding]:
    """Return a finding for each node that runs at most self-play, although the leader waits for its training.

    Other types of work may run inside the orchestrator's own process.
    """
    running_on = queue["types"]["training"]["running_on"] if "training" in queue["types"] else {}
    findings = []
    for name, seconds in running_on.items():
        if name in nodes and seconds >= LOST_TRAINING_SECONDS and has_only_selfplay(nodes[name]):
            evidence = f"the leader has counted its training as running for {_text.format_duration(seconds)} or more"
            remedy = "Read in its log why the training has ended. The leader only hands it out again when it times out."
            show_log = _commands.log_command(nodes[name], _log_messages.ERROR_LINES)
            findings.append(
                _legacy_make.make(
                    "NO_WORK", name, [evidence], severity="medium", summary=LOST_TRAINING, remedy=remedy, first=show_log
                )
            )
    return findings


def _stuck(
    work_type: str, queue: WorkQueue, activity: Activity, now: float, delay: float, command: str | None
) -> list[Finding]:
    items, period = queue["types"][work_type], activity["waiting"].get(work_type)
    error = [f"last error of {work_type}: {items['last_error']}"] if items["last_error"] else []
    seconds = _seconds_without_progress(work_type, items, activity) if period else 0.0
    may_be_skipped = (work_type, items["last_error"]) == SKIPPED_TOURNAMENT
    is_recent = (items["last_failed_age"] or 0.0) <= STUCK_SECONDS
    has_failures = items["failed"] > 0 and is_recent and not may_be_skipped
    keeps_failing = has_failures and items["failed"] >= MIN_FAILURES
    oldest = items["oldest_waiting_age"]
    # The leader replaces an item that has waited for 90 minutes, so earlier checks may know of a longer wait.
    waited = max(oldest or LONG_WAIT_SECONDS, period["seen"] - period["since"] if period else 0.0)
    is_stuck = seconds >= STUCK_SECONDS and waited >= LONG_WAIT_SECONDS
    if is_stuck or (min(seconds, oldest or 0.0) >= delay and not keeps_failing):
        waiting = _text.pluralize(items["waiting"], f"{work_type} item")
        evidence = f"{waiting} waiting; none is running, and none has completed for {_text.format_duration(seconds)}"
        if items["abandoned_age"] is not None:
            age = _text.format_duration(items["abandoned_age"])
            error.insert(0, f"{items['abandoned']} more started at least {age} ago, and never ended")
        if items["running"]:
            holders = _text.join_names(sorted(items["running_on"]), 3)
            error.insert(0, f"{items['running']} more are assigned to {holders}, where no such job runs")
        error += [f"{count} of them are reserved for {name}" for name, count in items["reserved_for"].items()][:1]
        lines = [evidence, *error]
        return [_legacy_make.make("WORK_STUCK", None, lines, severity=None if is_stuck else "medium", first=command)]
    if keeps_failing:
        evidence = f"the last {items['failed']} {work_type} items have failed"
        # Missing data is reported at once, but the success of a long training with other data never is.
        lacks_data = (items["last_error"] or "").startswith("no_training_data")
        others_run = lacks_data and now - (activity["trained_at"] or 0.0) < DELAYED_SECONDS
        severity: _catalogue.Severity = "medium" if others_run else "high"
        lines = [evidence, *error]
        return [_legacy_make.make("WORK_STUCK", None, lines, severity=severity, summary=KEEPS_FAILING, first=command)]
    if has_failures and items["failed_attempts"] >= MIN_FAILED_ATTEMPTS:
        lines = [f"{items['failed_attempts']} attempts at {work_type} items have failed", *error]
        return [_legacy_make.make("WORK_STUCK", None, lines, severity="medium", summary=KEEPS_FAILING, first=command)]
    return []
