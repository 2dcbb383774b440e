# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an orchestrator whose event loop is blocked at times, and the code in which a hung one was. Pure."""

from __future__ import annotations

import posixpath
import re
import shlex
import statistics
import typing as t

from ...module_utils._cluster.probe import OVERLOADED_LOAD_PER_CORE
from ...module_utils._cluster.self_report import SelfReport
from ...module_utils._cluster.stall_watch import STALL_SECONDS
from ...module_utils._observation.schema import Observation, Stall
from ...module_utils._release import pip_command
from .._base import _providers, _text
from .._base._settings import Settings
from .._findings import _findings
from .._findings._catalogue import Severity
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._observation import _facts, _presence
from .._observation._facts import Observations
from . import _mac_commands
from ._activity import LeadersDelay
from ._leader_log import LeaderLog

# A healthy orchestrator stalls for this many seconds after its start.
STARTUP_SECONDS = 60.0
# Stalls are reported if there were this many in the last hour, or one that was this long, or one during the check.
MIN_COUNT, LONG_SECONDS = 3, 15.0
# A healthy orchestrator now and then has a single stall that is shorter than this.
SHORT_SECONDS = 5.0
# After this many seconds without a heartbeat, RingRift's peers suspect a node.
SEVERE_SECONDS = 60.0
# Stalls that add up to this many seconds in an hour are severe too, even if overload explains them.
SEVERE_TOTAL_SECONDS = 600.0
# The keeper notes a stall up to this many seconds after the orchestrator has logged it.
SAME_STALL_SECONDS = 6.0
# A check keeps a node busy for at most this many seconds. A node reports its stalls for an hour.
CHECK_SECONDS, REPORTED_SECONDS = 30.0, 3600.0
# The background loops of a healthy orchestrator start within this many seconds, and then lose about 3 % of their time.
LOOPS_START_SECONDS = 20.0
# Unreachable peers can delay that start by this many seconds, which is not severe.
SLOW_START_SECONDS = 300.0
MIN_LOST_SECONDS, MIN_LOST_SHARE, SEVERE_LOST_SHARE = 30.0, 0.1, 0.25
# A loss is measured over at least this many seconds, so that frequent checks do not split it into negligible parts.
MEASURED_SECONDS = MIN_LOST_SECONDS / MIN_LOST_SHARE
# If they have lost this share, a single recorded stall is one of many.
RECURRING_LOST_SHARE = 0.06
# An event loop that has used this share of a core since its start, at least this many seconds ago, is saturated.
BUSY_SHARE, BUSY_SECONDS = 0.6, 120.0
BUSY_LOOP = "The orchestrator's event loop is computing most of the time, so it will respond late"
OVERLOADED = "The machine was overloaded, so the orchestrator responded late"
OVERLOADED_REMEDY = "Run fewer jobs on the machine, or give it more CPU and memory."
SHOWN_FRAMES = 3
# py-spy is installed here, so that the orchestrator's packages stay as they are.
PY_SPY_FOLDER = "/var/lib/ringrift-p2p/py-spy"
# This keeps the two innermost frames of the main thread, and lists the most frequent first.
_SUMMARIZE = "grep MainThread | grep -o '[^;]*;[^;]*$' | sed -E 's/(.*) ([0-9]+)$/\\2 \\1/' | sort -rn | head"
_FRAME = re.compile(r'File "(?P<path>.*)", line (?P<line>\d+) in (?P<function>\S+)')


class LostTime(t.NamedTuple):
    """The time for which a leader has stood still between checks."""

    evidence: str
    is_severe: bool


def find(node: str, observation: Observation, settings: Settings, check_times: t.Collection[float]) -> list[Finding]:
    """Return a finding about the stalls of the running orchestrator in the last hour.

    `check_times` is the result of `with_this_check` at the previous check.
    """
    limit = settings["p2p_lag_limit_ms"]
    lag = observation["view"]["lag_ms"] if observation["view"] else None
    if lag is not None and lag > limit:
        return [_findings.make("LOOP_BLOCKED", node, [f"event loop blocked for {lag:.0f} ms (limit {limit:.0f} ms)"])]
    stalls = _distinct_stalls(observation, max(STALL_SECONDS, limit / 1000))
    stalls = [stall for stall in stalls if not _may_be_caused_by_check(stall, check_times)]
    has_settled = (_facts.process_age(observation) or 0.0) >= STARTUP_SECONDS
    current = _during_check(node, [observation] * has_settled, settings)
    is_overloaded = (observation["resources"]["load_per_core"] or 0.0) > OVERLOADED_LOAD_PER_CORE
    blocked = [stall for stall in stalls if not (is_overloaded if stall["overloaded"] is None else stall["overloaded"])]
    is_mostly_stalled = sum(stall["seconds"] for stall in stalls) >= SEVERE_TOTAL_SECONDS
    lost = _lost_since_start(node, observation) if blocked and not is_overloaded else []
    if _are_notable(blocked) or lost or (current and not is_overloaded):
        is_severe = is_mostly_stalled or any(stall["seconds"] >= SEVERE_SECONDS for stall in blocked)
        evidence = [*current * (not is_overloaded), *_describe(blocked, observation["time"]), *lost]
        is_isolated = not blocked and _is_one_short_stall(node, [observation])
        severity: Severity = "high" if is_severe else "low" if is_isolated else "medium"
        return [_findings.make("LOOP_BLOCKED", node, evidence, severity=severity, first=profile_command(observation))]
    if _are_notable(stalls):
        evidence = _describe(stalls, observation["time"])
        severity = "high" if is_mostly_stalled else "low"
        return [
            _findings.make(
                "LOOP_BLOCKED", node, evidence, severity=severity, summary=OVERLOADED, remedy=OVERLOADED_REMEDY
            )
        ]
    return _busy_loop(node, observation)


