# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an orchestrator whose event loop is blocked at times, and the code in which a hung one was. Pure."""

import posixpath
import re
import typing as t

from ....module_utils._cluster.probe import OVERLOADED_LOAD_PER_CORE
from ....module_utils._cluster.self_report import SelfReport
from ....module_utils._cluster.stall_watch import STALL_SECONDS
from ....module_utils._observation.schema import Observation, Stall
from ..._base import _text
from ..._base._settings import Settings
from ..._facts import _facts
from ..._facts._facts import Observations
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding, ReportedStall
from .. import _commands
from .._activity import LeadersDelay
from .._view import NodeView, for_each_node

#: Stalls in this time after a start are normal.
STARTUP_SECONDS = 60.0  # LOOP_BLOCKED
#: Stalls are reported from this many in an hour.
MIN_COUNT = 3  # LOOP_BLOCKED.stalls
#: A single stall is reported from this length, or if it occurs during the check.
LONG_SECONDS = 15.0  # LOOP_BLOCKED.one_stall
# A healthy orchestrator now and then has a single stall that is shorter than this.
SHORT_SECONDS = 5.0
#: A stall of this length is severe, because RingRift's peers then suspect the node.
SEVERE_SECONDS = 60.0  # LOOP_BLOCKED.long_stalls
#: Stalls that add up to this much in an hour are severe too, even if overload explains them.
SEVERE_TOTAL_SECONDS = 600.0  # LOOP_BLOCKED
# The keeper notes a stall up to this many seconds after the orchestrator has logged it.
SAME_STALL_SECONDS = 6.0
# A check keeps a node busy for at most this many seconds. A node reports its stalls for an hour.
CHECK_SECONDS, REPORTED_SECONDS = 30.0, 3600.0
# The background loops of a healthy orchestrator start within this many seconds, and then lose about 3 % of their time.
LOOPS_START_SECONDS = 20.0
# If they have lost this share, a single recorded stall is one of many.
RECURRING_LOST_SHARE = 0.06
# An event loop that has used this share of a core since its start, at least this many seconds ago, is saturated.
BUSY_SHARE, BUSY_SECONDS = 0.6, 120.0
SHOWN_FRAMES = 3
_FRAME = re.compile(r'File "(?P<path>.*)", line (?P<line>\d+) in (?P<function>\S+)')


@for_each_node
def find(node: NodeView) -> list[Finding]:
    """Report the stalls of the running orchestrator in the last hour."""
    name, observation, settings = node.name, node.observation, node.view.settings
    limit, profile = settings["p2p_lag_limit_ms"], _commands.profile_command(observation)
    stalls = _distinct_stalls(observation, max(STALL_SECONDS, limit / 1000))
    stalls = [stall for stall in stalls if not may_be_caused_by_check(stall, node.view.earlier["check_times"])]
    has_settled = (_facts.process_age(observation) or 0.0) >= STARTUP_SECONDS
    is_overloaded = (observation["resources"]["load_per_core"] or 0.0) > OVERLOADED_LOAD_PER_CORE
    current = during_check(name, [observation], settings) if has_settled and not is_overloaded else []
    blocked = [stall for stall in stalls if not (is_overloaded if stall["overloaded"] is None else stall["overloaded"])]
    is_mostly_stalled = sum(stall["seconds"] for stall in stalls) >= SEVERE_TOTAL_SECONDS
    lost = _lost_since_start(name, observation) if blocked and not is_overloaded else []
    if are_notable(blocked) or lost or current:
        is_severe = is_mostly_stalled or any(stall["seconds"] >= SEVERE_SECONDS for stall in blocked)
        cause = cause_for(is_severe, not blocked and is_one_short_stall(name, [observation]))
        finding = _findings.make(cause, name, [*current, *describe(blocked, observation["time"]), *lost], first=profile)
        measured = [seconds for lengths in measured_stalls(name, [observation]) for seconds in lengths]
        is_current = current and not is_severe
        return [{**finding, "stall": ongoing(name, measured) if is_current else latest(name, blocked)}]
    if are_notable(stalls):
        cause = "LOOP_BLOCKED.long_overload" if is_mostly_stalled else "LOOP_BLOCKED.overloaded"
        return [{**_findings.make(cause, name, describe(stalls, observation["time"])), "stall": latest(name, stalls)}]
    return _busy_loop(name, observation)


