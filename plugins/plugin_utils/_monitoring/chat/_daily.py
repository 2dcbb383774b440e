# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the daily message: the GPU hours, the trainings, the brief episodes, and what to watch. Pure."""

import itertools
import typing as t

from ..._base import _text
from ..._records._types import ClusterSnapshot
from ..._report import _node_table, _progress_text, _resolution
from ..._report.record import _durations, _gaps, _hours, _last_day
from ..._report.record._hours import format_hours
from ..._report.record._record import DAY, Check
from . import _markup, _problem_text
from ._problem_text import clock, names

LINE_LENGTH, FIGURE_LENGTH = 400, 150
MAX_LOSSES, MAX_BRIEF_NODES = 6, 3
# The message shows fewer figures for each cause until it fits.
FIGURES_PER_CAUSE = (30, 10, 3, 1, 0)


class Episode(t.NamedTuple):
    """The checks in a row that have found a problem."""

    key: str
    checks: list[Check]
    # The next check that saw it gone, if any has. If a gap lies in between, it ends where that begins.
    gone_in: Check | None
    ended_at: float | None
    has_lasted: bool


def text(checks: t.Sequence[Check], snapshot: ClusterSnapshot, ending: t.Sequence[str], summarized: float) -> str:
    """Return the message about the 24 hours before the last check.

    `ending` describes the present. `summarized` is the time of the previous such message, or 0.
    """
    now = checks[-1].time
    episodes = [episode for episode in _episodes(checks) if episode.checks[-1].time >= now - DAY]
    # A problem that the last check has found may still last.
    over = (episode for episode in episodes if episode.checks[-1] is not checks[-1])
    brief = _brief([episode for episode in over if not episode.has_lasted], snapshot)
    unsaved = _node_table.unsaved_nodes(snapshot)
    brief += [f"Not saved yet: the latest network or metrics of the loop on {names(unsaved)}."] if unsaved else []
    account = [_markup.prose(line, LINE_LENGTH) for line in (*_account(checks), *_alerted(episodes, checks), *brief)]
    watched = [episode for episode in episodes if episode.has_lasted and _is_medium_cause(episode)]
    watched = [episode for episode in watched if not _is_settled(episode, summarized or now)]
    watch_layouts = [_watch(watched, now, figures) for figures in FIGURES_PER_CAUSE]
    for trainings, watch in itertools.product(_training_layouts(snapshot, now), watch_layouts):
        message = "\n".join([*account, *trainings, *watch, *ending])
        if len(message) <= _markup.MAX_LENGTH:
            return message
    others = _markup.prose(f"Watch: {_problem_text.listed(episode.key for episode in watched)}", LINE_LENGTH)
    return "\n".join([*account, others, *ending])


def _training_layouts(snapshot: ClusterSnapshot, now: float) -> t.Iterator[list[str]]:
    """Yield a line for each training, and then ever fewer of them."""
    lines = [_markup.prose(f"Training {line}.", LINE_LENGTH) for line in _progress_text.lines(snapshot, now)]
    yield lines
    for shown in reversed(range(len(lines))):
        yield [*lines[:shown], f"`status` shows {_text.pluralize(len(lines) - shown, 'more training')}."]


def _account(checks: t.Sequence[Check]) -> list[str]:
    """Return the GPU hours that were worked, lost and not seen."""
    now = checks[-1].time
    hours = _hours.gpu_hours(_hours.periods(checks, now - DAY))
    times = [check.time for check in checks if check.nodes]
    gaps = _last_day.gaps(times, now)
    reasons = [_last_day.describe_gaps(gaps, now)] if gaps else []
    if not (hours.checked or hours.unknown):
        return [f"Last 24 h: {reason}." for reason in reasons]
    period = "Last 24 h" if now - times[0] > DAY - _hours.HOUR else f"Since {clock(times[0], now)}"
    lines = [f"{period}: the GPUs {hours.describe_work()}."]
    if lost := {key: length for key, length in hours.lost.items() if format_hours(length) != "0"}:
        lines.append(f"Lost: {_losses(lost)}.")
    if hours.unknown or reasons:
        reasons += _unchecked_nodes(checks, gaps)
        lines.append(f"Unknown: {format_hours(hours.unknown)} h{''.join(f'; {reason}' for reason in reasons)}.")
    return lines


