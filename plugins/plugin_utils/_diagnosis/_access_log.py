# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read stalls and requests for work from the requests that RingRift's orchestrator has logged. Pure."""

from __future__ import annotations

import collections
import itertools
import re
import typing as t
import urllib.parse

from ...module_utils._cluster.stall_watch import STALL_SECONDS
from ...module_utils._node import secrets
from ...module_utils._observation import logged_errors, orchestrator_log
from ...module_utils._observation.schema import Stall

# The event loop requests its own health, and then sleeps for this many seconds.
PROBE_INTERVAL = 10.0
# A longer time without any request is a stall. If only the probes are that far apart, one of them may have failed.
SILENCE_SECONDS = 25.0
# Unless this many probes were on time, they may come from another program with a longer interval.
MIN_PUNCTUAL_PROBES = 3
_ENTRY = re.compile(r"(?:[,.](?P<milliseconds>\d{3}))? - aiohttp\.access - \w+ - (?P<text>.*)")
_OWN_PROBE = re.compile(r'127\.0\.0\.1 .*"GET /health HTTP/1\.1" .* aiohttp/')
_CLAIM = re.compile(r'"GET /work/claim(?:_batch)?\?(?P<query>\S+) HTTP/[\d.]+" (?P<status>\d{3}) ')


class Request(t.NamedTuple):
    """An entry of the access log."""

    time: float
    text: str


class Claim(t.NamedTuple):
    """A node's request for work."""

    time: float
    status: int
    # An empty list means any type.
    work_types: t.Sequence[str]


def parse(lines: t.Iterable[str], oldest: float) -> list[Request]:
    """Return the requests since `oldest` in order. Several files may have the same entries."""
    requests = set()
    for line in lines:
        entry = _ENTRY.search(line)
        if entry and (seconds := orchestrator_log.time_of(line)) and seconds >= oldest:
            requests.add(Request(seconds + int(entry["milliseconds"] or 0) / 1000, entry["text"]))
    return sorted(requests)


def with_gaps(logged: t.Sequence[Stall], requests: t.Sequence[Request]) -> list[Stall]:
    """Add the stalls that the requests show to those that the orchestrator has logged. It misses most itself."""
    silences = [(began, ended) for began, ended in _intervals(requests) if ended - began >= SILENCE_SECONDS]
    gaps: list[Stall] = []
    for began, ended in sorted([*silences, *_late_probes(requests)]):
        same = [stall for stall in logged if began < stall["time"] <= ended + PROBE_INTERVAL]
        logged = [stall for stall in logged if stall not in same]
        seconds = max([ended - began - PROBE_INTERVAL, *(stall["seconds"] for stall in same)])
        gaps.append({"time": ended, "seconds": seconds, "overloaded": None})
    return [*logged, *gaps]


def last_claims(requests: t.Iterable[Request]) -> dict[str, Claim]:
    """Return the last request for work of each node."""
    claims = {}
    for request in requests:
        if match := _CLAIM.search(request.text):
            query = dict(urllib.parse.parse_qsl(match["query"]))
            work_types = list(filter(None, query.get("capabilities", "").split(",")))
            claims[query.get("node_id", "")] = Claim(request.time, int(match["status"]), work_types)
    return claims


def _intervals(requests: t.Iterable[Request]) -> list[tuple[float, float]]:
    return list(itertools.pairwise(request.time for request in requests))


def _late_probes(requests: t.Iterable[Request]) -> list[tuple[float, float]]:
    intervals = _intervals(request for request in requests if _OWN_PROBE.match(request.text))
    late = PROBE_INTERVAL + STALL_SECONDS
    if sum(PROBE_INTERVAL <= ended - began < late for began, ended in intervals) < MIN_PUNCTUAL_PROBES:
        return []
    return [(began, ended) for began, ended in intervals if late <= ended - began < SILENCE_SECONDS]


# Work that is disabled in the hosts file, or needs a GPU that the node lacks, is refused all the time.
_REFUSAL = re.compile(r"\[capacity\] (?P<node>\S+) rejected(?: for \w+)?: (?!\w+_enabled=false|no GPU)(?P<reason>.*)")
_LOW_MEMORY = re.compile(r"available VRAM .* for (?P<work_type>\w+)$")
# A refusal is quoted for this many seconds.
RECENT_SECONDS = 300.0
# A worker with room for a job asks every 10 s. Refusals last if they span LASTING_SECONDS without a longer gap.
LASTING_SECONDS, MAX_GAP_SECONDS = 300.0, 120.0


class Refusal(t.NamedTuple):
    """The leader's last refusal of one kind to a node."""

    reason: str
    # This is only known if the reason is a lack of GPU memory.
    work_type: str | None
    # For how long it has been repeated until now, or 0 if it has stopped.
    seconds: float


Refusals = t.Mapping[str, t.Sequence[Refusal]]


def parse_refusals(lines: t.Iterable[str], now: float) -> Refusals:
    """Return the recent refusals to each node, with the latest one last. Several files may have the same entries."""
    entries: dict[tuple[str, str | None], dict[float, str]] = collections.defaultdict(dict)
    for line in lines:
        if (match := _REFUSAL.search(line)) and (moment := orchestrator_log.time_of(line)):
            low_memory = _LOW_MEMORY.match(match["reason"])
            entries[match["node"], low_memory["work_type"] if low_memory else None][moment] = match["reason"]
    refusals = collections.defaultdict(list)
    for (node, work_type), reasons in sorted(entries.items(), key=lambda item: max(item[1])):
        if now - max(reasons) <= RECENT_SECONDS:
            reason = secrets.mask_text(reasons[max(reasons)])[: logged_errors.MAX_LENGTH]
            refusals[node].append(Refusal(reason, work_type, _repeated_for(reasons, now)))
    return dict(refusals)


def _repeated_for(times: t.Collection[float], now: float) -> float:
    first = last = max(times)
    for later, earlier in itertools.pairwise([now, *sorted(times, reverse=True)]):
        if later - earlier > MAX_GAP_SECONDS:
            break
        first = earlier
    return last - first
