# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines that an operator sees: the progress, the findings and the result of a run. Pure."""

from __future__ import annotations

import re
import typing as t

from ...module_utils._service.act import UNTOUCHED
from .._base import _text
from .._base._results import RestartResult
from .._diagnosis._shapes import DiagnosisSummary
from . import _finding_lines, _gpus, _headline, _layout, _next_step, _picture, _protection, _report
from ._shapes import Picture, Report

# The terminal shows at most this many kinds of changes or reasons. The report has all.
MOST = 8
# Seconds between the heartbeats of voters. So long the guard usually watches before a voter is stopped, and a look
# lasts, where the window (`p2p_window`) is not shorter.
GUARD_SECONDS = 15.0


class Stage(t.NamedTuple):
    """The words for a stage while it runs and when it is over. `done` is empty if its end is not worth a line."""

    doing: str
    done: str
    # Its last line counts the nodes that responded, not those that were changed.
    observes: bool = False
    # In check mode there is nothing to verify.
    verifies: bool = False


# By the names of the plays; "Prepare", "Roll back" and "Plan" are what the callback calls those of other playbooks.
STAGES = {
    "Check the inventory": Stage("checking the inventory", ""),
    "Observe and judge": Stage("observing", "observed", observes=True),
    "Observe": Stage("observing", "observed", observes=True),
    "Start while listening": Stage("starting", "started"),
    "Watch who leads": Stage("observing", ""),
    "Preview the rollback": Stage("previewing the rollback", ""),
    "Judge": Stage("evaluating", ""),
    "Repair": Stage("repairing", "repaired"),
    "Restart": Stage("restarting", "restarted"),
    "Begin anew": Stage("starting over", ""),
    "Prepare": Stage("preparing", ""),
    "Roll back": Stage("rolling back", "rolled back"),
    "Plan": Stage("planning", ""),
    "Verify": Stage("verifying", "verified", observes=True, verifies=True),
    "Report": Stage("reporting", ""),
    "Pause or resume the runs": Stage("querying the voters", ""),
    "Pack the files of a run for support": Stage("packing", ""),
}
# Stages of playbooks that write no report. Their last task shows the result.
WITHOUT_REPORT = ("Pause or resume the runs", "Pack the files of a run for support")


def fit(line: str, width: int | None) -> str:
    """The line, cut to the width of the terminal. None: there is no terminal."""
    return line if width is None or len(line) <= width else line[: max(0, width - 1)] + "…"


class Wave(t.NamedTuple):
    """Nodes that restart together, and how long the guard watches before it allows that."""

    nodes: int
    guard_seconds: float = 0.0


# Changes that can't be reverted or that touch the operator's own work. They are printed first and in full.
PROMINENT_CHANGES = ("killed running jobs:", "edited source code:")


