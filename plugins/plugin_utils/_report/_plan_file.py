# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds and reads `plan.json`: what a run would do, and what the plan depends on (`_premises`). Pure."""

from __future__ import annotations

import json
import statistics
import typing as t

from ...module_utils._generation.entries import Entry
from ...module_utils._node.files import FileState
from ...module_utils._observation.shapes import HostsFile, Observation
from .._base import _text
from .._base._results import ObserveResult, observation_of
from .._base._settings import Settings
from .._findings._findings import Finding
from .._hosts_file import _hosts_edit, _values
from .._node_files import _rendering
from . import _console, _premises
from ._run_shapes import Judgement, Setup
from ._shapes import PLAN_SCHEMA, Plan, PlannedTime, PlannedWave, Reason

MAKE_NEW = "make a new one: `ansible-playbook ringrift.p2p.plan`"
# Seconds that a node is away for a restart, measured with RingRift's software.
USUAL_RESTART = 30.0
Measured = t.Mapping[str, t.Sequence[float]]


class PlanFileError(ValueError):
    """A file is not a plan that can be followed. The message says what to do."""


def read(content: bytes, path: str) -> Plan:
    """The plan in a file. Raises PlanFileError."""
    try:
        plan = json.loads(content)
        rest = {key: value for key, value in plan.items() if key != "digest"} if isinstance(plan, dict) else {}
        computed = _premises.digest(rest)
    except (ValueError, RecursionError):
        raise PlanFileError(f"p2p_plan: {path} is not JSON; give the plan.json of a report, or {MAKE_NEW}") from None
    if not isinstance(plan, dict) or "premises" not in plan or "schema" not in plan:
        raise PlanFileError(f"p2p_plan: {path} is not a plan; give the plan.json of a report, or {MAKE_NEW}")
    if plan["schema"] != PLAN_SCHEMA:
        raise PlanFileError(
            f"p2p_plan: {path} is a plan of version {_text.one_line(plan['schema'])}, and this collection follows "
            f"those of version {PLAN_SCHEMA}; {MAKE_NEW}"
        )
    if plan.get("digest") != computed:
        raise PlanFileError(f"p2p_plan: {path} was changed after it was written; {MAKE_NEW}")
    return t.cast(Plan, plan)


def build(
    judgement: Judgement,
    observed: t.Mapping[str, ObserveResult],
    setup: Setup,
    collection: str,
    measured: Measured | None = None,
) -> Plan:
    """The plan. `measured` is {node: [seconds of its earlier restarts]}; for the rest see `premises`."""
    observations = {name: observation_of(observed.get(name)) for name in setup["scope"]}
    settings = setup["settings"]
    waves = _waves(judgement, settings, measured or {})
    wave_of = {name: number for number, wave in enumerate(waves, 1) for name in wave["nodes"]}
    quorum = judgement["before"]["state"]["quorum"]
    findings: dict[str | None, list[Finding]] = {}
    for finding in judgement["before"]["findings"]:
        findings.setdefault(finding["node"], []).append(finding)
    content: Plan = {
        "schema": PLAN_SCHEMA,
        "id": setup["run"]["id"],
        "digest": "",
        "made": setup["run"]["started"] or "",
        "scope": sorted(setup["scope"]),
        "nodes": {
            name: {
                "does": _steps(name, judgement, observations.get(name), wave_of),
                "why": _why(findings.get(name, [])),
                "wave": wave_of.get(name),
                "jobs": judgement["jobs"].get(name),
            }
            for name in judgement["touched"]
        },
        "hosts_file": [
            *(f"{item['path']}: {_values.shown(item['after'])}" for item in judgement["misspelt"]),
            *(
                f"{host}.{key}: {'removed' if value is None else _hosts_edit.render(value)}"
                for host, changes in sorted(judgement["edits"].items())
                for key, value in sorted(changes.items())
            ),
            *([f"p2p_voters: {', '.join(judgement['listed'])}"] if judgement["listed"] else []),
            *(f"preferred_leader: {name}" for name in filter(None, [judgement["preferred_leader"]])),
        ],
        "left": judgement["refused"],
        "waves": waves,
        "voters": {
            "count": quorum["voters"],
            "alive": quorum["alive"],
            "majority": quorum["majority"],
            "tolerance": max(0, quorum["alive"] - quorum["majority"]),
        },
        "time": _time(waves, judgement, settings, measured or {}),
        "busy": settings["p2p_busy"],
        "premises": _premises.premises(judgement, observed, setup, collection),
    }
    plan: Plan = _text.cleaned(content)
    plan["digest"] = _premises.digest({key: value for key, value in plan.items() if key != "digest"})
    return plan


def _why(own: t.Sequence[Finding]) -> list[Reason]:
    """The findings that a run repairs on the node. If there are none, all of its findings."""
    chosen = [item for item in own if item["repairable"]] or own
    found: dict[str, Reason] = {
        item["code"]: {"code": item["code"], "severity": item["severity"], "summary": item["summary"]}
        for item in chosen
    }
    return list(found.values())


