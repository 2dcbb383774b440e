# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the stalls of an unmanaged leader, whose load can't be read. Pure."""

import statistics
import typing as t

from ....module_utils._cluster.stall_watch import STALL_SECONDS
from ..._base import _text
from ..._base._settings import Settings
from ..._facts import _presence
from ..._facts._facts import Observations
from ..._findings import _findings
from ..._findings._findings import Finding, ReportedStall
from .. import _mac_commands
from .._activity import LeadersDelay
from .._leader_log import LeaderLog
from .._view import ClusterView
from ..node import _stalls

# Unreachable peers can delay the start of its background loops by this many seconds, which is not severe.
SLOW_START_SECONDS = 300.0
MIN_LOST_SECONDS, MIN_LOST_SHARE, SEVERE_LOST_SHARE = 30.0, 0.1, 0.25
# A loss is measured over at least this many seconds, so that frequent checks do not split it into negligible parts.
MEASURED_SECONDS = MIN_LOST_SECONDS / MIN_LOST_SHARE


class LostTime(t.NamedTuple):
    """The time for which a leader has stood still between checks."""

    evidence: str
    is_severe: bool
    stall: ReportedStall


def with_delays(view: ClusterView) -> ClusterView:
    """Return the view with this check's time and the leader's delay in its activity."""
    delays = _with_delay(view.activity["leaders_delays"], _delay(view))
    check_times = _with_this_check(view.activity["check_times"], view.observed)
    return view._replace(activity={**view.activity, "leaders_delays": delays, "check_times": check_times})


def _delay(view: ClusterView) -> LeadersDelay | None:
    return _stalls.leaders_delay(view.checked_leader, view.report_of(view.checked_leader), view.observed)


def find(view: ClusterView) -> list[Finding]:
    """Report the stalls that the nodes have measured, and those in the leader's log and its loops' statistics."""
    leader, observations = view.checked_leader, view.observed.values()
    if not leader or view.is_managed(leader):
        return []
    check_times = view.activity["check_times"]
    between = _between_checks(view.activity["leaders_delays"], check_times) if _delay(view) else None
    lost = list(filter(None, (between, _logged_by_leader(leader, view.leader_log, check_times, view.settings))))
    evidence = [*_stalls.during_check(leader, observations, view.settings), *(time.evidence for time in lost)]
    lengths = [seconds for stalls in _stalls.measured_stalls(leader, observations) for seconds in stalls]
    stalled_for = _presence.stalled_for(leader, view.observed)
    # Without heartbeats, LEADER_DOWN reports the stall.
    may_lead = _presence.presence_of(leader, _presence.responding_views(view.observed)) in _presence.MAY_LEAD
    if stalled_for is not None and may_lead:
        # A single sample has no duration.
        symptom = f"did not respond for {stalled_for:.0f} s" if stalled_for >= 1 else "a request timed out"
        evidence.append(f"it sends heartbeats and accepts connections, but {symptom}")
        lengths.append(stalled_for)
    if not evidence:
        return []
    is_severe = max(lengths, default=0.0) >= _stalls.SEVERE_SECONDS or any(time.is_severe for time in lost)
    cause = _stalls.cause_for(is_severe, len(evidence) == 1 and _stalls.is_one_short_stall(leader, observations))
    finding = _findings.with_obstacle(_findings.make(cause, leader, evidence), "unmanaged_stalls")
    decisive = [time.stall for time in lost if time.is_severe == is_severe]
    if lengths and (max(lengths) >= _stalls.SEVERE_SECONDS) == is_severe:
        decisive.insert(0, _stalls.ongoing(leader, lengths))
    if decisive:
        finding["stall"] = max(decisive, key=lambda stall: stall["began"] or float("inf"))
    # Lost time and gaps in the log look the same after sleep.
    may_have_slept = not lengths and _mac_commands.is_mac(leader, view.cluster)
    return [_findings.with_hint(finding, "mac_sleeps") if may_have_slept else finding]


def _with_this_check(check_times: t.Sequence[float], observations: Observations) -> list[float]:
    """Return when the checks of the last hour began. The median ignores a node with a wrong clock."""
    if not observations:
        return list(check_times)
    now = statistics.median_low(observation["time"] for observation in observations.values())
    return [
        *(began for began in check_times if 0 < now - began <= _stalls.REPORTED_SECONDS + _stalls.CHECK_SECONDS),
        now,
    ]


def _with_delay(earlier: t.Sequence[LeadersDelay], delay: LeadersDelay | None) -> list[LeadersDelay]:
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


def _between_checks(delays: t.Sequence[LeadersDelay], check_times: t.Sequence[float]) -> LostTime | None:
    """Return the time that the leader has lost lately, if that is much. `delays` is the result of `_with_delay`."""
    *earlier, delay = delays

    def stall(lost: float, period: float) -> ReportedStall:
        # A check that has run within the period may have reported the same stall.
        began = delay["started_at"] + delay["uptime"] - period
        is_news = all(checked_at <= began + _stalls.CHECK_SECONDS for checked_at in check_times[:-1])
        return {"node": delay["leader"], "began": None if is_news else round(began), "seconds": round(lost)}

    losses = [
        _lost_time(
            delay["lost_seconds"] - other["lost_seconds"],
            delay["uptime"] - other["uptime"],
            "the last check" if other is earlier[-1] else "an earlier check",
            stall,
        )
        for other in reversed(earlier)
    ]
    if not earlier or delay["uptime"] <= MEASURED_SECONDS:
        lost = delay["lost_seconds"] - _stalls.LOOPS_START_SECONDS
        losses.append(_lost_time(lost, delay["uptime"], "it started", stall, excused=SLOW_START_SECONDS))
    return max(filter(None, losses), key=lambda loss: loss.is_severe, default=None)


def _lost_time(
    lost: float, period: float, since: str, stall: t.Callable[[float, float], ReportedStall], excused: float = 0.0
) -> LostTime | None:
    if lost < max(MIN_LOST_SECONDS, MIN_LOST_SHARE * period):
        return None
    lost_text, period_text = _text.format_duration(lost), _text.format_duration(period)
    evidence = f"its background loops stood still for at least {lost_text} of the {period_text} since {since}"
    return LostTime(
        evidence, lost - excused >= max(_stalls.SEVERE_SECONDS, SEVERE_LOST_SHARE * period), stall(lost, period)
    )


def _logged_by_leader(
    leader: str, log: LeaderLog, check_times: t.Sequence[float], settings: Settings
) -> LostTime | None:
    """Return the stalls in the leader's log, if they are notable. `check_times` includes this check."""
    settled_at = log.started_at + _stalls.STARTUP_SECONDS
    stalls = [
        stall
        for stall in log.stalls
        if stall["seconds"] >= max(STALL_SECONDS, settings["p2p_lag_limit_ms"] / 1000)
        and stall["time"] - stall["seconds"] >= settled_at
        and not _stalls.may_be_caused_by_check(stall, check_times)
    ]
    if not _stalls.are_notable(stalls):
        return None
    lengths = [stall["seconds"] for stall in stalls]
    is_severe = max(lengths) >= _stalls.SEVERE_SECONDS or sum(lengths) >= _stalls.SEVERE_TOTAL_SECONDS
    return LostTime(_stalls.describe(stalls, log.read_at)[0], is_severe, _stalls.latest(leader, stalls))
