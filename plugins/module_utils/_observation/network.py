# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Network probes: what the node's own orchestrator reports over a window, and which candidates respond."""

from __future__ import annotations

import functools
import time
import typing as t

from .._cluster import self_report
from .._node import address
from .._release import installed
from .._service import cordon, internal_jobs, job_processes
from .._starts import tokens
from . import host, job_times, journal, leader_ports, process, software
from .observed_node import ObservedNode
from .schema import Health, ProbeName, Seeds

if t.TYPE_CHECKING:
    from .._cluster.http import ConnectResult
    from .._cluster.probe import NodeReport, ObserverWatch
    from .._cluster.view import Json

SEED_TIMEOUT, MAX_BUILT_IN_SEEDS = 1.0, 20


def _start_query(
    node: ObservedNode, name: ProbeName, timeout: float, query: t.Callable[..., t.Any], *arguments: t.Any, of: str = ""
) -> None:
    def work() -> None:
        node.background_results[name, of] = node.run_with_timeout(name, lambda: query(*arguments), None, timeout)

    node.start_in_background(work)


def start_probes(node: ObservedNode) -> None:
    """Start querying the local orchestrator and other nodes in the background."""
    from .._cluster import probe

    if "view" in node.requested_probes:
        window, max_seconds = float(node.parameters.get("window") or 0.0), node.parameters.get("patience")
        timeout = window + 8 * probe.SAMPLE_TIMEOUT
        expected = node.parameters.get("expected") or []
        uptime = time.time() - node.main["started_at"] if node.main else 0.0
        watchers = node.parameters.get("watch") or []
        new_watch = functools.partial(
            probe.ObserverWatch,
            group=probe.WatchGroup(),
            max_seconds=max_seconds,
            brief=bool(node.parameters.get("brief")),
            brief_without_leader=bool(node.parameters.get("brief_without_leader")),
        )
        watch = new_watch(node.node_id, expected, window, watchers, uptime, host.load_per_core())
        sample_view = functools.partial(
            probe.sample_view,
            dropped_leader=lambda: journal.dropped_leader(node),
            process_folder=f"{node.procfs}/{node.main['pid']}" if node.main else None,
        )
        _start_query(node, "view", timeout, sample_view, process.own_address(node), watch)
        for name, addresses in (node.parameters.get("others") or {}).items():
            watch = new_watch(name, expected, window)
            usable = _usable(node, addresses) or addresses
            _start_query(node, "others", timeout, _query_other_node, node, name, usable, watch, of=name)


def start_candidate_probes(node: ObservedNode) -> None:
    """Start probing the candidates in the background. They probably run the same software as this node."""
    from .._cluster import probe

    candidates = _usable(node, node.parameters.get("candidates") or ())
    if "candidates" in node.requested_probes and candidates:
        on_tailscale = any(address.is_tailscale(local_address) for local_address in host.addresses(node))
        # If the folder hangs, the probe of the software reports that, and the candidates are still probed.
        is_earlier = node.run_with_timeout("orchestrator", lambda: _has_earlier_code(node), False)
        query = functools.partial(probe.probe_candidates, has_cheap_route=is_earlier)
        # On a busy machine, the probes take longer than their own timeouts.
        _start_query(node, "candidates", 3 * probe.CANDIDATES_TOTAL_TIMEOUT, query, candidates, on_tailscale)
    if "candidates" in node.requested_probes and (leaders := node.parameters.get("leaders")):
        timeout = 3 * leader_ports.TOTAL_TIMEOUT
        leaders = {name: _usable(node, addresses) or addresses for name, addresses in leaders.items()}
        _start_query(node, "candidates", timeout, leader_ports.probe, node, leaders, of="leaders")


def _usable(node: ObservedNode, addresses: t.Sequence[str]) -> list[str]:
    """Return the addresses that the node's RingRift can use. The controller lists them before it knows its version."""
    public = [text for text in addresses if address.kind(address.split_host_port(text, node.port)[0]) == address.PUBLIC]
    is_restricted = bool(public) and node.run_with_timeout(
        "orchestrator", lambda: software.has_access_policy(node), False
    )
    return [text for text in addresses if not (is_restricted and text in public)]


