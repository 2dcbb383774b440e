# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build and read `plan.json`: what a run would do, and what a run that follows it may do. Pure."""

import hashlib
import json
import statistics
import typing as t

from ...module_utils._generation.entries import FileEntry
from ...module_utils._node.files import FileState
from ...module_utils._observation.schema import HostsFile, Observation
from .._base import _text
from .._base._settings import Settings
from .._base._task_results import ObserveResult, observation_of
from .._desired import _rendering
from .._findings._findings import Finding
from .._records._run_types import RunPlan, RunSetup, first_followed_by_mac, keeps_planned_order, skipped_at_once
from .._records._types import PLAN_SCHEMA, PlannedReason, PlannedTime, PlannedWave, SavedPlan
from .._topology import _wave_order
from . import _estimate, _preconditions

NEW_PLAN_ADVICE = "make a new one with `ansible-playbook ringrift.p2p.plan`, or with `--check` in place of p2p_plan"
RestartTimes = t.Mapping[str, t.Sequence[float]]
CLEAR_FLAG = "clear the forced-leader flag"
HOUSEKEEPING_STEPS = {
    "begin_maintenance": "create the maintenance file, so that the keeper starts and kills nothing",
    "end_maintenance": "remove the maintenance file that a run has created",
    "discard": "discard the generation that an earlier run has staged",
}


class PlanFileError(ValueError):
    """A file is not a plan that can be followed. The message says what to do."""


def read(content: bytes, path: str) -> SavedPlan:
    """Parse and verify a saved plan. Raises PlanFileError."""
    try:
        plan = json.loads(content)
        computed = _digest(plan) if isinstance(plan, dict) else None
    except ValueError, RecursionError:
        raise PlanFileError(
            f"p2p_plan: {path} is not JSON; use the plan.json of a report, or {NEW_PLAN_ADVICE}"
        ) from None
    if not isinstance(plan, dict) or "premises" not in plan or "schema" not in plan:
        raise PlanFileError(f"p2p_plan: {path} is not a plan; use the plan.json of a report, or {NEW_PLAN_ADVICE}")
    if plan["schema"] != PLAN_SCHEMA:
        raise PlanFileError(
            f"p2p_plan: {path} was made by another release (format {_text.one_line(plan['schema'])}), "
            f"and this one only follows format {PLAN_SCHEMA}; {NEW_PLAN_ADVICE}"
        )
    if plan.get("digest") != computed:
        raise PlanFileError(f"p2p_plan: {path} was changed after it was written; {NEW_PLAN_ADVICE}")
    return t.cast(SavedPlan, plan)


def _digest(plan: t.Mapping[str, object]) -> str:
    content = {key: value for key, value in plan.items() if key != "digest"}
    return hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()


def build(
    run_plan: RunPlan, observed: t.Mapping[str, ObserveResult], setup: RunSetup, measured: RestartTimes | None = None
) -> SavedPlan:
    """Return the plan. `observed` has each node's check, and `measured` the seconds of its earlier restarts."""
    observations = {name: observation_of(observed.get(name)) for name in setup["scope"]}
    settings = setup["settings"]
    waves = _waves(run_plan, settings, measured or {})
    wave_of = {name: number for number, wave in enumerate(waves, 1) for name in wave["nodes"]}
    quorum = run_plan["before"]["state"]["quorum"]
    findings: dict[str | None, list[Finding]] = {}
    for finding in run_plan["before"]["findings"]:
        findings.setdefault(finding["node"], []).append(finding)
    agreed = _preconditions.collect(run_plan, observed, settings["p2p_busy"])
    content: SavedPlan = {
        "schema": PLAN_SCHEMA,
        "id": setup["run"]["id"],
        "digest": "",
        "made": setup["run"]["started"] or "",
        "scope": sorted(setup["scope"]),
        "nodes": {
            name: {
                "does": _steps(name, run_plan, observations.get(name), wave_of),
                "why": _reasons(findings.get(name, [])),
                "wave": wave_of.get(name),
                "jobs": run_plan["jobs"].get(name),
            }
            for name in sorted({*run_plan["touched"], *run_plan.get("housekeeping", ())})
        },
        "hosts_file": agreed["edits"],
        "models": None,
        "left": dict(run_plan["refused"]),
        "waves": waves,
        "voters": {
            "count": quorum["voters"],
            "alive": quorum["alive"],
            "majority": quorum["majority"],
            "tolerance": max(0, quorum["alive"] - quorum["majority"]),
        },
        "time": _estimate_time(waves, run_plan, settings, measured or {}),
        "busy": settings["p2p_busy"],
        "later": run_plan["later"],
        "at_risk": run_plan["at_risk"],
        "training_risk": run_plan["training_risk"],
        "premises": agreed,
    }
    if fetch := run_plan.get("model_fetch"):
        if fetch["obstacle"]:
            for name in fetch["models"]:
                reason = f"its missing models are not copied, because {fetch['obstacle']}"
                content["left"][name] = [*content["left"].get(name, ()), reason]
        else:
            paths = {name: sorted(models) for name, models in fetch["models"].items()}
            content["models"] = {"leader": fetch["leader"], "paths": paths}
    for name, item in run_plan.get("installations", {}).items():
        steps = [
            f"install RingRift {item['revision'][:12]} in {item['root']} after the repairs",
            "start the orchestrator",
        ]
        content["nodes"][name] = {"does": steps, "why": _reasons(findings.get(name, [])), "wave": None, "jobs": None}
    for name, mac in run_plan.get("macs", {}).items():
        if mac["obstacle"]:
            content["left"][name] = [mac["obstacle"]["detail"]]
        elif mac["reason"]:
            code = [f"fast-forward the checkout to {mac['commit']}"] if mac["commit"] not in (None, mac["head"]) else []
            when = "" if "mac_handover" in run_plan else " after all other nodes"
            restart = f"{'restart' if mac['pid'] else 'start'} the orchestrator{when}, {mac['reason']}"
            steps = [*code, restart]
            if followed := first_followed_by_mac(run_plan):
                steps = [f"start the orchestrator as a follower of {followed}", f"restart it, {mac['reason']}"]
            content["nodes"][name] = {"does": steps, "why": [], "wave": None, "jobs": None}
    plan: SavedPlan = _text.sanitize(content)
    plan["digest"] = _digest(plan)
    return plan


