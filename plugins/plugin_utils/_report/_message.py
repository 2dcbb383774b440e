# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether people get a message about the cluster (`p2p_notify`), and what it says. Pure."""

from __future__ import annotations

import typing as t

from .._base import _text
from .._findings import _catalogue
from . import _console, _history, _next_step, _report
from ._shapes import Report

FORMAT = 1
SEVERE = ("critical", "high")
# Problems that are no findings: too few voters live, no node can be reached, the look failed.
NO_MAJORITY, NO_NODE, NO_LOOK = "NO_MAJORITY", "NO_NODE", "NO_LOOK"
# There is a message each day, so that silence never means that all is well. Looks are not quite punctual. Seconds.
DAY = 86400 - 300
# The most lines for new problems, and as many for those that are over; the longest line and command; the most names in
# a line. So a message has less than 2000 characters, which is what Discord accepts.
LINES, WIDE, LONGEST_COMMAND, NAMES = 4, 160, 400, 3


class Memory(t.TypedDict):
    """What is remembered between looks."""

    format: int
    # When the last message arrived, in epoch seconds. 0: there was none.
    at: float
    # Tells one address for messages from another, and nothing else of it.
    channel: str
    # The problems that people know of, each named by its code and its node.
    told: list[str]
    # The problems that the last two looks found, the newest first.
    looks: list[list[str]]
    # Runs whose reports had nothing to tell.
    quiet: list[str]


class Look(t.NamedTuple):
    """What a look has found."""

    # In one line.
    state: str
    # {problem: in words}, the gravest first.
    problems: t.Mapping[str, str]
    # The command to run next.
    command: str
    # Problems that people know of: those that are not there any more, and those that nobody waits for.
    absent: t.Collection[str] = ()
    dropped: t.Collection[str] = ()
    # It was a run that has repaired the cluster, and looked before and after that.
    certain: bool = False


class Decision(t.NamedTuple):
    # None: there is nothing to tell.
    text: str | None
    # What to remember if the message arrives, and if it does not.
    arrived: Memory
    lost: Memory


def readable(data: object) -> Memory:
    """The memory as it was stored. If anything is wrong with it, nothing is remembered."""
    fresh: Memory = {"format": FORMAT, "at": 0.0, "channel": "", "told": [], "looks": [], "quiet": []}
    if not isinstance(data, dict) or data.get("format") != FORMAT:
        return fresh
    looks = data.get("looks")
    right = (
        isinstance(data.get("at"), (int, float))
        and isinstance(data.get("channel"), str)
        and isinstance(looks, list)
        and all(map(_are_texts, [data.get("told"), data.get("quiet"), *looks]))
    )
    return t.cast(Memory, {key: data[key] for key in fresh}) if right else fresh


def _are_texts(items: object) -> bool:
    return isinstance(items, list) and all(isinstance(item, str) for item in items)


# --- what a look has found ---


def failed(why: str) -> Look:
    """A look that ended before it could ask any node."""
    return Look("Nobody looks after the cluster any more", {NO_LOOK: why}, _catalogue.DIAGNOSE)


def look_at(report: Report, told: t.Iterable[str]) -> Look:
    """What the run with this report has found."""
    after, observed = report["after"], set(report["observed"])
    codes = {name: node["findings"] for name, node in after["nodes"].items()}
    unreached = {name for name in codes if "UNREACHABLE" in codes[name]}
    command = _next_step.next_step(report).command
    if _report.checked_none(after):
        # Not all machines have died, but one network: that of this machine.
        why = "check this machine's own network and SSH key first"
        return Look(f"This machine reaches none of {_text.count(len(codes), 'node')}", {NO_NODE: why}, command)
    severe = [item for item in after["findings"] if item["severity"] in SEVERE and not item.get("muted")]
    problems = {_history.key(item): item["summary"] for item in severe}
    if "QUORUM_AT_RISK" in problems and _majority_is_lost(report):
        del problems["QUORUM_AT_RISK"]
        problems = {NO_MAJORITY: "nobody can lead, so nobody hands out work", **problems}
    muted = {_history.key(item) for item in after["findings"] if item.get("muted")}
    resting = {name for name in codes if "MAINTENANCE" in codes[name]}
    answering = {"", *observed} - {name for name in codes if "OBSERVATION_INVALID" in codes[name]} - unreached
    absent, dropped = [], []
    for name in told:
        node = name.partition(" ")[2]
        if name in muted or node in resting or (node and node not in codes):
            dropped.append(name)
        elif name not in problems and node in answering:
            absent.append(name)
    if "ringrift.p2p.stabilize" in command and "--check" not in command:
        command += " --check --diff"
    # The leader's name may come from any node, and must not call everybody in the chat.
    state = _console.counts(after).replace("@", "")
    return Look(state, problems, command, absent, dropped, report["verified"])


def _majority_is_lost(report: Report) -> bool:
    """Whether too few voters live. Those that only this machine can't reach do."""
    after = report["after"]
    voters = [name for name, node in report["cluster"]["nodes"].items() if node["voter"]]
    living = sum(after["nodes"][name]["connected"] for name in voters if name in after["nodes"])
    return not after["quorum"]["ok"] and living < after["quorum"]["majority"]


# --- the message ---


def decide(look: Look, memory: Memory, now: float) -> Decision:
    """What to tell after a look.

    One look can meet a slow answer. So a problem is told when two of the last three looks have found it, and its end
    when two in a row have not. Only the loss of the majority can't wait.
    """
    first = not memory["at"]
    # What people know of is still there, unless the look says otherwise.
    known = [name for name in memory["told"] if name not in (*look.problems, *look.absent, *look.dropped)]
    looks = [[*look.problems, *known], *memory["looks"]]
    new = {
        name: words
        for name, words in look.problems.items()
        if name not in memory["told"]
        and (first or look.certain or name == NO_MAJORITY or sum(name in found for found in looks) > 1)
    }
    over = [name for name in look.absent if look.certain or not any(name in found for found in looks[:2])]
    lost: Memory = {**memory, "looks": looks[:2], "told": [name for name in memory["told"] if name not in look.dropped]}
    if not (new or over or not 0 <= now - memory["at"] < DAY):
        return Decision(None, lost, lost)
    lines = [look.state, *_lines("new", new), *_lines("over", dict.fromkeys(over, ""))]
    if not (new or over):
        nothing = "There will be a message when something changes, and one each day" if first else "Nothing has changed"
        still = {name: words for name, words in look.problems.items() if name in lost["told"]}
        lines += _lines("still", still) or [nothing]
    if look.problems and look.command:
        # A command for many nodes can be very long. This one shows it.
        lines.append(f"next: {look.command if len(look.command) <= LONGEST_COMMAND else _catalogue.DIAGNOSE}")
    told = [*(name for name in lost["told"] if name not in over), *new]
    return Decision("\n".join(lines), {**lost, "told": told, "at": now}, lost)


def _lines(label: str, problems: t.Mapping[str, str]) -> list[str]:
    """`new: SERVICE_DOWN a, b and 3 more: No orchestrator answers on the node`."""
    groups: dict[tuple[str, str], list[str]] = {}
    for name, words in problems.items():
        code, _blank, node = name.partition(" ")
        groups.setdefault((code, words), []).append(node)
    lines = []
    for (code, words), nodes in groups.items():
        where = f"{code} {_text.names(nodes, NAMES)}".rstrip()
        lines.append(_console.fit(_text.one_line(f"{label}: {where}{f': {words}' if words else ''}"), WIDE))
    return _console.shortened(lines, "problems", LINES)
