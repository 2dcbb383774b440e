# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines that an operator sees: the progress, the findings and the result of a run. Pure."""

from __future__ import annotations

import re
import typing as t

from .._base import _text
from .._observation._facts import Known
from . import _gpus, _next_step, _report
from ._shapes import Picture, Report

# The terminal shows at most this many groups of findings, kinds of changes or reasons. The report has all.
MOST = 8
# As many groups of findings as leave a run in which all is well at 12 lines.
FEW = 3
# Seconds between the heartbeats of voters. So long the guard usually watches before a voter is stopped, and a look
# lasts, where the window (`p2p_window`) is not shorter.
GUARD_SECONDS = 15.0
# The longest line of evidence, in characters. A terminal may be narrower.
WIDE = 240


class Stage(t.NamedTuple):
    """The words for a stage while it runs and when it is over. `done` is empty if its end is not worth a line."""

    doing: str
    done: str


# By the names of the plays; "Prepare", "Roll back" and "Plan" are what the callback calls those of other playbooks.
STAGES = {
    "Check the inventory": Stage("checking the inventory", ""),
    "Observe and judge": Stage("observing", "observed"),
    "Observe": Stage("observing", "observed"),
    "Start while listening": Stage("starting", "started"),
    "Watch who leads": Stage("observing", ""),
    "Preview the rollback": Stage("previewing the rollback", ""),
    "Judge": Stage("judging", ""),
    "Repair": Stage("repairing", "repaired"),
    "Restart": Stage("restarting", "restarted"),
    "Begin anew": Stage("beginning anew", ""),
    "Prepare": Stage("preparing", ""),
    "Roll back": Stage("rolling back", "rolled back"),
    "Plan": Stage("planning", ""),
    "Verify": Stage("verifying", "verified"),
    "Report": Stage("reporting", ""),
    "Pause or resume the runs": Stage("asking the voters", ""),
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


# Where `orchestrator_service` refuses a restart. The reason is shown once, at the end of the run.
REFUSING = ("lease", "guard", "jobs", "leader")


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

    def restart_line(self, node: str, result: Known, now: float) -> str | None:
        """How a node's restart ended: `restarting 7 of 22: hetzner-cpu2 back after 14 s, about 3 min left`.

        `result` is what `orchestrator_service` returned. None if there is nothing to say, or an error says it.
        """
        again = node in self._turns
        number = self._turns.setdefault(node, len(self._turns) + 1)
        while self._over < len(self.waves) and sum(wave.nodes for wave in self.waves[: self._over + 1]) <= number:
            self._over, self._over_since = self._over + 1, now
        if result.get("unreachable"):
            said = "does not answer any more"
        elif result.get("left"):
            said = f"left as it is: {_text.one_line(result.get('left_reason')).partition(';')[0]}"
        elif result.get("failed_at") in REFUSING:
            said = "not restarted"
        elif result.get("failed_at"):
            # The report has the last words of the orchestrator.
            reason = _text.one_line(result.get("msg")).partition(" Its last words")[0]
            return f"{self.stage.doing} {number}{self._of}: {reason}"
        elif result.get("failed") or result.get("started_after") is None:
            return None
        else:
            said = f"back after {_text.duration(sum(result.get(part) or 0.0 for part in _report.SPENT))}"
            said += ", with what ran before" if again else ""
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
        if not self.stage.done or (check_mode and self.stage.done == "verified"):
            return None
        took = f" in {_text.duration(now - self.since)}"
        if self.stage.done in ("observed", "verified"):
            seen = self.answered - self.silent
            lost = f"; no answer from {_text.names(sorted(self.silent))}" if self.silent else ""
            return f"{self.stage.done} {_text.count(len(seen), 'node')}{took}{lost}" if seen or lost else None
        changed = self.changed - self.silent
        done = f"{self.stage.done} {_text.count(len(changed), 'node')}"
        return None if not changed else f"would have {done}" if check_mode else f"{done}{took}"


def counts(picture: Picture) -> str:
    """The state of a cluster in words."""
    if any(item["code"] == "CONTROLLER_OFFLINE" for item in picture["findings"]):
        return f"unknown: this machine reaches none of {picture['expected']} nodes"
    quorum, tolerance = picture["quorum"], picture["tolerance"]
    leader = picture["leader"] if picture["leader_agreed"] else f"{picture['leader'] or 'none'} (not agreed)"
    majority = f"{tolerance or 'none'} more may fail" if quorum["ok"] else f"NO MAJORITY, {quorum['majority']} needed"
    return (
        f"{picture['connected']} of {picture['expected']} nodes connected,"
        f" {quorum['alive']} of {quorum['voters']} voters alive ({majority}), leader {_text.one_line(leader)}"
    )


def _where(nodes: t.Sequence[str]) -> str:
    """`hetzner-cpu1`, or `9 nodes (a, b, c and 6 more)`."""
    return nodes[0] if len(nodes) == 1 else f"{len(nodes)} nodes ({_text.names(nodes, 4)})"


def finding_line(group: _report.Group) -> str:
    """One group of equal findings: `critical SERVICE_DOWN 9 nodes (a, b and 7 more), new: no orchestrator process`."""
    marks = ", new" if group["new"] == len(group["nodes"]) else f", {group['new']} new" if group["new"] else ""
    if group["muted"]:
        marks = f", muted until {group['muted']['until']} ({_text.one_line(group['muted']['reason'])})"
    elif group["mute_ended"]:
        marks += f", {group['mute_ended']}"
    return f"{group['severity']:<8} {group['code']:<18} {_where(group['nodes'])}{marks}: {_words(group)}"


def _words(group: _report.Group) -> str:
    """The evidence that all nodes share. If there is none, that of the first node."""
    wide = {node for _line, nodes in group["evidence"] for node in nodes}
    common = [line for line, nodes in group["evidence"] if len(set(nodes)) == len(wide)]
    if common:
        return _text.one_line("; ".join(common[:2]))
    line, nodes = max(group["evidence"], key=lambda pair: len(pair[1]))
    return _text.one_line(f"{nodes[0]}: {line}; the others in the report")


def shortened(lines: list[str], what: str, most: int = MOST) -> list[str]:
    """The first lines, and how many more the report has."""
    rest = len(lines) - most
    return lines if rest <= 1 else [*lines[:most], f"… and {rest} more {what}, see the report"]


def finding_lines(picture: Picture, most: int = MOST) -> list[str]:
    """The findings in groups, those that affect most nodes first. Those of low severity share one line."""
    groups = _report.grouped(picture)
    low = [group for group in groups if group["severity"] == "low" and not group["muted"]]
    low = low if len(low) > 1 else []
    lines = shortened([finding_line(group) for group in groups if group not in low], "findings", most)
    if low:
        count, new = sum(len(group["nodes"]) for group in low), sum(group["new"] for group in low)
        codes = _text.names(list(dict.fromkeys(group["code"] for group in low)), 6)
        lines.append(f"{'low':<8} {count} findings{f', {new} new' if new else ''}: {codes}; see the report")
    return lines


def judgement_lines(diagnosis: Known, width: int | None = None) -> list[str]:
    """What was found, and what a repair would do about it. Evidence is cut to `width`."""
    picture = _report.picture(diagnosis)
    work = diagnosis["work"]
    restart = [name for name in work["restart"] if name not in work["down"]]
    acts = {"configure": work["configure"], "start": work["down"], "restart": restart}
    to_do = [f"{act} {_text.names([_text.one_line(node) for node in nodes])}" for act, nodes in acts.items() if nodes]
    state, gpus = [counts(picture)], _gpus.lines(picture)
    return _labelled({"state": state, "gpus": gpus, "found": finding_lines(picture), "to do": to_do}, width)


def _labelled(parts: t.Mapping[str, list[str]], width: int | None) -> list[str]:
    """Lines with a label before the first one of each part. Those that the report has in full are cut to `width`."""
    lines = []
    for label, texts in parts.items():
        cut = min(width or WIDE, WIDE) if label in ("found", "to do", "done", "planned", "left") else None
        lines += [fit(f"{'' if number else label:<8} {text}", cut) for number, text in enumerate(texts)]
    return lines


def change_lines(report: Report) -> list[str]:
    """What was done, grouped by kind."""
    lines = []
    for kind, done in _report.change_groups(report["changes"]):
        node, items = next(iter(done.items()))
        if len(done) > 1:
            lines.append(f"{kind}: {_where(list(done))}")
        elif len(items) > 2:
            lines.append(f"{kind}: {len(items)} changes on {node}")
        else:
            lines += [f"{node}: {_text.one_line(item)}" for item in items]
    return shortened(lines, "changes")


def reason_lines(reasons: t.Iterable[str]) -> list[str]:
    """Why a run did not get further. Equal reasons of several nodes share one line."""
    found = merged(_text.one_line(reason).partition(" ")[::2] for reason in reasons)
    lines = [f"{_where(nodes)}{':' if len(nodes) > 1 else ''} {words}".rstrip() for nodes, words in found]
    return shortened(lines, "reasons")


def _unexplained(report: Report) -> list[str]:
    """The problems that the findings above don't explain."""
    codes = {finding["code"] for finding in report["after"]["findings"]}
    return [line for line in report["problems"] if line in report["stopped"] or not any(code in line for code in codes)]


def report_lines(
    report: Report,
    path: str | None = None,
    *,
    failing: t.Sequence[str] = (),
    width: int | None = None,
    findings_shown: bool = False,
) -> list[str]:
    """How a run ended: state before and after, what was done, what is left, the next step, and a line for machines.

    `path` is the folder of the report, `failing` the findings for which `p2p_fail_on` asks for an error. With
    `findings_shown`, they are not shown again. Lines that the report has in full are cut to `width`.
    """
    run, verified, step = report["run"], report["verified"], _next_step.next_step(report)
    done = change_lines(report)
    doing = "planned" if done and run.get("check_mode") else "done"
    gpus = _gpus.lines(report["after"])
    most = FEW - 1 - len(gpus) if report["reached"] and not report["changes"] else MOST
    found = finding_lines(report["after"], most) or ["nothing"]
    parts = {
        "before" if verified else "state": [counts(report["before"])],
        "after": [counts(report["after"])] if verified else [],
        "gpus": gpus,
        doing: [] if run.get("diagnose_only") else done or ["nothing"],
        "left" if verified else "found": found if verified or not findings_shown else [],
        "why": reason_lines(_unexplained(report)),
        "error": [f"p2p_fail_on: {_text.names(failing, 3)}"] if failing else [],
        # The command alone in its line, so that it can be copied as a whole.
        "next": [f"{step.why.rstrip('.')}:", step.command] if step.command else [step.why],
        "report": [f"{path}/report.html"] if path else [],
        "plan": [f"{path}/plan.html"] if path and run.get("plan") else [],
    }
    return [_report.verdict(report), *_labelled(parts, width), _report.machine_line(report, path)]


def merged(diffs: t.Iterable[tuple[str, str]]) -> list[tuple[list[str], str]]:
    """`[([nodes], text)]`: each text once, with the nodes that have it."""
    found: dict[str, list[str]] = {}
    for node, text in diffs:
        nodes = found.setdefault(text, [])
        if node not in nodes:
            nodes.append(node)
    return [(nodes, text) for text, nodes in found.items()]
