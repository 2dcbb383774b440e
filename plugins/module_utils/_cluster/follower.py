# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes this node's orchestrator forget a former leader, so that it follows the current one."""

from __future__ import annotations

import time
import typing as t

from . import api, http, self_report
from .view import Role

POLL_INTERVAL = 0.5
REQUEST_TIMEOUT = 5.0
# Other followers can pass the former leader back until they are reset too, so the node is watched until it has not
# reported that one for this many seconds.
STABLE_SECONDS = 5.0
# The seconds between two queries of the nodes that may still lead, and the timeout of each.
CANDIDATE_INTERVAL = CANDIDATE_TIMEOUT = 2.0


class FollowResult(t.NamedTuple):
    """The former leaders that were cleared, and the reason if the node does not follow the new leader yet."""

    cleared: list[str]
    reason: str | None


def follow(
    address: str,
    leader: str,
    find_token: t.Callable[[], str | None],
    timeout: float,
    check_mode: bool = False,
    candidates: http.Endpoints | None = None,
) -> FollowResult:
    """Reset the election state of the orchestrator at `address` whenever it reports a leader other than `leader`.

    `find_token` returns the token to send. While one of the `candidates` leads, it undoes the reset, so the watch goes
    on for up to twice the `timeout`.
    """
    cleared: list[str] = []
    deadline, stable_at, follows = time.monotonic() + timeout, time.monotonic() + STABLE_SECONDS, False
    extended_deadline, next_query = deadline + timeout, time.monotonic() + CANDIDATE_INTERVAL
    leading: set[str] = set()
    while True:
        # These queries may be slow, so the node's own state is read after them.
        if candidates and time.monotonic() >= next_query:
            leading = {name for name, addresses in candidates.items() if _leads(name, addresses, name in leading)}
            next_query = time.monotonic() + CANDIDATE_INTERVAL
            if leading:
                stable_at, deadline = next_query + STABLE_SECONDS, extended_deadline
        _status, health, error = api.health(address, REQUEST_TIMEOUT)
        role, reported_leader = t.cast(Role, (health or {}).get("role")), (health or {}).get("leader_id")
        if role == "leader":
            # Only the quorum guard may decide that a leader steps down.
            return FollowResult(cleared, None if reported_leader == leader else "it acts as leader itself")
        if isinstance(reported_leader, str) and reported_leader and reported_leader != leader:
            if not check_mode:
                token = find_token()
                _status, _body, error = api.reset_election(address, REQUEST_TIMEOUT, token)
                if error:
                    return FollowResult(cleared, f"it follows {reported_leader}, and the reset failed: {error}")
            cleared = list(dict.fromkeys([*cleared, reported_leader]))
            stable_at, follows = max(stable_at, time.monotonic() + STABLE_SECONDS), False
        follows = follows or reported_leader == leader
        if check_mode or time.monotonic() >= (min(deadline, stable_at) if follows else deadline):
            return FollowResult(cleared, None if follows else error or f"it follows {reported_leader or 'no leader'}")
        time.sleep(POLL_INTERVAL)


def _leads(name: str, addresses: t.Sequence[str], has_led: bool) -> bool:
    """Return whether a node responds as leader. Without a response, its last known state counts."""
    for address in addresses:
        status = api.status(address, CANDIDATE_TIMEOUT)[1]
        if status and status.get("node_id") == name:
            return status.get("role") == "leader" or self_report.leads_raft(status)
    return has_led
