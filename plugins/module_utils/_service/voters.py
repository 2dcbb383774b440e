# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries the cluster about this node: whether it may stop, whether it leads, and whether it has rejoined."""

from __future__ import annotations

import time
import typing as t

from .._cluster import api, guard, http
from .._cluster.view import ClusterMonitor, Json, SampleRound
from .._node import address, command
from .operation import ServiceParameters, ServiceResult, StepFailure

RESET_MESSAGE = "cleared the forced-leader flag"
RESET_TIMEOUT = 20.0
# For this many seconds, the voters must respond to every query and keep one leader. Heartbeats get the whole window.
STEADY_SECONDS = 10.0


class Clock:
    """The clock of a restart. Tests replace it."""

    now = staticmethod(time.monotonic)
    sleep = staticmethod(time.sleep)


class Voters:
    """Queries the other voters and this node over HTTP, and writes the outcome into `result`."""

    def __init__(
        self,
        parameters: ServiceParameters,
        result: ServiceResult,
        web: api.Web = api.NETWORK,
        clock: type[Clock] = Clock,
        expected_voters: t.Collection[str] = (),
    ) -> None:
        """Prepare the queries. `expected_voters` count as alive in check mode."""
        self.parameters, self.result, self.web, self.clock = parameters, result, web, clock
        self.expected_voters = expected_voters
        self.steady_seconds = min(STEADY_SECONDS, parameters["window"])
        self.node = parameters["node_id"]
        self.own_address = address.join_host_port(command.LOOPBACK, parameters["port"])
        others = {name: addresses for name, addresses in parameters["endpoints"].items() if name != self.node}
        self.endpoints = {**http.with_port(others, parameters["port"]), self.node: [self.own_address]}
        # During a change of voters, some nodes still use the former list.
        self.voter_lists = [parameters["voters"], *filter(None, [parameters["former_voters"]])]
        self._watch = self._new_watch()
        # The time of the oldest response on which the guard's verdict rests.
        self._oldest_response_at = 0.0

    def use_host(self, host: str) -> None:
        """Query this node's orchestrator at the host on which it listens."""
        self.own_address = address.join_host_port(host, self.parameters["port"])
        self.endpoints[self.node] = [self.own_address]

    @property
    def is_voter(self) -> bool:
        """Return whether this node is a voter in any list that is in use."""
        return any(self.node in voters for voters in self.voter_lists)

    def health(self) -> tuple[Json | None, str | None]:
        """Return the body of the node's own `/health`, or the error."""
        _status, body, error = api.health(self.own_address, self.parameters["request_timeout"], self.web)
        return (None, error) if error else (body, None)

    def _new_watch(self, heartbeats_before: t.Collection[str] = ()) -> ClusterMonitor:
        voters = [name for names in self.voter_lists for name in names]
        return ClusterMonitor(voters, voters, window=self.parameters["window"], heartbeats_before=heartbeats_before)

    def _query(self, watch: ClusterMonitor, endpoints: http.Endpoints) -> SampleRound:
        """Query every node once, and add the responses to `watch`."""
        latest = self.web.sample_round(endpoints, self.parameters["request_timeout"], self.clock.now)
        watch.add(latest)
        return latest

    def _is_unresponsive(self, latest: SampleRound) -> bool:
        """Return whether this node did not respond, or was left out of the round for that reason."""
        own: t.Mapping[str, object] = latest["nodes"].get(self.node, {})
        return not (own.get("status") or own.get("health"))

    # --- the guard ---

    def response_age(self) -> float:
        """Return the age in seconds of the oldest response on which the guard's verdict rests."""
        return float(self.clock.now() - self._oldest_response_at)

    def check_guard(self, new_watch: bool = True) -> None:
        """Watch the voters until the guard allows a stop. Raises StepFailure after a timeout.

        The responses must be recent. `new_watch` drops earlier ones.
        """
        if new_watch:
            self._watch = self._new_watch()
        voters_needed = self.parameters["voters_needed"]
        if self.expected_voters and guard.has_enough_voters(
            self.node, self.expected_voters, self.voter_lists, voters_needed
        ):
            answers = [f"alive by then: {', '.join(self.expected_voters)}"]
            self.result["guard"].update({"required": True, "answers": answers})
            return
        verdict, recent = self._watch_until_allowed()
        max_age = self.parameters["guard_age"]
        reason = verdict["reason"] or (
            None if recent else f"the responses are {self.response_age():.1f} s old, at most {max_age:g} s are allowed"
        )
        self.result["leader"] = verdict["leader"]
        self.result["guard"] = {
            "required": True,
            "asked": [name for name in self.voter_lists[0] if name != self.node and name in self.endpoints],
            "answers": verdict["evidence"],
            "allowed": reason is None,
            "reason": reason,
            "samples": self._watch.samples,
            "alive": len(verdict["alive"]),
            "majority": verdict["majority"],
        }
        if reason is not None:
            raise StepFailure(
                "guard",
                f"{self.node} is not stopped: {reason}. Evidence: {'; '.join(verdict['evidence']) or 'none'}. "
                "Nothing was changed on this node. Restore the voters listed here, then run again.",
            )

    def _watch_until_allowed(self) -> tuple[guard.StopVerdict, bool]:
        """Return the last verdict, and whether its responses are recent enough."""
        parameters = self.parameters
        timeout = parameters["guard_timeout"] if parameters["guard_timeout"] is not None else parameters["window"] + 20
        start, endpoints = self.clock.now(), self.endpoints
        while True:
            began = self.clock.now()
            latest = self._query(self._watch, endpoints)
            views = self._watch.views(self.steady_seconds)
            verdict = guard.may_stop_jointly(
                self.node,
                views,
                guard.active_voter_lists(self.voter_lists, views),
                self.steady_seconds,
                parameters["leader_required"],
                self.expected_voters,
                parameters["voters_needed"],
            )
            response_times = [latest["nodes"][name]["time"] for name in verdict["alive"] if name in latest["nodes"]]
            self._oldest_response_at = min(response_times, default=began)
            recent = self.response_age() <= parameters["guard_age"]
            pause = 0.0 if verdict["allowed"] else max(0.0, began + parameters["interval"] - self.clock.now())
            if (verdict["allowed"] and recent) or self.clock.now() + pause - start > timeout:
                return verdict, recent
            # An unresponsive node delays the round, so the other responses get too old. Once they allow the stop, query
            # the others again without it, even if it is the node that is to be stopped.
            endpoints = self.endpoints
            if verdict["allowed"]:
                responsive = {
                    verdict["leader"],
                    *verdict["alive"],
                    *(() if self._is_unresponsive(latest) else (self.node,)),
                }
                endpoints = {name: addresses for name, addresses in self.endpoints.items() if name in responsive}
            self.clock.sleep(pause)

    def refresh_guard(self) -> float:
        """Query the voters again if their responses are too old, and return the age. Raises StepFailure."""
        while (response_age := self.response_age()) > self.parameters["guard_age"]:
            self.check_guard(new_watch=False)
        return round(response_age, 3)

    # --- leadership ---

    def is_forced(self) -> bool:
        """Return whether this node has the forced-leader flag, which persists across restarts."""
        _status, body, _error = api.status(self.own_address, self.parameters["request_timeout"], self.web)
        return bool((body or {}).get("forced_leader_override"))

    def reset_leader(self, token: str | None) -> None:
        """Clear the forced-leader flag. Only this node receives the request and the token. Raises StepFailure."""
        _status, _body, error = api.reset_election(self.own_address, RESET_TIMEOUT, token, self.web)
        if error or self.is_forced():
            reason = error or "it still reports the flag"
            raise StepFailure("leader", f"{self.node} did not clear its forced-leader flag: {reason}.")
        self.result["done"].append(RESET_MESSAGE)

    # --- rejoining ---

    def wait_until_joined(self, before_retry: t.Callable[[], object]) -> None:
        """Wait until another voter sees this node. Call `before_retry` after a failed check. Raises StepFailure."""
        parameters, began = self.parameters, self.clock.now()
        # The guard's heartbeats only count for the stable period, and never for the verdict.
        seen_by_guard = self._watch.heartbeat_senders() - {self.node}
        watch = self._new_watch(seen_by_guard)
        while True:
            self._query(watch, self.endpoints)
            verdict = guard.check_joined(
                self.node,
                watch.views_for_rejoin(self.node),
                parameters["voters"],
                parameters["leader_required"],
                parameters["newly_listed"],
            )
            elapsed = self.clock.now() - began
            if verdict["joined"]:
                self.result["leader"] = verdict["leader"]
                self.result["joined_after"] = round(elapsed, 3)
                self.result["stable_for"] = round(watch.stable_for, 3)
                self.result["heartbeats_from"] = sorted(seen_by_guard | watch.heartbeat_senders(verdict["leader"]))
                return
            if elapsed > parameters["join_timeout"]:
                raise StepFailure(
                    "join",
                    f"{self.node} runs, but has not rejoined the cluster after {parameters['join_timeout']:g} s: "
                    f"{verdict['reason']}.",
                )
            before_retry()
            self.clock.sleep(parameters["interval"])