def _has_earlier_code(node: ObservedNode) -> bool:
    return installed.orchestrator_kind(node.files, node.folder) == "field" and not software.has_access_policy(node)


def seeds(node: ObservedNode) -> Seeds:
    """Report the seeds. Today's RingRift sends its token to the built-in ones, so a node that watches tries those."""
    from .._cluster import http, parallel

    def answering(addresses: t.Sequence[str]) -> list[str]:
        attempts = parallel.map_in_threads(lambda seed: http.try_connect(seed, SEED_TIMEOUT), addresses, len(addresses))
        return [seed for seed, attempt in zip(addresses, attempts) if attempt.opened]

    found = software.seeds(node)
    built_in = [seed for literal in found["literals"] if literal["in_effect"] for seed in literal["entries"]]
    built_in = list(filter(address.is_tailscale, built_in))[:MAX_BUILT_IN_SEEDS]
    if built_in and node.parameters.get("expected") and software.has_access_policy(node):
        _start_query(node, "seeds", 5 * SEED_TIMEOUT, answering, built_in)
    return found


def _query_other_node(
    node: ObservedNode, name: str, addresses: t.Sequence[str], watch: ObserverWatch
) -> NodeReport | None:
    """Sample another node, and record if nothing listens there. A blocked process lets connections time out instead."""
    attempts = _connect_until_open(addresses)
    report = _sample_other_node(attempts, watch, node.parameters.get("read_queue", True))
    # A machine that is off would only let more attempts time out.
    is_machine_up = any(attempt.opened or attempt.error_kind == "port_closed" for attempt in attempts.values())
    if is_machine_up and not (report and report.view["answers"]):
        latest = _connect_until_open(addresses).values()
        if all(attempt.refused for attempt in latest) and any(
            attempt.error_kind == "port_closed" for attempt in latest
        ):
            node.observation["not_listening"].append(name)
    return report


def _connect_until_open(addresses: t.Sequence[str]) -> dict[str, ConnectResult]:
    """Try the addresses in order until one accepts a connection. Return the result of each attempt."""
    from .._cluster import http, probe

    attempts = {}
    for candidate in addresses:
        attempts[candidate] = http.try_connect(candidate, probe.CANDIDATES_TIMEOUT)
        if attempts[candidate].opened:
            break
    return attempts


def _sample_other_node(
    attempts: t.Mapping[str, ConnectResult], watch: ObserverWatch, reads_queue: bool
) -> NodeReport | None:
    """Sample another node over the window, at the address that has accepted a connection.

    The result is None if none has, and the node did not respond to the samples at its first address either.
    """
    from .._cluster import api, probe

    reachable = next((candidate for candidate, attempt in attempts.items() if attempt.opened), None)
    blocked_since = None
    if reachable:
        queried_at = time.monotonic()
        # RingRift's orchestrator does not report its uptime in /status.
        uptime = (api.health(reachable, probe.CANDIDATES_TIMEOUT)[1] or {}).get("uptime_seconds")
        watch.uptime = float(uptime) if isinstance(uptime, (int, float)) else 0.0
        blocked_since = queried_at if time.monotonic() - queried_at >= probe.CANDIDATES_TIMEOUT else None
    report = probe.sample_view(
        reachable or next(iter(attempts)), watch, blocked_since, bool(reachable), reads_queue=reads_queue
    )
    return report if reachable or report.view["answers"] else None