class Progress:
    """The progress of one stage. Times are in seconds, by a clock that only moves forward."""

    def __init__(self, stage: Stage, now: float, *, waves: t.Sequence[Wave] = ()) -> None:
        """`waves`: the restarts of the run in order, if they are known."""
        self.stage, self.since, self.waves = stage, now, waves
        self._of = f" of {sum(wave.nodes for wave in waves)}" if waves else ""
        self.task, self.task_since = "", now
        self.status = ""
        self.running: dict[str, float] = {}
        self.answered: set[str] = set()
        self.changed: set[str] = set()
        self.silent: set[str] = set()
        self._started = 0
        self._restarting = False
        # {node that has had its turn: its number}
        self._turns: dict[str, int] = {}
        # How many waves are over, and when the last one ended.
        self._over, self._over_since = 0, now

    def begin(self, task: str, now: float, *, restarting: bool = False) -> None:
        """A task begins."""
        self.task, self.task_since, self._restarting, self.status = task, now, restarting, ""
        self.running, self._started = {}, 0

    def start(self, node: str, now: float) -> None:
        """The task begins on a node."""
        self.running[node] = now
        self._started += 1

    def set_status(self, text: str) -> None:
        """Sets the progress that the task itself reports, as `[node] text`."""
        self.status = re.sub(r"^\[[^]]*\] ", "", _text.one_line(text))

    def finish(self, node: str, *, changed: bool = False, failed: bool = False, ours: bool = True) -> None:
        """The task is over on a node. `ours`: it was a module of the collection that worked on this node."""
        self.running.pop(node, None)
        if not ours:
            return
        (self.silent if failed else self.answered).add(node)
        if changed and not failed:
            self.changed.add(node)

    def restart_line(self, node: str, result: RestartResult, now: float) -> str | None:
        """How a node's restart ended: `restarting 7 of 22: hetzner-cpu2 back after 14 s, about 3 min left`.

        `result` is what `orchestrator_service` returned. None if there is nothing to say, or an error says it.
        """
        number = self._turns.setdefault(node, len(self._turns) + 1)
        while self._over < len(self.waves) and sum(wave.nodes for wave in self.waves[: self._over + 1]) <= number:
            self._over, self._over_since = self._over + 1, now
        if result.get("unreachable"):
            said = "is no longer reachable"
        elif result.get("left"):
            said = f"skipped: {_text.one_line(result.get('left_reason')).partition(';')[0]}"
        elif result.get("failed_at") in UNTOUCHED:
            # The reason is printed once, at the end of the run.
            said = "not restarted"
        elif result.get("failed_at"):
            # The report has the last words of the orchestrator.
            reason = _text.one_line(result.get("msg")).partition(" Its last words")[0]
            fallback = result.get("fallback")
            if fallback and fallback.get("succeeded"):
                reason = f"{reason.rstrip('.')}; the previous orchestrator is running again"
            return f"{self.stage.doing} {number}{self._of}: {reason}"
        elif result.get("failed") or result.get("started_after") is None:
            return None
        else:
            said = f"back after {_text.duration(sum(_report.durations(result)))}"
        return f"{self.stage.doing} {number}{self._of}: {node} {said}{self._remaining(now)}"

    def line(self, now: float) -> str:
        """The current line: `restarting 7 of 22: hetzner-cpu2, 14 s, about 3 min left`."""
        nodes = sorted(self.running)
        if self._restarting and nodes:
            waited = _text.duration(now - min(self.running.values()))
            number = len({*self._turns, *nodes})
            where = _text.names(nodes, 3)
            return f"{self.stage.doing} {number}{self._of}: {where}, {waited}{self._remaining(now)}"
        doing = self.stage.doing
        if self._turns:
            doing += f", {len(self._turns)}{self._of} done{self._remaining(now)}"
        if self.status:
            return f"{doing}: {self.status}"
        what = f"{doing}: {self.task[:1].lower()}{self.task[1:]}" if self.task else doing
        finished = self._started - len(self.running)
        counted = f", {finished} of {self._started} nodes" if self._started > 1 else ""
        return f"{what}{counted}, {_text.duration(now - self.task_since)}"

    def _remaining(self, now: float) -> str:
        """The time that is left: the guard's is known, the rest is estimated from the waves that are over."""
        left = self.waves[self._over :]
        if not self._over or not left:
            return ""
        guard_seconds = sum(wave.guard_seconds for wave in self.waves[: self._over])
        each = max(0.0, self._over_since - self.since - guard_seconds) / self._over
        seconds = each * len(left) + sum(wave.guard_seconds for wave in left) - (now - self._over_since)
        return f", about {_text.duration(max(1.0, seconds))} left"

    def end(self, now: float, *, check_mode: bool = False) -> str | None:
        """What the stage did. None if there is nothing to say."""
        if not self.stage.done or (check_mode and self.stage.verifies):
            return None
        took = f" in {_text.duration(now - self.since)}"
        if self.stage.observes:
            seen = self.answered - self.silent
            lost = f"; no response from {_text.names(sorted(self.silent))}" if self.silent else ""
            return f"{self.stage.done} {_text.count(len(seen), 'node')}{took}{lost}" if seen or lost else None
        changed = self.changed - self.silent
        done = f"{self.stage.done} {_text.count(len(changed), 'node')}"
        return None if not changed else f"would have {done}" if check_mode else f"{done}{took}"


def counts(picture: Picture) -> str:
    """Return the state of a cluster in one line."""
    return " ".join(_count_parts(picture))


def _count_parts(picture: Picture) -> list[str]:
    """Return the counts of nodes and voters, followed by the leader if anything is known."""
    if _picture.checked_none(picture):
        return [f"unknown: none of the {picture['expected']} nodes could be checked"]
    quorum, status, unknown = picture["quorum"], _picture.quorum_status(picture), len(picture.get("unknown", ()))
    nodes = f"{picture['connected']} of {picture['expected']} nodes connected"
    nodes += f" ({unknown} unknown)" if unknown else ""
    margin = {"ok": f"can lose {picture['tolerance']}", "failed": "quorum lost", "unknown": "quorum unknown"}[status]
    if picture["leader_agreed"]:
        leader = f"leader {_text.one_line(picture['leader'])}"
    else:
        leader = "leader unknown" if _picture.leader_is_unknown(picture) else "no agreed leader"
    return [f"{nodes}, {quorum['alive']} of {quorum['voters']} voters up ({margin}),", leader]


def _state_lines(picture: Picture, width: int | None) -> list[str]:
    """Return the counts, with the leader on a line of its own if they don't fit on one."""
    text = counts(picture)
    if width is None or len(text) <= _layout.columns(width) - _layout.INDENT:
        return [text]
    return _count_parts(picture)


def _where(nodes: t.Sequence[str]) -> str:
    """`hetzner-cpu1`, or `9 nodes (a, b, c and 6 more)`."""
    return nodes[0] if len(nodes) == 1 else f"{len(nodes)} nodes ({_text.names(nodes, 4)})"


def shortened(lines: list[str], what: str, most: int = MOST) -> list[str]:
    """The first lines, and how many more the report has."""
    rest = len(lines) - most
    return lines if rest <= 1 else [*lines[:most], f"… and {rest} more {what}, see the report"]


