# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report work that waits in the queue of RingRift's leader. Pure."""

import shlex
import typing as t

from ....module_utils._cluster import api
from ....module_utils._cluster.work_queue import ABANDONED_SECONDS, WorkType
from ..._base import _text
from ..._base._command import Command
from ..._facts._facts import has_only_selfplay
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._topology import _reachability
from .. import _activity, _mac_commands
from .._activity import LeadersList, Period
from .._view import ClusterView
from . import _logs
from ._workers import Work, takes_work, work_of

#: Waiting work alerts if none of its type has run or completed for this long.
STUCK_SECONDS = 10800.0  # WORK_STUCK.waiting
#: Waiting work is a minor finding, and a full queue alerts, after this time or a lower `p2p_idle_limit`.
DELAYED_SECONDS = 3600.0  # WORK_STUCK.delayed
MIN_DELAYED_SECONDS = 300.0
# A worker with room for a job asks every 10 s, so this many seconds are a long wait for an item.
LONG_WAIT_SECONDS = 900.0
# A node has fetched the data for a training, and started its process, within this many seconds.
PREPARATION_SECONDS = 1800.0
#: The queue counts as full from this many waiting items. The leader rejects new work from 1,000.
FULL_ITEMS = 950  # WORK_STUCK.full


def check_queue(view: ClusterView) -> t.Iterator[Finding]:
    """Report a queue that is locked, unreadable or full."""
    work = work_of(view)
    report, names = view.report_of(work.leader), {"leader": work.leader or "the leader"}
    if work.is_halted or not (work.leader and (report or work.queue)):
        return
    if locked := lock_errors(view, work):
        folder = _mac_commands.folder_of(work.leader, view.cluster) or "."
        command = Command(f"lsof {folder}/data/work_queue.db", "reads_elsewhere")
        yield _findings.make("WORK_STUCK.database_locked", None, locked, names, first=command)
    elif report and report["queue_error"] and not work.queue:
        yield _findings.make("WORK_STUCK.unreadable", None, [f"{work.leader}: {report['queue_error']}"], names)
    elif report and report["queue_size"] and work.queue and not work.types:
        evidence = f"{api.STATUS} of {work.leader} counts items, but {api.WORK_HISTORY} is empty"
        yield _findings.make("WORK_STUCK.no_history", None, [evidence], names)
    elif work.queue and (period := view.activity["queue_full"]):
        cause: Cause = "WORK_STUCK.stays_full" if _activity.length(period) >= delay(work) else "WORK_STUCK.full"
        counts = sorted(((items["waiting"], kind) for kind, items in work.types.items()), reverse=True)
        waiting = ", ".join(f"{count} {kind}" for count, kind in counts[:3])
        yield _findings.make(cause, None, [f"waiting items: {waiting}", *_rejections(view, work)], names)


