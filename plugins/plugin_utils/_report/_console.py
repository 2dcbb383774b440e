# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format the terminal output: the progress of a run, and its problems. Pure."""

import typing as t

from ...module_utils._service.operation import STEPS_BEFORE_CHANGE
from .._base import _text
from .._base._task_results import RestartResult
from .._records._types import ClusterSnapshot
from . import _estimate, _report, _snapshot

# The terminal shows at most this many kinds of changes or reasons. The report has all of them.
MAX_LINES = 8
# The longest list of nodes in one of them.
MAX_NAMES = 200
# A node that waits for jobs reports that every 30 s. Without a report for this long, its restart has begun.
JOB_WAIT_REPORT_SECONDS = 40.0


class Stage(t.NamedTuple):
    """The labels of a stage while it runs and after it. `done` is empty if its end needs no line."""

    doing: str
    done: str
    # Its last line counts the nodes that responded, not those that were changed.
    observes: bool = False
    # In check mode there is nothing to verify.
    verifies: bool = False
    # Each node goes through the tasks at its own pace.
    side_by_side: bool = False


# A stage begins with a play or a task of its name. The callback uses "Prepare the rollback", "Roll back" and "Plan"
# for plays that other playbooks reuse.
StageName = t.Literal[
    "Check the inventory", "Observe", "Show the plan", "Prepare", "Restart", "Prepare the rollback",
    "Roll back", "Plan", "Verify", "Restart the Mac", "Fetch missing models", "Finish the task", "Report",
    "Install RingRift", "Continue the task", "Start the leader", "Wait for jobs", "Apply the declared trainings",
    "Pause or resume the runs", "Pack the files of a run for support", "Show the status",
    "Schedule the check", "Fetch the hosts file",
]  # fmt: skip
STAGES: dict[StageName, Stage] = {
    "Check the inventory": Stage("checking the inventory", ""),
    "Observe": Stage("observing", "observed", observes=True),
    "Show the plan": Stage("preparing", ""),
    "Prepare": Stage("configuring", "configured", side_by_side=True),
    "Restart": Stage("restarting", "restarted"),
    "Prepare the rollback": Stage("preparing", "", side_by_side=True),
    "Roll back": Stage("rolling back", "rolled back"),
    "Plan": Stage("planning", ""),
    "Verify": Stage("verifying", "verified", observes=True, verifies=True),
    "Restart the Mac": Stage("restarting the Mac", ""),
    "Apply the declared trainings": Stage("trainings", ""),
    "Fetch missing models": Stage("copying models", ""),
    "Finish the task": Stage("finishing", ""),
    "Report": Stage("reporting", ""),
    "Install RingRift": Stage("installing", "installed", side_by_side=True),
    "Continue the task": Stage("continuing", ""),
    "Start the leader": Stage("starting the leader", ""),
    "Wait for jobs": Stage("jobs", ""),
    "Pause or resume the runs": Stage("querying the voters", ""),
    "Pack the files of a run for support": Stage("packing", ""),
    "Show the status": Stage("observing", ""),
    "Schedule the check": Stage("scheduling", ""),
    "Fetch the hosts file": Stage("fetching", ""),
}
# Stages of playbooks that write no report. Their last task shows the result.
STAGES_WITHOUT_REPORT: tuple[StageName, ...] = (
    "Pause or resume the runs",
    "Pack the files of a run for support",
    "Show the status",
    "Schedule the check",
    "Fetch the hosts file",
)


def truncate(line: str, width: int | None) -> str:
    """Truncate a line to the width of the terminal. With a width of None, there is no terminal and no limit."""
    return line if width is None or len(line) <= width else line[: max(0, width - 1)] + "…"