def collect_results(node: ObservedNode) -> None:
    """Wait until every background query has finished or timed out, and add the results to the observation."""
    for thread in node.background_threads:
        thread.join()
    observation, results = node.observation, node.background_results
    if "view" in node.requested_probes:
        report: NodeReport | None = results.get(("view", ""))
        observation["health_error"] = (
            report.health_error if report else node.errors.get("view") or "not queried in time"
        )
        if report:
            observation["health_error_kind"] = report.health_error_kind
            observation["view"], observation["unexpected"] = report.view, report.unexpected
            observation["health"] = _health_fields(report.health) if report.health else None
            observation["status_error"], observation["forced_leader"] = report.status_error, report.forced_leader
        if not (observation["health"] and observation["health"]["node_id"]):
            from . import port_owner

            observation["port_owner"] = node.run_with_timeout("port_owner", lambda: port_owner.find(node), None)
        others = node.parameters.get("others") or {}
        other_reports: dict[str, NodeReport | None] = {name: results.get(("others", name)) for name in others}
        observation["others"] = {name: other.view if other else None for name, other in other_reports.items()}
        reports = {name: probed for name, probed in {**other_reports, node.node_id: report}.items() if probed}
        observation["requires_token"] = {
            name: probed.requires_token
            for name, probed in reports.items()
            if probed.view["answers"] and probed.requires_token is not None
        }
        observation["work_queues"] = {name: probed.queue for name, probed in reports.items() if probed.queue}
        observation["leader_models"] = {name: one.models for name, one in reports.items() if one.models is not None}
        observation["self_reports"] = {name: probed.condition for name, probed in reports.items() if probed.condition}
        observation["stalls"] = {name: list(probed.stalls) for name, probed in reports.items() if probed.stalls}
    observation["seeds"]["answering"] = results.get(("seeds", "")) or []
    observation["leader_ports"] = results.get(("candidates", "leaders")) or {}
    if results.get(("candidates", "")):
        from .._cluster import probe

        observation["candidates"], offsets = results["candidates", ""]
        peers = (
            candidate for candidate, entry in observation["candidates"].items() if entry["node_id"] != node.node_id
        )
        observation["clock_offset"] = probe.clock_offset(offsets[candidate] for candidate in peers)


def _health_fields(health: t.Mapping[str, object]) -> Health:
    """Return the fields of a `GET /health` response that the controller uses. A field of the wrong type is None."""
    types = {"node_id": str, "role": str, "leader_id": str, "version": str, "healthy": bool}
    fields = {
        name: health[name] if isinstance(health.get(name), expected_type) else None
        for name, expected_type in types.items()
    }
    usage = {name: self_report.percentage(health.get(name)) for name in ("disk_percent", "memory_percent")}
    return t.cast(Health, {**fields, **usage})


def jobs(node: ObservedNode) -> dict[str, int]:
    """Count the running jobs that a restart of the node's orchestrator might kill, and record all of its work."""
    from .._cluster import api

    counts = {"training": 0, "selfplay": 0}
    orchestrators = [scanned["pid"] for scanned in node.processes if scanned["kind"] == "orchestrator"]
    running = job_processes.running(orchestrators, node.procfs)
    node.observation["job_times"] = job_times.of_jobs(node, running)

    def read_loops() -> Json | None:
        find_token = functools.partial(tokens.for_request, node.port, None)
        code, body, error = api.loops(process.own_address(node), internal_jobs.LOOPS_TIMEOUT, find_token)
        if code == api.UNAUTHORIZED:
            node.errors["jobs"] = f"{api.LOOPS} of {error}"
        return None if error else body

    own = internal_jobs.OwnWork(None)
    if node.main:
        own = internal_jobs.running(node.main["pid"], running, read_loops, node.procfs)
    running = internal_jobs.with_own_work(running, [own])
    # Self-play comes last, because a node may run very many such jobs.
    listed = sorted(running, key=lambda job: (job.kind == "selfplay", job.start_ticks))[: job_times.MAX_JOBS]
    of_users = job_processes.of_users(running, node.procfs)[: job_times.MAX_JOBS]
    node.observation["running_work"] = [job.as_work() for job in (*listed, *(own.internal or ()))] + of_users
    node.observation["logs_work"] = own.internal is not None
    node.observation["logged_trainings"] = list(own.trainings)
    node.observation["is_cordoned"] = bool(cordon.processes(node.procfs))
    return {**counts, **job_processes.count_jobs(running)}