def unfilled_queue(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield a finding if the leader has targets to reach, but has stopped creating work for them."""
    report = view.report_of(work.leader)
    if not (report and report["unmet_targets"] and work.queue) or work.is_halted or any(check_queue(view)):
        return
    seconds = min(work.queue["leader_uptime"] or 0.0, _last_created_age(work))
    if seconds >= max(work.limit, MIN_DELAYED_SECONDS) and not any(one["waiting"] for one in work.types.values()):
        evidence = f"its queue is empty, and it has added no item in the last {_text.format_duration(seconds)}"
        yield "queue", _findings.make("WORK_STUCK.not_filled", None, [evidence], {"leader": str(work.leader)})


def was_filled(view: ClusterView, work: Work, _subject: str, since: float) -> bool:
    """Return whether the leader has created work since then, or its running loops have no target left."""
    report = view.report_of(work.leader)
    has_loops = report is not None and report["loops"] is not None and not report["loops"]["failing"]
    return _last_created_age(work) < work.now - since or bool(report and has_loops and not report["unmet_targets"])


def _last_created_age(work: Work) -> float:
    ages = (items["last_created_age"] for items in work.types.values())
    return min((age for age in ages if age is not None), default=float("inf"))


def lock_errors(view: ClusterView, work: Work) -> list[str]:
    """Return the leader's error about its locked queue, if it has also stopped handing out work."""
    logged = (entry for entry in _logs.of_leader(view, work) if "work_queue" in entry["logger"])
    evidence = _logs.quote_matching(logged, "database is locked", view.leader_log.read_at or work.now)
    ages = (age for items in work.types.values() for age in items["claimed_by"].values())
    return evidence if min(ages, default=MIN_DELAYED_SECONDS) >= MIN_DELAYED_SECONDS else []


def _rejections(view: ClusterView, work: Work) -> list[str]:
    return _logs.quote_matching(_logs.of_leader(view, work), "due to backpressure|Queue hard limit hit", work.now)


def full_period(view: ClusterView, work: Work) -> Period | None:
    """Return since when the queue has been at its limit. Only the leader's log shows one that the operator has set."""
    if work.queue is None:
        return view.earlier["queue_full"]
    is_full = sum(items["waiting"] for items in work.types.values()) >= FULL_ITEMS or _rejections(view, work)
    return _activity.extended(view.earlier["queue_full"], work.now, delay(work)) if is_full else None


def waiting_types(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each type of work that waits while none of it is done."""
    for kind, items in work.types.items() if not work.is_halted else ():
        waited = _activity.length(view.activity["waiting"].get(kind))
        if waited >= delay(work):
            count, duration = _text.pluralize(items["waiting"], f"{kind} item"), _text.format_duration(waited)
            reserved = [f"{number} of them are reserved for {name}" for name, number in items["reserved_for"].items()]
            evidence = [f"{count} waiting; none has run or completed for {duration}", *_last_error(work, kind)]
            evidence += [*reserved[:1], *_leaders_reasons(view, work)]
            cause: Cause = "WORK_STUCK.waiting" if waited >= STUCK_SECONDS else "WORK_STUCK.delayed"
            yield kind, _findings.make(cause, None, evidence, first=history_command(view, work, "pending"))


def has_started(view: ClusterView, work: Work, kind: str, since: float) -> bool:
    """Return whether an item has run or completed since then, or the leader has long stopped asking for one."""
    items, seconds = work.types.get(kind), work.now - since
    if _is_switched_off(view, work, kind):
        return True
    if kind == "training" and max(view.activity["trained_at"] or 0.0, _last_finished_training(view)) > since:
        return True
    completed_age = items["last_completed_age"] if items else None
    if (items and _is_running(work, kind, items)) or (completed_age is not None and completed_age < STUCK_SECONDS):
        return True
    return seconds >= STUCK_SECONDS and not (items and items["waiting"])


def has_training_for(work: Work, name: str) -> bool:
    """Return whether trainings that this node may claim have been waiting for long."""
    items = work.types.get("training")
    if items is None:
        return False
    return work.waiting_for(name, "training") > 0 and (items["oldest_waiting_age"] or 0.0) >= LONG_WAIT_SECONDS


def _last_finished_training(view: ClusterView) -> float:
    return max((known["finished_at"] or 0.0 for known in view.activity["trainings"].values()), default=0.0)


def _last_error(work: Work, kind: str) -> list[str]:
    error = work.types[kind]["last_error"]
    return [f"last error of {kind}: {error}"] if error else []


def delay(work: Work) -> float:
    """Return the seconds for which a problem of the queue must last."""
    return min(max(work.limit, MIN_DELAYED_SECONDS), DELAYED_SECONDS)


def _leaders_reasons(view: ClusterView, work: Work) -> list[str]:
    """Return why the leader may be holding work back."""
    report = view.report_of(work.leader)
    doubts = {
        "fails its own check of the leader's role": report and report["denies_lead"],
        "believes that it has no quorum": report and report["lacks_quorum"],
        "believes that it is cut off, so it starts no training": report and report["is_partitioned"],
    }
    reasons = [f"{work.leader} {doubt}" for doubt, applies in doubts.items() if applies]
    return reasons + _logs.refusals(view, work, work.nodes)[:2]


def history_command(view: ClusterView, work: Work, status: str) -> Command | None:
    """Return the command that lists the leader's newest items with a status."""
    host = view.cluster["hosts"].get(work.leader or "")
    for address in _reachability.addresses(host) if host else ():
        url = f"http://{address}/work/history?status={status}&limit=5"
        return Command(shlex.join(["curl", "-m", "10", url]), "reads")
    return None


def has_just_taken_over(leader: LeadersList | None, now: float) -> bool:
    """Return whether the leader is new. Its own queue could make no progress while another node led."""
    took_over_at = leader["took_over_at"] if leader else None
    return took_over_at is not None and now - took_over_at < LONG_WAIT_SECONDS


def last_training(view: ClusterView, work: Work) -> float | None:
    """Return when a check last saw a training. After an hour, the leader lists the item of a running one as waiting.

    Other programs have `train` in their command line too, such as a short match or a monitor that runs for days. A job
    that has used no CPU time since the last check makes no progress.
    """
    for name, node in work.nodes.items():
        for job in node["job_times"]:
            has_usual_age = LONG_WAIT_SECONDS <= node["time"] - job["started_at"] < ABANDONED_SECONDS
            stands_still = _activity.job_state(job) in view.earlier["job_states"].get(name, {})
            if job["kind"] == "training" and has_usual_age and not stands_still:
                return work.now
    # A time in the future was measured with a wrong clock.
    return view.earlier["trained_at"] if (view.earlier["trained_at"] or 0.0) < work.now else None


def waiting_periods(view: ClusterView, work: Work) -> dict[str, Period]:
    """Return since when items of each type have been waiting, while none has run or completed."""
    if work.queue is None or work.is_halted:
        return {} if work.is_halted else view.earlier["waiting"]
    periods = {}
    for kind, items in work.types.items():
        if items["waiting"] and not (_is_running(work, kind, items) or _is_switched_off(view, work, kind)):
            # The leader replaces an item that has waited for 90 minutes, so earlier checks may know of a longer wait.
            since = _activity.extended(view.earlier["waiting"].get(kind), work.now, DELAYED_SECONDS)["since"]
            if not has_just_taken_over(view.activity["leaders_list"], work.now):
                since = min(since, work.now - (items["oldest_waiting_age"] or 0.0))
            completed_at = 0.0 if items["last_completed_age"] is None else work.now - items["last_completed_age"]
            trained_at = view.activity["trained_at"] if kind == "training" else None
            periods[kind] = Period(since=max(since, completed_at, trained_at or 0.0), seen=work.now)
    return periods


def _is_switched_off(view: ClusterView, work: Work, kind: str) -> bool:
    """Return whether no worker claims this type of work. The leader queues self-play whatever the switches are."""
    if kind != "selfplay":
        return False
    workers = [name for name, node in work.nodes.items() if takes_work(node, view.cluster["hosts"][name])]
    return bool(work.nodes) and not any(map(work.starts_selfplay, workers or work.nodes))


def _is_running(work: Work, kind: str, items: WorkType) -> bool:
    """Return whether an item runs. The leader keeps waiting for a training that has ended without a report."""
    if kind == "gauntlet" and work.runs_gauntlet():
        return True
    return any(
        kind != "training"
        or age < PREPARATION_SECONDS
        or name not in work.nodes
        or not has_only_selfplay(work.nodes[name])
        for name, age in items["running_on"].items()
    )