class Progress:
    """The progress of one stage. Times are in seconds, from a monotonic clock."""

    def __init__(
        self, stage: Stage, now: float, *, waves: t.Sequence[_estimate.Wave] = (), closing_seconds: float = 0.0
    ) -> None:
        """Start the stage. `waves` lists the restarts of the run in order, and `closing_seconds` follow them."""
        self.stage, self.since, self.waves, self._closing_seconds = stage, now, waves, closing_seconds
        self._total_suffix = f" of {sum(wave.nodes for wave in waves)}" if waves else ""
        self.task, self.task_since = "", now
        self.status = ""
        self.running: dict[str, float] = {}
        self.responded: set[str] = set()
        self.changed: set[str] = set()
        self.failed: set[str] = set()
        self._started: set[str] = set()
        self._restarting = False
        # The position of each node that has had its turn.
        self._turns: dict[str, int] = {}
        self._wave_ends: list[float] = []
        # What each node of this task waits for and when it has last reported that, and how long each wave has waited.
        self._job_waits: dict[str, tuple[str, float]] = {}
        self._waited_for_jobs: dict[int, float] = {}
        # What each node has last reported, in a stage in which they work side by side.
        self._activities: dict[str, str] = {}

    def begin(self, task: str, now: float, *, restarting: bool = False) -> None:
        """Record that a task has begun."""
        self.task, self.task_since, self._restarting, self.status = task, now, restarting, ""
        if not self.stage.side_by_side:
            self.running, self._started, self._job_waits = {}, set(), {}

    def start(self, node: str, now: float) -> None:
        """Record that the task has begun on a node."""
        self.running[node] = now
        self._started.add(node)

    def set_status(self, text: str, now: float = 0.0) -> None:
        """Set the progress that the task itself reports, as `[node] text`. A restart only reports its waits."""
        node, _bracket, self.status = _text.one_line(text).lstrip("[").partition("] ")
        if self._restarting:
            self._job_waits[node] = (self.status, now)
        elif self.stage.side_by_side:
            self._activities[node], self.status = self.status, ""

    def finish(self, node: str, *, changed: bool = False, failed: bool = False, ours: bool = True) -> None:
        """Record that the task has finished on a node.

        `ours` is set if the task was a module of the collection that worked on this node.
        """
        self.running.pop(node, None)
        self._activities.pop(node, None)
        if not ours:
            return
        (self.failed if failed else self.responded).add(node)
        if self.stage.observes and not failed:
            self.failed.discard(node)
        if changed and not failed:
            self.changed.add(node)

    def restart_line(self, node: str, result: RestartResult, now: float) -> str | None:
        """Describe a finished restart: `restarting 7 of 22: hetzner-cpu2 back after 14 s, about 3 min left`.

        `result` comes from `orchestrator_service`. Return None if there is nothing to report, or an error reports it.
        """
        number = self._turns.setdefault(node, len(self._turns) + 1)
        ends = self._wave_ends
        if result.get("awaited_jobs"):
            longest = self._waited_for_jobs.get(len(ends), 0.0)
            self._waited_for_jobs[len(ends)] = max(longest, result.get("waited") or 0.0)
        while len(ends) < len(self.waves) and sum(wave.nodes for wave in self.waves[: len(ends) + 1]) <= number:
            ends.append(now)
        if result.get("unreachable"):
            outcome = "is no longer reachable"
        elif result.get("left"):
            outcome = f"skipped: {_text.one_line(result.get('left_cause'))}"
        elif result.get("failed_at") in STEPS_BEFORE_CHANGE:
            # The reason is printed once, at the end of the run.
            outcome = "not restarted"
        elif result.get("failed_at"):
            # The report has the orchestrator's last log lines.
            reason = _text.one_line(result.get("failed_cause") or result.get("msg"))
            fallback = result.get("fallback")
            if fallback and fallback.get("succeeded"):
                reason = f"{reason.rstrip('.')}; {_fallback_result(result)}"
            return f"{self.stage.doing} {number}{self._total_suffix}: {reason}"
        elif result.get("failed") or result.get("started_after") is None:
            return None
        else:
            outcome = f"back after {_text.format_duration(sum(_report.durations(result)))}"
        return f"{self.stage.doing} {number}{self._total_suffix}: {node} {outcome}{self._remaining(now)}"

    def line(self, now: float) -> str:
        """Return the current progress line: `restarting 7 of 22: hetzner-cpu2, 14 s, about 3 min left`."""
        nodes = sorted(self.running)
        if self._restarting and nodes:
            waited = _text.format_duration(now - min(self.running.values()))
            number = len({*self._turns, *nodes})
            waits = [self._job_waits[node] for node in nodes if node in self._job_waits]
            texts = [text for text, reported_at in waits if now - reported_at <= JOB_WAIT_REPORT_SECONDS]
            if texts:
                return f"{self.stage.doing} {number}{self._total_suffix}: {'; '.join(texts)}"
            node_names = _text.join_names(nodes, 3)
            return f"{self.stage.doing} {number}{self._total_suffix}: {node_names}, {waited}{self._remaining(now)}"
        label = self.stage.doing
        if self._turns:
            label += f", {len(self._turns)}{self._total_suffix} done{self._remaining(now)}"
        if self.status:
            return f"{label}: {self.status}"
        if self._activities:
            groups = group_by_text(sorted(self._activities.items()))
            activities = "; ".join(f"{text} on {_text.compact_names(names)}" for names, text in groups)
            return f"{label} for {_text.format_duration(now - self.since)}: {activities}"
        activity = f"{label}: {self.task[:1].lower()}{self.task[1:]}" if self.task else label
        started = len(self._started)
        node_count = f", {started - len(self.running)} of {started} nodes" if started > 1 else ""
        return f"{activity}{node_count}, {_text.format_duration(now - self.task_since)}"

    def _remaining(self, now: float) -> str:
        """Describe the rest of the run. The guard and the soaks are known, and finished waves predict the others."""
        ends, pending = list(self._wave_ends), self.waves[len(self._wave_ends) :]
        is_waiting = not self._job_waits.keys().isdisjoint(self.running)
        if not ends or is_waiting or any(wave.waits_for_jobs for wave in pending):
            return ""
        work = 0.0
        for number, end in enumerate(ends):
            waited = self.waves[number].guard_seconds + self._waited_for_jobs.get(number, 0.0)
            work += end - _estimate.next_start(self.waves, ends[:number], self.since) - waited
        seconds_per_wave = max(0.0, work) / len(ends)
        for wave in pending:
            start = _estimate.next_start(self.waves, ends, self.since)
            # A wave that takes longer than expected does not shorten the later ones.
            ends.append(max(now, start + wave.guard_seconds + seconds_per_wave))
        left = max(0.0, _estimate.next_start(self.waves, ends, self.since) - now) + self._closing_seconds
        return f", about {_text.format_duration(max(1.0, left))} left" if pending or left else ""

    def end(self, now: float, *, check_mode: bool = False) -> str | None:
        """Summarize what the stage did, or return None if there is nothing to report."""
        if not self.stage.done or (check_mode and self.stage.verifies):
            return None
        took = f" in {_text.format_duration(now - self.since)}"
        if self.stage.observes:
            observed = self.responded - self.failed
            failures = f"; no response from {_text.join_names(sorted(self.failed))}" if self.failed else ""
            return (
                f"{self.stage.done} {_text.pluralize(len(observed), 'node')}{took}{failures}"
                if observed or failures
                else None
            )
        changed = self.changed - self.failed
        summary = f"{self.stage.done} {_text.pluralize(len(changed), 'node')}"
        return None if not changed else f"would have {summary}" if check_mode else f"{summary}{took}"