def _reasons(findings: t.Sequence[Finding]) -> list[PlannedReason]:
    """Return the findings that a run repairs on a node, or all of its findings if it repairs none."""
    chosen = [finding for finding in findings if finding["repairable"]] or findings
    reasons: dict[str, PlannedReason] = {
        finding["cause_name"]: {"code": finding["code"], "severity": finding["severity"], "summary": finding["summary"]}
        for finding in chosen
    }
    return list(reasons.values())


def _steps(name: str, run_plan: RunPlan, observation: Observation | None, wave_of: t.Mapping[str, int]) -> list[str]:
    """Describe each step that a run would perform on a node."""
    work, steps = run_plan["nodes"].get(name), []
    steps += [HOUSEKEEPING_STEPS[task] for task in run_plan.get("housekeeping", {}).get(name, ())]
    if name in run_plan["left_paused"] and not (work and work["rivals"] == "disable"):
        steps.append("resume the watchdogs that an earlier run left paused")
    if work is None or observation is None:
        # A run only has work for nodes that it has observed.
        return steps
    if work["rivals"]:
        watchdogs = [item for item in observation["rivals"] if item["active"] and item["kind"] != "pipeline"]
        labels = [f"{item['kind']} {item['name']}" for item in watchdogs if item["location"] not in work["leave"]]
        until = " until the end of the run" if work["rivals"] == "pause" else ""
        if labels:
            steps.append(f"{work['rivals']} {_text.join_names(labels, 4)}{until}")
    if work["overlay"]:
        steps.append("start the Tailscale daemon")
    if name in run_plan["configure"]:
        paths = [item["path"] for item in work["files"] if not is_up_to_date(item, observation)]
        steps.append(f"write generation {work['generation']}: {_text.join_names(paths, 12) or 'its records'}")
        if work["fetches"]:
            steps.append(
                f"move the checkout to revision {str(work['fetches']['revision'])[: _preconditions.DIGEST_LENGTH]}"
            )
        steps += [f"remove {_text.join_names(work['remove'], 4)}"] if work["remove"] else []
        steps += work["dropped"]
        locks = [item["path"] for item in observation["locks"] if item["verdict"] == "stale"]
        steps += [f"clear the stale locks {_text.join_names(locks, 4)}"] if work["stale_locks"] and locks else []
    if work["protect"]:
        steps.append("let the keeper watch the running orchestrator, without a restart")
    if name in wave_of:
        action = "start" if name in run_plan["before"]["work"]["down"] else "restart"
        if work["reset_leader"]:
            steps.append(CLEAR_FLAG)
        if _preconditions.is_restarted(name, run_plan, observation):
            steps.append(f"{action} the orchestrator in wave {wave_of[name]}")
        steps += ["stop orchestrators that do not belong to the service"] if work["duplicates"] else []
    return steps


def only_clears_flag(plan: SavedPlan, name: str) -> bool:
    """Return whether a node's turn in its wave only clears the forced-leader flag.

    The file's format has no key for this. Steps that stop or start a process come after that one.
    """
    return name in plan["nodes"] and plan["nodes"][name]["does"][-1:] == [CLEAR_FLAG]