def _losses(lost: t.Mapping[tuple[str, str | None], float]) -> str:
    """List the losses, the largest first. Nodes with the same cause and the same hours share an item."""
    nodes: dict[tuple[str | None, str], list[str]] = {}
    for (name, cause), hours in lost.items():
        nodes.setdefault((cause, format_hours(hours)), []).append(name)
    items = []
    for (cause, each), on in nodes.items():
        item = f"{each} h {'each ' if on[1:] else ''}on {names(on)} ({cause or 'no job'})"
        items.append((sum(lost[name, cause] for name in on), item))
    items.sort(reverse=True)
    rest = sum(hours for hours, _item in items[MAX_LOSSES:])
    return ", ".join(
        [*(item for _hours, item in items[:MAX_LOSSES]), *[f"{format_hours(rest)} h elsewhere"] * bool(rest)]
    )


def _unchecked_nodes(checks: t.Sequence[Check], gaps: t.Sequence[t.Sequence[float]]) -> list[str]:
    """Return a phrase about the nodes whose GPUs a check could not see."""
    by_node = _hours.periods(checks, checks[-1].time - DAY)
    unchecked = [
        name
        for name, periods in by_node.items()
        for period in periods
        if period.state == "unknown" and period.gpus and period.hours
        if not any(start <= period.start and period.end <= end for start, end in gaps)
    ]
    return [f"some checks did not see the GPUs of {names(unchecked)}"] if unchecked else []


def _episodes(checks: t.Sequence[Check]) -> t.Iterator[Episode]:
    """Yield the episodes of the problems that checks have found in the last day."""
    recent = [check for check in checks if check.time >= checks[-1].time - DAY]
    for key in dict.fromkeys(key for check in recent for key in check.problems):
        gap_starts = {end: start for start, end in _gaps.of_problem(key, checks)}
        verified = [number for number, check in enumerate(checks) if check.found(key) or key not in check.problems]
        for is_found, group in itertools.groupby(verified, key=lambda number: key in checks[number].problems):
            numbers = list(group)
            if is_found:
                windows = (checks[max(0, number + 1 - _durations.WINDOW) : number + 1] for number in numbers)
                has_lasted = any(_durations.has_lasted(key, window) for window in windows)
                gone_in = next((check for check in checks[numbers[-1] :] if key not in check.problems), None)
                ended_at = gap_starts.get(gone_in.time, gone_in.time) if gone_in else None
                yield Episode(key, [checks[number] for number in numbers], gone_in, ended_at, has_lasted)


def _alerted(episodes: t.Iterable[Episode], checks: t.Sequence[Check]) -> list[str]:
    """Return a line about the severe problems that have lasted and are over, unless lost GPU hours show them."""
    lost = _hours.gpu_hours(_hours.periods(checks, checks[-1].time - DAY)).lost
    shown = {
        key for (node, cause), hours in lost.items() if format_hours(hours) != "0" for key in (f"{cause} {node}", cause)
    }
    seconds: dict[str, dict[str, float]] = {}
    for episode in episodes:
        problems = (check.problems[episode.key] for check in episode.checks)
        is_cause = any(problem["status"] == "severe" and not problem["is_symptom"] for problem in problems)
        if is_cause and episode.has_lasted and episode.ended_at and episode.key not in shown:
            cause, _space, node = episode.key.partition(" ")
            by_node = seconds.setdefault(cause, {})
            by_node[node] = by_node.get(node, 0.0) + episode.ended_at - episode.checks[0].time
    parts = []
    for cause, by_node in seconds.items():
        length = f"{'up to ' if len(by_node) > 1 else ''}{_hours.duration(max(by_node.values()))}"
        parts.append(f"{cause}{f' on {who}' if (who := names(by_node)) else ''}, for {length}")
    return [f"Alerted: {'; '.join(parts)}."] if parts else []