def _steps(name: str, judgement: Judgement, seen: Observation | None, wave_of: t.Mapping[str, int]) -> list[str]:
    work, found = judgement["nodes"].get(name), []
    if name in judgement["left_paused"] and not (work and work["rivals"] == "disable"):
        found.append("resume the watchdogs that an earlier run left paused")
    if work is None or seen is None:
        # A run only has work for nodes that it has observed.
        return found
    if work["rivals"]:
        rivals = [item for item in seen["rivals"] if item["active"] and item["kind"] != "pipeline"]
        others = [f"{item['kind']} {item['name']}" for item in rivals if item["location"] not in work["leave"]]
        until = " until the end of the run" if work["rivals"] == "pause" else ""
        if others:
            found.append(f"{work['rivals']} {_text.names(others, 4)}{until}")
    if work["overlay"]:
        found.append("start the Tailscale daemon")
    if name in judgement["configure"]:
        found += [f"install release {item['release']}" for item in work["installs"]]
        paths = [item["path"] for item in work["files"] if not is_as_wanted(item, seen)]
        found.append(f"write generation {work['generation']}: {_text.names(paths, 12) or 'its records'}")
        if work["fetches"]:
            found.append(f"move the checkout to revision {str(work['fetches']['revision'])[: _premises.SHOWN]}")
        found += [f"remove {_text.names(work['remove'], 4)}"] if work["remove"] else []
        found += work["dropped"]
        locks = [item["path"] for item in seen["locks"] if item["verdict"] == "stale"]
        found += [f"free {_text.names(locks, 4)}"] if work["stale_locks"] and locks else []
    if work["protect"]:
        found.append("let the keeper watch the running orchestrator, without a restart")
    if name in wave_of:
        act = "start" if name in judgement["before"]["work"]["down"] else "restart"
        if work["reset_leader"]:
            found.append("clear the forced-leader flag")
        if name in judgement["before"]["work"]["restart"] or not work["reset_leader"]:
            found.append(f"{act} the orchestrator in wave {wave_of[name]}")
        found += ["stop orchestrators that do not belong to the service"] if work["duplicates"] else []
    return found


def is_as_wanted(entry: Entry, seen: Observation) -> bool:
    """Whether a file already has the wanted content."""
    if "seeds" in entry:
        return _has_seeds(entry["path"], entry["seeds"], seen)
    there: FileState | HostsFile | None = seen["files"].get(entry["path"])
    hosts_file = seen["hosts_file"]
    if hosts_file["path"] == entry["path"]:
        there = hosts_file
    if _rendering.is_made_later(entry):
        return there is not None and there["exists"]
    held = ("content" in entry or "content_base64" in entry) and there and there["sha256"]
    # Links have no digest. The plan names the revision of the checkout separately.
    return "link" in entry or "revision" in entry or bool(held and held == _rendering.digest_of(entry))


def _has_seeds(path: str, seeds: t.Sequence[str], seen: Observation) -> bool:
    """Whether all lists of seeds in a source file begin with the wanted seeds."""
    lists = [item for item in seen["seeds"]["literals"] if item["file"] == path]
    return all(list(item["entries"])[: len(seeds)] == list(seeds) for item in lists)


def _waves(judgement: Judgement, settings: Settings, measured: Measured) -> list[PlannedWave]:
    quorum = judgement["before"]["state"]["quorum"]
    alive, voters = set(quorum["alive_ids"]), set(judgement["voters"])
    down = set(judgement["before"]["work"]["down"])
    found: list[PlannedWave] = []
    for nodes in judgement["waves"]:
        own, without = voters & set(nodes), alive - set(nodes)
        seconds = max(_restart_time(name, settings, measured) for name in nodes)
        if own - down:
            seconds += _guard_seconds(settings)
        found.append(
            {
                "nodes": list(nodes),
                "act": "start" if down.issuperset(nodes) else "restart",
                "voters": sorted(own),
                "alive": len(without),
                "tolerance": max(0, len(without) - quorum["majority"]),
                "seconds": round(seconds, 1),
            }
        )
        alive |= own
    return found


def _guard_seconds(settings: Settings) -> float:
    return min(float(settings["p2p_window"]), _console.GUARD_SECONDS)


def _restart_time(name: str, settings: Settings, measured: Measured) -> float:
    """Seconds that a restart takes: the median of the node's earlier ones, or of all nodes, or what is usual."""
    known = measured.get(name) or [seconds for times in measured.values() for seconds in times]
    return statistics.median(known) if known else min(USUAL_RESTART, float(settings["p2p_join_timeout"]))


def _time(waves: t.Sequence[PlannedWave], judgement: Judgement, settings: Settings, measured: Measured) -> PlannedTime:
    last = 2 * _guard_seconds(settings) + float(settings["p2p_stable_for"]) if judgement["act"] else 0.0
    # A run waits only once, for all nodes together.
    waits = float(settings["p2p_busy_wait"]) if judgement["jobs"] and settings["p2p_busy"] == "wait" else 0.0
    return {
        "seconds": round(sum(wave["seconds"] for wave in waves) + last, 1),
        "basis": "measured" if any(measured.values()) else "settings",
        "restarts": sum(len(times) for times in measured.values()),
        "jobs": waits,
    }