def _lost_since_start(node: str, observation: Observation) -> list[str]:
    """Return evidence of stalls that fall between the keeper's probes."""
    delay = leaders_delay(node, observation["self_reports"].get(node), {node: observation})
    if delay is None or delay["lost_seconds"] < LOOPS_START_SECONDS + RECURRING_LOST_SHARE * delay["uptime"]:
        return []
    lost, uptime = _text.format_duration(delay["lost_seconds"]), _text.format_duration(delay["uptime"])
    return [f"its background loops have lost {lost} of the {uptime} since it started"]


def with_this_check(check_times: t.Sequence[float], observations: Observations) -> list[float]:
    """Return when the checks of the last hour began. The median ignores a node with a wrong clock."""
    if not observations:
        return list(check_times)
    now = statistics.median_low(observation["time"] for observation in observations.values())
    return [*(began for began in check_times if 0 < now - began <= REPORTED_SECONDS + CHECK_SECONDS), now]


def _may_be_caused_by_check(stall: Stall, check_times: t.Iterable[float]) -> bool:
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
    return [_findings.make("LOOP_BLOCKED", node, [evidence], summary=BUSY_LOOP, first=profile_command(observation))]


def leaders_delay(leader: str | None, report: SelfReport | None, observations: Observations) -> LeadersDelay | None:
    """Return how far the leader's background loops have fallen behind its uptime, or None if that is unknown."""
    accounted = report["loops"]["accounted_seconds"] if report and report["loops"] else None
    uptime = report["uptime_seconds"] if report else None
    if not (leader and accounted and uptime):
        return None
    started_at = max(observation["time"] for observation in observations.values()) - uptime
    return {"leader": leader, "started_at": started_at, "uptime": uptime, "lost_seconds": uptime - accounted}


def with_delay(earlier: t.Sequence[LeadersDelay], delay: LeadersDelay | None) -> list[LeadersDelay]:
    """Add this check's delay to those of the same process, and keep as many as span MEASURED_SECONDS."""
    if delay is None:
        return list(earlier)
    same_process = [
        other
        for other in earlier
        if other["leader"] == delay["leader"]
        and other["uptime"] < delay["uptime"]
        and abs(other["started_at"] - delay["started_at"]) <= other["uptime"] / 2
    ]
    old_count = sum(delay["uptime"] - other["uptime"] >= MEASURED_SECONDS for other in same_process)
    return [*same_process[max(0, old_count - 1) :], delay]


def between_checks(delays: t.Sequence[LeadersDelay]) -> LostTime | None:
    """Return the time that the leader has lost lately, if that is much. `delays` is the result of `with_delay`."""
    *earlier, delay = delays
    losses = [
        _lost_time(
            delay["lost_seconds"] - other["lost_seconds"],
            delay["uptime"] - other["uptime"],
            "the last check" if other is earlier[-1] else "an earlier check",
        )
        for other in reversed(earlier)
    ]
    if not earlier or delay["uptime"] <= MEASURED_SECONDS:
        lost = delay["lost_seconds"] - LOOPS_START_SECONDS
        losses.append(_lost_time(lost, delay["uptime"], "it started", excused=SLOW_START_SECONDS))
    return max(filter(None, losses), key=lambda loss: loss.is_severe, default=None)


def _lost_time(lost: float, period: float, since: str, excused: float = 0.0) -> LostTime | None:
    if lost < max(MIN_LOST_SECONDS, MIN_LOST_SHARE * period):
        return None
    lost_text, period_text = _text.format_duration(lost), _text.format_duration(period)
    evidence = f"its background loops stood still for at least {lost_text} of the {period_text} since {since}"
    return LostTime(evidence, lost - excused >= max(SEVERE_SECONDS, SEVERE_LOST_SHARE * period))