def _is_settled(episode: Episode, summarized: float) -> bool:
    """Return whether a run has fixed a problem, or it was over before the time that this message covers."""
    return episode.gone_in is not None and (episode.gone_in.follows_work or episode.gone_in.time <= summarized)


def _is_medium_cause(episode: Episode) -> bool:
    problems = (check.problems[episode.key] for check in episode.checks)
    return any(problem["status"] == "medium" and not problem["is_symptom"] for problem in problems)


def _brief(episodes: t.Iterable[Episode], snapshot: ClusterSnapshot) -> list[str]:
    """Return a line about the stalls and the severe problems that were too short for an alert."""
    stalls: dict[str, list[float]] = {}
    sightings: dict[str, list[str]] = {}
    for episode in episodes:
        problem, (cause, _space, node) = episode.checks[0].problems[episode.key], episode.key.partition(" ")
        if problem["stall"]:
            for stall in filter(None, (check.problems[episode.key]["stall"] for check in episode.checks)):
                stalls.setdefault(stall["node"], []).append(stall["seconds"])
        elif problem["status"] == "severe" and not problem["is_symptom"]:
            sightings.setdefault(cause, []).extend([node] * len(episode.checks))
    parts = []
    for node, lengths in stalls.items():
        longest = f"{'up to ' if lengths[1:] else ''}{_hours.duration(max(lengths))}"
        parts.append(f"{node} stalled {_times(len(lengths))}, for {longest}")
    parts += [_describe_sightings(cause, nodes) for cause, nodes in sightings.items()]
    parts += _last_day.restart_lines(snapshot)
    return [f"Brief: {'; '.join(parts)}."] if parts else []


def _times(count: int) -> str:
    return {1: "once", 2: "twice"}.get(count, f"{count} times")


def _describe_sightings(cause: str, nodes: t.Sequence[str]) -> str:
    """Describe a brief problem. `nodes` has its node once for each check that has found it."""
    checks = _text.pluralize(len(nodes), "check")
    if cause == _resolution.NO_NODE_REACHED:
        return f"{checks} reached no node"
    if cause == _resolution.CHECK_FAILED:
        return f"{checks} could not run"
    times = _times(len(nodes))
    who = names(nodes) if len(set(nodes)) <= MAX_BRIEF_NODES else f"{len(set(nodes))} nodes"
    if cause == "NOT_CONNECTED":
        return f"heartbeats were missing {times}, from {who}"
    return f"{cause}{f' on {who}' if who else ''}, {times}"


def _watch(episodes: t.Iterable[Episode], now: float, max_figures: int) -> list[str]:
    """Describe the medium findings that have lasted, each with the first line of its latest evidence."""
    first_seen: dict[str, float] = {}
    latest: dict[str, dict[str, Episode]] = {}
    for episode in episodes:
        cause, _space, node = episode.key.partition(" ")
        first_seen.setdefault(episode.key, episode.checks[0].time)
        latest.setdefault(cause, {})[node] = episode
    lines = []
    for cause, by_node in latest.items():
        figures = []
        for node, episode in by_node.items():
            when = _problem_text.since(first_seen[episode.key], now)
            if episode.ended_at:
                when = f"from {clock(first_seen[episode.key], now)} to {clock(episode.ended_at, now)}"
            figures.append((node, when, episode.checks[-1].problems[episode.key]["evidence"]))
        subject = ", ".join(filter(None, [names(by_node), figures[0][1] if len(figures) == 1 else ""]))
        lines.append(_markup.prose(f"Watch: {subject}: {_problem_text.summary_of(cause)}. ({cause})", LINE_LENGTH))
        shown = [f"{node}, {when}: {figure}" if figures[1:] else figure for node, when, figure in figures[:max_figures]]
        lines += _markup.quoted(shown, FIGURE_LENGTH)
    return lines