def ongoing(node: str, lengths: t.Iterable[float]) -> ReportedStall:
    """Return the longest of the stalls that no earlier check can have reported."""
    return {"node": node, "began": None, "seconds": round(max(lengths, default=0.0))}


def latest(node: str, stalls: t.Sequence[Stall]) -> ReportedStall:
    """Return the last of the recorded stalls that decide a finding's severity. A short one after them is no news."""
    longest = max(stall["seconds"] for stall in stalls)
    threshold = next((seconds for seconds in (SEVERE_SECONDS, LONG_SECONDS) if longest >= seconds), 0.0)
    last = max((stall for stall in stalls if stall["seconds"] >= threshold), key=lambda stall: stall["time"])
    return {"node": node, "began": round(last["time"] - last["seconds"]), "seconds": round(last["seconds"])}


def cause_for(is_severe: bool, is_isolated: bool) -> Cause:
    """Return the cause for stalls that overload does not explain."""
    if is_severe:
        return "LOOP_BLOCKED.long_stalls"
    return "LOOP_BLOCKED.one_stall" if is_isolated else "LOOP_BLOCKED.stalls"


def _lost_since_start(node: str, observation: Observation) -> list[str]:
    """Return evidence of stalls that fall between the keeper's probes."""
    delay = leaders_delay(node, observation["self_reports"].get(node), {node: observation})
    if delay is None or delay["lost_seconds"] < LOOPS_START_SECONDS + RECURRING_LOST_SHARE * delay["uptime"]:
        return []
    lost, uptime = _text.format_duration(delay["lost_seconds"]), _text.format_duration(delay["uptime"])
    return [f"its background loops have lost {lost} of the {uptime} since it started"]


def may_be_caused_by_check(stall: Stall, check_times: t.Iterable[float]) -> bool:
    """Return whether a short stall has ended while an earlier check may have kept the node busy."""
    return stall["seconds"] < LONG_SECONDS and any(0 <= stall["time"] - began <= CHECK_SECONDS for began in check_times)


def _busy_loop(node: str, observation: Observation) -> list[Finding]:
    """Return a finding if the event loop never rests, for example because one of its tasks does not sleep."""
    # The CPU time is that of the main process, which may be much older than one that it has forked.
    age = observation["time"] - (observation["running"]["started_at"] or observation["time"])
    computing = observation["resources"]["main_thread_seconds"] or 0.0
    if age < BUSY_SECONDS or computing < BUSY_SHARE * age:
        return []
    evidence = f"its main thread has used {100 * computing / age:.0f} % of a core for {_text.format_duration(age)}"
    return [_findings.make("LOOP_BLOCKED.computing", node, [evidence], first=_commands.profile_command(observation))]


def leaders_delay(leader: str | None, report: SelfReport | None, observations: Observations) -> LeadersDelay | None:
    """Return how far the leader's background loops have fallen behind its uptime, or None if that is unknown."""
    accounted = report["loops"]["accounted_seconds"] if report and report["loops"] else None
    uptime = report["uptime_seconds"] if report else None
    if not (leader and accounted and uptime):
        return None
    started_at = max(observation["time"] for observation in observations.values()) - uptime
    return {"leader": leader, "started_at": started_at, "uptime": uptime, "lost_seconds": uptime - accounted}