def judgement_lines(
    diagnosis: DiagnosisSummary, width: int | None = None, printed: t.Collection[_finding_lines.Identity] = ()
) -> list[str]:
    """Return what a check found and what a repair would do about it. Findings in `printed` are not repeated."""
    picture = _report.picture(diagnosis)
    work = diagnosis["work"]
    down = set(work["down"])
    restart = [name for name in work["restart"] if name not in down]
    steps = {"configure": work["configure"], "start": work["down"], "restart": restart}
    to_do = [f"{step} {_text.one_line(_text.names(nodes))}" for step, nodes in steps.items() if nodes]
    return _blocks(
        _layout.paragraphs(_headline.cluster_lines(picture), width),
        _finding_lines.lines(picture, width, printed),
        _labelled({"state": _state_lines(picture, width), "gpus": _gpus.lines(picture), "to do": to_do}, width),
    )


def _labelled(parts: t.Mapping[str, list[str]], width: int | None) -> list[str]:
    return [line for label, texts in parts.items() for line in _layout.labelled(label, texts, width)]


def _blocks(*blocks: list[str]) -> list[str]:
    """Join blocks of lines, with an empty line between those that have any."""
    return [line for block in blocks if block for line in ["", *block]][1:]


def change_lines(report: Report) -> list[str]:
    """Return the changes of a run, grouped by kind."""
    prominent = merged(
        (node, _text.one_line(item))
        for node, items in report["changes"].items()
        for item in items
        if item.startswith(PROMINENT_CHANGES)
    )
    others = {
        node: [item for item in items if not item.startswith(PROMINENT_CHANGES)]
        for node, items in report["changes"].items()
    }
    lines = []
    for kind, done in _report.change_groups(others):
        node, items = next(iter(done.items()))
        if len(done) > 1:
            lines.append(f"{kind}: {_where(list(done))}")
        elif len(items) > 2:
            lines.append(f"{kind}: {len(items)} changes on {node}")
        else:
            lines += [f"{node}: {_text.one_line(item)}" for item in items]
    return [*(f"{', '.join(nodes)}: {item}" for nodes, item in prominent), *shortened(lines, "changes")]


def reason_lines(reasons: t.Iterable[str]) -> list[str]:
    """Why a run did not get further. Equal reasons of several nodes share one line."""
    found = merged(_text.one_line(reason).partition(" ")[::2] for reason in reasons)
    lines = [f"{_where(nodes)}{':' if len(nodes) > 1 else ''} {words}".rstrip() for nodes, words in found]
    return shortened(lines, "reasons")


def _unexplained(report: Report) -> list[str]:
    """Return the problems that neither the headline nor the findings explain."""
    after, stopped = report["after"], set(report["stopped"])
    if _picture.checked_none(after):
        return [line for line in report["problems"] if line in stopped]
    explained = {finding.get("problem") for finding in after["findings"]}
    return [line for line in report["problems"] if line in stopped or line not in explained]


def report_lines(
    report: Report,
    path: str | None = None,
    *,
    failing: t.Sequence[str] = (),
    width: int | None = None,
    printed: t.Collection[_finding_lines.Identity] = (),
    notification: str | None = None,
) -> list[str]:
    """Return the result of a run: headline, findings, state, changes, the next step and the summary line.

    `path` is the folder of the report, and `failing` the findings that fail the run under `p2p_fail_on`. Findings in
    `printed` are not repeated. `notification` is the outcome of `p2p_notify`.
    """
    run, verified, step = report["run"], report["verified"], _next_step.next_step(report)
    changes = change_lines(report)
    # A repair that had nothing to do stays short. `diagnose` lists the minor findings.
    brief = report["reached"] and not report["changes"] and not run["diagnose_only"]
    findings = _finding_lines.lines(report["after"], width, printed, 1 if brief else _finding_lines.MAX_GROUPS)
    outcome = {
        "before" if verified else "state": _state_lines(report["before"], width),
        "after": _state_lines(report["after"], width) if verified else [],
        "gpus": _gpus.lines(report["after"]),
        "keeper": _protection.lines(report["after"]),
        "planned" if changes and run["check_mode"] else "done": (
            [] if run["diagnose_only"] else changes or ["nothing"]
        ),
        "why": reason_lines(_unexplained(report)),
        "error": [f"p2p_fail_on: {_text.names(failing, 3)}"] if failing else [],
        "next": [f"{step.why.rstrip('.:')}:" if step.command else step.why],
    }
    files = {
        "report": [f"{path}/report.html"] if path else [],
        "plan": [f"{path}/plan.html"] if path and run.get("plan") else [],
    }
    ending = [
        *_labelled(outcome, width),
        *([_layout.command(step.command)] if step.command else []),
        *_labelled(files, None),
        *_layout.labelled("message", [notification] if notification else [], width),
        _report.machine_line(report, path),
    ]
    headline = _layout.paragraphs(_headline.lines(report), width)
    return [*headline, *findings, *ending] if brief else _blocks(headline, findings, ending)


def merged(diffs: t.Iterable[tuple[str, str]]) -> list[tuple[list[str], str]]:
    """`[([nodes], text)]`: each text once, with the nodes that have it."""
    found: dict[str, dict[str, None]] = {}
    for node, text in diffs:
        found.setdefault(text, {})[node] = None
    return [(list(nodes), text) for text, nodes in found.items()]
