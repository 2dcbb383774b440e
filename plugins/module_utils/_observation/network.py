# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probes over the network: what the node's own orchestrator reports over a window, and which candidates answer."""

from __future__ import annotations

import functools
import time
import typing as t

from .._node import address
from .._service import job_processes
from . import host, port_owner, process
from .node import Node

if t.TYPE_CHECKING:
    from .._cluster.probe import NodeReport, Watch

_LOOPBACK = ("0.0.0.0", "::", "*", "localhost", None)


def own_address(node: Node) -> str:
    """The address at which this node asks its own orchestrator."""
    host = process.options(node).get("host") if node.main else None
    return address.join_host_port("127.0.0.1" if host in _LOOPBACK else str(host), node.port)


def begin(node: Node) -> None:
    """Starts to ask the node's own orchestrator, other nodes and the candidates, while other probes run."""
    from .._cluster import probe

    def ask(name: str, limit: float, question: t.Callable[..., t.Any], *arguments: t.Any) -> None:
        def work() -> None:
            node.answers[name] = node.bounded(name, lambda: question(*arguments), None, limit)

        node.ask(work)

    if "view" in node.wanted:
        window, patience = float(node.parameters.get("window") or 0.0), node.parameters.get("patience")
        limit = window + 5 * probe.SAMPLE_TIMEOUT
        expected = node.parameters.get("expected") or []
        uptime = time.time() - node.main["started_at"] if node.main else 0.0
        watchers = node.parameters.get("watch") or []
        watch_for = functools.partial(probe.Watch, together=probe.Together(), patience=patience)
        watch = watch_for(node.node_id, expected, window, watchers, uptime, host.load_per_core())
        ask("view", limit, probe.sample_view, own_address(node), watch)
        for name, addresses in (node.parameters.get("others") or {}).items():
            ask(f"other {name}", limit, _ask_other, addresses, watch_for(str(name), expected, window))
    candidates = node.parameters.get("candidates")
    if "candidates" in node.wanted and candidates:
        in_overlay = any(address.is_overlay(own) for own in host.addresses(node))
        # On a busy machine they take longer than their own limits.
        ask("candidates", 3 * probe.CANDIDATES_LIMIT, probe.try_candidates, candidates, in_overlay)


def _ask_other(addresses: t.Sequence[str], watch: Watch) -> NodeReport | None:
    """Asks another node over the window, at the first of its addresses that accepts a connection. None if none does."""
    from .._cluster import http, probe

    place = next((item for item in addresses if http.tcp(item, probe.CANDIDATES_TIMEOUT).opened), None)
    if place:
        # RingRift's orchestrator does not report it in /status.
        uptime = (http.get_json(place, "/health", probe.CANDIDATES_TIMEOUT)[1] or {}).get("uptime_seconds")
        watch.uptime = float(uptime) if isinstance(uptime, (int, float)) else 0.0
    report = probe.sample_view(place or addresses[0], watch)
    return report if place or report.view["answers"] else None


def receive(node: Node) -> None:
    """Waits until every question is answered or has timed out, and adds the answers to the observation."""
    for thread in node.asking:
        thread.join()
    found, answers = node.observation, node.answers
    if "view" in node.wanted:
        report: NodeReport | None = answers.get("view")
        found["health_error"] = report.problem if report else node.errors.get("view") or "not asked in time"
        if report:
            found.update(view=report.view, forced_leader=report.forced_leader, unexpected=report.unexpected)
            found["health"] = _useful(report.health) if report.health else None
            found["status_error"] = report.status_problem
        if not (found["health"] or {}).get("node_id"):
            found["port_owner"] = node.bounded("port_owner", lambda: port_owner.find(node), None)
        asked = {str(name): answers.get(f"other {name}") for name in node.parameters.get("others") or {}}
        found["others"] = {name: other.view if other else None for name, other in asked.items()}
    if answers.get("candidates"):
        from .._cluster import probe

        found["candidates"], offsets = answers["candidates"]
        others = (place for place, entry in found["candidates"].items() if entry["node_id"] != node.node_id)
        found["clock_offset"] = probe.clock_offset(offsets[place] for place in others)


def _useful(health: t.Mapping[str, object]) -> dict[str, object]:
    """The useful parts of an answer to `GET /health`. None for those of another type."""
    types = {"node_id": str, "role": str, "leader_id": str, "version": str, "healthy": bool}
    found = {name: health[name] if isinstance(health.get(name), kind) else None for name, kind in types.items()}
    return {**found, "signs": "signing" in health}


def jobs(node: Node) -> dict[str, int]:
    """How many jobs run that a restart of the node's orchestrator may end."""
    found = {"training": 0, "selfplay": 0}
    if (node.observation["orchestrator"] or {}).get("kind") == "embedded":
        # It does not end other processes when it restarts.
        return found
    orchestrators = [item["pid"] for item in node.processes if item["kind"] == "orchestrator"]
    return {**found, **job_processes.count_jobs(job_processes.running(orchestrators, node.procfs))}