def measured_stalls(name: str, observations: t.Collection[Observation]) -> list[list[float]]:
    """Return the stalls that each node has measured, except those that another node's request may have caused.

    A slow request explains one stall of up to twice its length, because the measuring node then sends the same request.
    It explains none if its own node has measured a stall too, because a blocked loop makes every request slow. A long
    stall is reported whatever has caused it.
    """
    measured = [sorted(stalls) for observation in observations if (stalls := observation["stalls"].get(name))]
    reports = [other["self_reports"].get(name) for other in observations if not other["stalls"].get(name)]
    for request in sorted(seconds for report in reports if report for seconds in report["slow_statuses"]):
        longest = min(2 * request, LONG_SECONDS)
        measured = [stalls[1:] if stalls and stalls[0] < longest else stalls for stalls in measured]
    return list(filter(None, measured))


def is_one_short_stall(name: str, observations: t.Collection[Observation]) -> bool:
    seen = measured_stalls(name, observations)
    return bool(seen) and all(len(stalls) == 1 and stalls[0] < SHORT_SECONDS for stalls in seen)


def during_check(name: str, observations: t.Collection[Observation], settings: Settings) -> list[str]:
    """Return evidence if a node was blocked while these nodes queried it. All of them see the same stalls."""
    seen = [
        [seconds for seconds in stalls if seconds * 1000 > settings["p2p_lag_limit_ms"]]
        for stalls in measured_stalls(name, observations)
    ]
    if not any(seen):
        return []
    count, longest = _text.pluralize(max(map(len, seen)), "stall"), max(max(stalls, default=0.0) for stalls in seen)
    return [f"{count} during this check; the longest response time was {longest:.1f} s"]


def _distinct_stalls(observation: Observation, min_seconds: float) -> list[Stall]:
    """Return each stall once. One that has ended during the check may have been caused by it, and is left out."""
    settled_at = (observation["running"]["started_at"] or observation["time"]) + STARTUP_SECONDS
    stalls: list[Stall] = []
    # The keeper's records come first, because they know the load.
    for stall in sorted(observation["journal"]["stalls"], key=lambda stall: stall["overloaded"] is None):
        is_own = settled_at <= stall["time"] - stall["seconds"] and stall["time"] < observation["time"]
        same = next((other for other in stalls if abs(other["time"] - stall["time"]) <= SAME_STALL_SECONDS), None)
        if same and same["overloaded"] is not None and stall["overloaded"] is None:
            same["seconds"] = max(same["seconds"], stall["seconds"])
        elif is_own and stall["seconds"] >= min_seconds:
            stalls.append(stall.copy())
    return stalls


def are_notable(stalls: t.Sequence[Stall]) -> bool:
    return len(stalls) >= MIN_COUNT or any(stall["seconds"] >= LONG_SECONDS for stall in stalls)


def describe(stalls: t.Sequence[Stall], now: float) -> list[str]:
    if not stalls:
        return []
    longest, ago = max(stall["seconds"] for stall in stalls), now - max(stall["time"] for stall in stalls)
    count = _text.pluralize(len(stalls), "stall")
    return [f"at least {count} in the last hour, of up to {longest:.0f} s; the last {_text.format_duration(ago)} ago"]


def is_loop_idle(traceback: t.Sequence[str]) -> bool:
    """Return whether the event loop was waiting for events. A blocking call may wait in `select` too."""
    functions = [frame["function"] for frame in map(_FRAME.search, traceback) if frame]
    return functions[:2] == ["select", "_run_once"]


def blocking_frames(traceback: t.Sequence[str], folder: str | None) -> list[str]:
    """Return the innermost frames in the orchestrator's own code, after the call in which they were waiting."""
    frames = [frame for frame in map(_FRAME.search, traceback) if frame]
    own = [frame for frame in frames if not re.search(r"/lib/python[\d.]+/|(site|dist)-packages/|^<", frame["path"])]
    shown = [*(frame for frame in frames[:1] if frame not in own), *own[:SHOWN_FRAMES]]
    return [
        f"{frame['function']} ({_short_path(frame['path'], folder, frame in own)}:{frame['line']})" for frame in shown
    ]


def _short_path(path: str, folder: str | None, is_own: bool) -> str:
    return path.removeprefix(f"{folder}/") if is_own else posixpath.basename(path)