def _fallback_result(result: RestartResult) -> str:
    """Describe a node whose previous files are back. If it was down before, it is down again."""
    fallback = result.get("fallback")
    is_running = fallback is not None and fallback.get("responds", True)
    return (
        "the previous orchestrator is running again" if is_running else "its files are restored, and nothing responds"
    )


def counts(snapshot: ClusterSnapshot, connected_before: int | None = None) -> str:
    """Return the state of a cluster in one line."""
    if not _snapshot.has_cluster(snapshot):
        checked = sum("vitals" in node for node in snapshot["nodes"].values())
        return f"{checked} of {_text.pluralize(len(snapshot['nodes']), 'machine')} checked"
    if _snapshot.checked_none(snapshot):
        return f"unknown: none of the {snapshot['expected']} nodes could be checked"
    quorum, status, unknown = snapshot["quorum"], _snapshot.quorum_status(snapshot), len(snapshot.get("unknown", ()))
    nodes = f"{snapshot['connected']} of {snapshot['expected']} nodes connected"
    nodes += f" ({unknown} unknown)" if unknown else ""
    nodes += "" if connected_before is None else f" ({connected_before} before)"
    margin = {"ok": f"can lose {snapshot['tolerance']}", "failed": "quorum lost", "unknown": "quorum unknown"}[status]
    margin = "not started" if _snapshot.has_never_started(snapshot) else margin
    if snapshot["leader_agreed"]:
        leader = f"leader {_text.one_line(snapshot['leader'])}"
    else:
        leader = "leader unknown" if _snapshot.leader_is_unknown(snapshot) else "no agreed leader"
    return f"{nodes}, {quorum['alive']} of {quorum['voters']} voters up ({margin}), {leader}"


def describe_nodes(nodes: t.Sequence[str], max_characters: int = MAX_NAMES) -> str:
    """Return the names of the nodes, or their number if there are too many."""
    names = _text.compact_names(nodes)
    return names if len(names) <= max_characters or len(nodes) == 1 else f"{len(nodes)} nodes"


def shortened(lines: list[str], noun: str, limit: int = MAX_LINES) -> list[str]:
    """Return the first lines, followed by how many more the report has."""
    omitted = len(lines) - limit
    return lines if omitted <= 1 else [*lines[:limit], f"… and {omitted} more {noun}, see the report"]


def reason_lines(reasons: t.Iterable[str]) -> list[str]:
    """Return why a run did not get further. Equal reasons of several nodes share one line."""
    groups = group_by_text(map(_split_subject, reasons))
    lines = [f"{'each of ' if len(nodes) > 1 else ''}{describe_nodes(nodes)}{text}" for nodes, text in groups]
    return shortened(lines, "reasons")


def _split_subject(reason: str) -> tuple[str, str]:
    """Split `node is skipped` or `node: it failed` after the node."""
    line = _text.one_line(reason)
    subject = line.partition(" ")[0].rstrip(":")
    return subject, line[len(subject) :]


def group_by_text(texts: t.Iterable[tuple[str, str]]) -> list[tuple[list[str], str]]:
    """Return each distinct text once, with the nodes that have it."""
    nodes_by_text: dict[str, dict[str, None]] = {}
    for node, text in texts:
        nodes_by_text.setdefault(text, {})[node] = None
    return [(list(nodes), text) for text, nodes in nodes_by_text.items()]