def logged_by_leader(log: LeaderLog, check_times: t.Sequence[float], settings: Settings) -> LostTime | None:
    """Return the stalls in the leader's log, if they are notable. `check_times` includes this check."""
    settled_at = log.started_at + STARTUP_SECONDS
    stalls = [
        stall
        for stall in log.stalls
        if stall["seconds"] >= max(STALL_SECONDS, settings["p2p_lag_limit_ms"] / 1000)
        and stall["time"] - stall["seconds"] >= settled_at
        and not _may_be_caused_by_check(stall, check_times)
    ]
    if not _are_notable(stalls):
        return None
    lengths = [stall["seconds"] for stall in stalls]
    is_severe = max(lengths) >= SEVERE_SECONDS or sum(lengths) >= SEVERE_TOTAL_SECONDS
    return LostTime(_describe(stalls, log.read_at)[0], is_severe)


def find_on_leader(
    leader: str | None, cluster: Cluster, observations: Observations, settings: Settings, lost: t.Sequence[LostTime]
) -> list[Finding]:
    """Return a finding about an unmanaged leader, whose load can't be read."""
    if not leader or _providers.is_managed(cluster["hosts"].get(leader)):
        return []
    evidence = [*_during_check(leader, observations.values(), settings), *(time.evidence for time in lost)]
    lengths = [seconds for stalls in _measured_stalls(leader, observations.values()) for seconds in stalls]
    stalled_for = _presence.stalled_for(leader, observations)
    # Without heartbeats, LEADER_DOWN reports the stall.
    may_lead = _presence.presence_of(leader, _presence.responding_views(observations)) in _presence.MAY_LEAD
    if stalled_for is not None and may_lead:
        # A single sample has no duration.
        symptom = f"did not respond for {stalled_for:.0f} s" if stalled_for >= 1 else "a request timed out"
        evidence.append(f"it sends heartbeats and accepts connections, but {symptom}")
        lengths.append(stalled_for)
    remedy = (
        f"On {leader}, check the load, and search the orchestrator's log for `Event loop blocked`. To see the code "
        "that blocks, install py-spy there, and run the command during a stall."
    )
    command = 'sudo py-spy dump --pid "$(pgrep -of p2p_orchestrator.py)"'
    if not lengths and _mac_commands.is_mac(leader, cluster):
        # Lost time and gaps in the log look the same after sleep.
        remedy += (
            " Sleep has the same effect: `pmset -g log` lists it, and `sudo pmset -a sleep 0` turns idle sleep off."
        )
    is_isolated = len(evidence) == 1 and _is_one_short_stall(leader, observations.values())
    is_severe = max(lengths, default=0.0) >= SEVERE_SECONDS or any(time.is_severe for time in lost)
    severity: Severity = "high" if is_severe else "low" if is_isolated else "medium"
    finding = _findings.make("LOOP_BLOCKED", leader, evidence, severity=severity, remedy=remedy, first=command)
    return [finding] if evidence else []


def _measured_stalls(name: str, observations: t.Collection[Observation]) -> list[list[float]]:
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


def _is_one_short_stall(name: str, observations: t.Collection[Observation]) -> bool:
    seen = _measured_stalls(name, observations)
    return bool(seen) and all(len(stalls) == 1 and stalls[0] < SHORT_SECONDS for stalls in seen)


def _during_check(name: str, observations: t.Collection[Observation], settings: Settings) -> list[str]:
    """Return evidence if a node was blocked while these nodes queried it. All of them see the same stalls."""
    seen = [
        [seconds for seconds in stalls if seconds * 1000 > settings["p2p_lag_limit_ms"]]
        for stalls in _measured_stalls(name, observations)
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


def _are_notable(stalls: t.Sequence[Stall]) -> bool:
    return len(stalls) >= MIN_COUNT or any(stall["seconds"] >= LONG_SECONDS for stall in stalls)


def _describe(stalls: t.Sequence[Stall], now: float) -> list[str]:
    if not stalls:
        return []
    longest, ago = max(stall["seconds"] for stall in stalls), now - max(stall["time"] for stall in stalls)
    count = _text.pluralize(len(stalls), "stall")
    return [f"at least {count} in the last hour, of up to {longest:.0f} s; the last {_text.format_duration(ago)} ago"]


def profile_command(observation: Observation) -> str | None:
    """Return the command that shows where the main thread spends two minutes. It does not pause the process."""
    pid = observation["running"]["pid"]
    options = "--duration 120 --rate 5 --idle --threads --nonblocking --format raw --output /dev/stdout"
    return _py_spy_command(observation, f"record --pid {pid} {options} | {_SUMMARIZE}") if pid else None


def traceback_command(observation: Observation, pid: int) -> str | None:
    """Return the command that shows where each thread of a Python process is. It does not pause the process."""
    return _py_spy_command(observation, f"dump --pid {pid} --nonblocking")


def _py_spy_command(observation: Observation, rest: str) -> str | None:
    software = observation["orchestrator"]
    if not (software["interpreter"] and _facts.is_upstream(observation)):
        return None
    arguments = ["--quiet", "--upgrade", f"--target={PY_SPY_FOLDER}", "py-spy"]
    install = pip_command.install_argv(software["interpreter"], {**software["installer"], "owner": "root"}, arguments)
    return _findings.command_on_node(["sh", "-c", f"{shlex.join(install)} && {PY_SPY_FOLDER}/bin/py-spy {rest}"])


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