def is_up_to_date(entry: FileEntry, observation: Observation) -> bool:
    """Return whether a file already has the desired content."""
    if "seeds" in entry:
        return _has_seeds(entry["path"], entry["seeds"], observation)
    current: FileState | HostsFile | None = observation["files"].get(entry["path"])
    hosts_file = observation["hosts_file"]
    if hosts_file["path"] == entry["path"]:
        current = hosts_file
    if _rendering.has_deferred_content(entry):
        return current is not None and current["exists"]
    current_digest = ("content" in entry or "content_base64" in entry) and current and current["sha256"]
    # Links have no digest. The plan names the revision of the checkout separately.
    return (
        "link" in entry or "revision" in entry or bool(current_digest and current_digest == _rendering.digest_of(entry))
    )


def _has_seeds(path: str, seeds: t.Sequence[str], observation: Observation) -> bool:
    """Return whether all seed lists in a source file begin with the desired seeds."""
    literals = [literal for literal in observation["seeds"]["literals"] if literal["file"] == path]
    return all(list(literal["entries"])[: len(seeds)] == list(seeds) for literal in literals)


def _waves(run_plan: RunPlan, settings: Settings, measured: RestartTimes) -> list[PlannedWave]:
    quorum = run_plan["before"]["state"]["quorum"]
    alive, voters = set(quorum["alive_ids"]), set(run_plan["voters"])
    down = set(run_plan["before"]["work"]["down"])
    waves: list[PlannedWave] = []
    if first_followed_by_mac(run_plan):
        alive |= voters & {run_plan["mac_handover"]["name"]}
    leader = None if keeps_planned_order(run_plan) else run_plan["before"]["state"]["leader"]
    for nodes in _wave_order.leader_last(run_plan["waves"], leader):
        restarted = set(nodes).difference(skipped_at_once(run_plan))
        wave_voters, alive_during_wave = voters & restarted, alive - restarted
        seconds = max((_restart_time(name, settings, measured) for name in restarted), default=0.0)
        if wave_voters - down:
            seconds += _estimate.guard_seconds(settings)
        waves.append(
            {
                "nodes": list(nodes),
                "act": "start" if down.issuperset(nodes) else "restart",
                "voters": sorted(wave_voters),
                "alive": len(alive_during_wave),
                "tolerance": max(0, len(alive_during_wave) - quorum["majority"]),
                "seconds": round(seconds, 1),
            }
        )
        alive |= wave_voters
    return waves


def _restart_time(name: str, settings: Settings, measured: RestartTimes) -> float:
    """Estimate a restart in seconds: the median of the node's earlier ones, or of all nodes, or a default."""
    durations = measured.get(name) or [seconds for times in measured.values() for seconds in times]
    return (
        statistics.median(durations)
        if durations
        else min(_estimate.DEFAULT_RESTART_SECONDS, float(settings["p2p_join_timeout"]))
    )


def _installation_seconds(run_plan: RunPlan, settings: Settings) -> float:
    """Estimate the installations and the second pass, which checks the nodes, starts them and verifies that."""
    installations = run_plan.get("installations", {}).values()
    if not (installations or "founding" in run_plan):
        return 0.0
    downloads_pytorch = any(
        item["gpus"]["are_needed"] and not any(python["torch_folder"] for python in item["pythons"])
        for item in installations
    )
    seconds = (_estimate.INSTALLATION_SECONDS if installations else 0.0) + (
        _estimate.PYTORCH_SECONDS if downloads_pytorch else 0.0
    )
    # The leader of a new cluster starts before the other nodes.
    starts = 2 if "founding" in run_plan else 1
    return (
        seconds
        + _estimate.guard_seconds(settings)
        + starts * _estimate.DEFAULT_RESTART_SECONDS
        + _estimate.verification_seconds(settings)
    )


def _estimate_time(
    waves: t.Sequence[PlannedWave], run_plan: RunPlan, settings: Settings, measured: RestartTimes
) -> PlannedTime:
    # A run waits only once, for all nodes together.
    job_wait = run_plan["job_wait"] if run_plan["later"] else 0.0
    planned = _estimate.waves(run_plan, [wave["nodes"] for wave in waves])
    ends: list[float] = []
    for wave in waves:
        ends.append(_estimate.next_start(planned, ends, 0.0) + wave["seconds"])
    later = _estimate.closing_seconds(run_plan, settings) + _installation_seconds(run_plan, settings)
    return {
        "seconds": round(_estimate.next_start(planned, ends, 0.0) + later, 1),
        "basis": "measured" if any(measured.values()) else "settings",
        "restarts": sum(len(times) for times in measured.values()),
        "jobs": job_wait,
    }
