# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which nodes a run works on, and what it does on each. Pure."""

import typing as t

from ....module_utils._generation.history import Situation
from ....module_utils._generation.restored_state import HostsFileRequest
from ....module_utils._observation.schema import Observation, RunningOrchestrator
from ....module_utils._service.operation import ServiceControl
from ..._base._task_results import ConfigResult
from ..._desired import _desired_state, _installs, _operator_settings, _original_command, _paths, _pending
from ..._diagnosis._types import Diagnosis
from ..._diagnosis.node import _protection
from ..._diagnosis.node._config_drift import HOSTS_FILE_SUFFIX
from ..._facts import _facts
from ..._findings._catalogue import Code, Trait
from ..._records._run_types import NodeWork, RollbackTarget
from ..._topology import _leader_succession
from . import _leader_forecast, _restart_effects

# These findings are no reason to restart a node that has recovered by itself.
_RESOLVED_BY_RECOVERY = (Trait.NEEDS_RESTART | Trait.DRIFT | Trait.JOINING).codes - Trait.LEADERSHIP.codes

Nodes = t.Mapping[str, _desired_state.DesiredNode]
# The reasons why each node is skipped.
SkippedNodes = dict[str, list[str]]


class WorkPlan(t.NamedTuple):
    """The nodes that a run works on, by kind of work."""

    configure: list[str]
    restart: list[str]
    # The nodes whose watchdogs are disabled.
    disable: list[str]
    # The command that starts the Tailscale daemon, for each node that needs it.
    overlay: dict[str, list[str]]
    # The nodes on which an earlier run left watchdogs paused.
    left_paused: list[str]
    # All nodes that the run changes.
    touched: list[str]
    # These get the keeper without a restart.
    protect: t.Sequence[str] = ()


def plan_repairs(nodes: Nodes, diagnosis: Diagnosis, refused: t.Mapping[str, object]) -> WorkPlan:
    """Return the work that repairs the findings."""
    configure = [name for name in diagnosis["work"]["configure"] if name not in refused]
    resets = [name for name, node in nodes.items() if _resets_leader(name, node, diagnosis) or _must_step_down(node)]
    restart = _may_restart(sorted({*diagnosis["work"]["restart"], *resets} - refused.keys()), nodes)
    paused = _with_paused_watchdogs(nodes)
    is_paused = set(paused)
    disable = [name for name, node in nodes.items() if _disables_watchdogs(name, node, diagnosis, is_paused)]
    # A node that is skipped gets no keeper in their place.
    disable = [name for name in disable if name not in refused]
    tailscale_commands = {
        finding["node"]: finding["command"]
        for finding in diagnosis["findings"]
        if finding["repair"] == "overlay" and finding["node"] and finding["node"] in nodes
    }
    touched = sorted({*configure, *restart, *disable, *tailscale_commands, *paused})
    return WorkPlan(configure, restart, disable, tailscale_commands, paused, touched)


def plan_rollback(nodes: Nodes, previews: t.Mapping[str, ConfigResult]) -> WorkPlan:
    """Return the work of a rollback. `previews` has what `node_config` would do on each node."""
    restart = _may_restart(sorted(name for name, preview in previews.items() if preview.get("previous")), nodes)
    # Disabled watchdogs are restored even on a node that has no managed files left.
    restore = [name for name, preview in previews.items() if "previous" in preview]
    paused = _with_paused_watchdogs(nodes)
    return WorkPlan([], restart, [], {}, paused, sorted({*restart, *paused, *restore}))


def _may_restart(names: t.Iterable[str], nodes: Nodes) -> list[str]:
    return [name for name in names if name in nodes and nodes[name].settings["restart"]]


def _with_paused_watchdogs(nodes: Nodes) -> list[str]:
    return sorted(
        name for name, node in nodes.items() if any(watchdog["held"] for watchdog in node.observation["rivals"])
    )


def _disables_watchdogs(
    name: str, node: _desired_state.DesiredNode, diagnosis: Diagnosis, left_paused: t.Container[str]
) -> bool:
    return bool(node.settings["disable_rivals"]) and (
        name in left_paused or "RIVAL_MANAGER" in diagnosis["nodes"][name]["findings"]
    )


def _resets_leader(name: str, node: _desired_state.DesiredNode, diagnosis: Diagnosis) -> bool:
    """Return whether the node's forced-leader flag has to be cleared."""
    no_agreement = not diagnosis["state"]["leader_agreed"]
    forced = "LEADER_FORCED" in diagnosis["nodes"][name]["findings"]
    return forced and bool(node.settings["reset_leader"] or no_agreement)


def _must_step_down(node: _desired_state.DesiredNode) -> bool:
    """Return whether only a restart ends the node's leadership."""
    return node.plan["steps_down"] and _leader_succession.insists(node.name, node.observation)


def destroys_evidence(node: _desired_state.DesiredNode, restarts: bool, configures: bool) -> bool:
    """Return whether the work stops a process or removes locks of an existing orchestrator."""
    is_destructive = restarts or (configures and bool(_installs.stale_locks(node.settings, node.observation)))
    observation = node.observation
    had_orchestrator = observation["service"]["installed"] or observation["processes"] or observation["locks"]
    return is_destructive and bool(had_orchestrator)


def keeper_holds_jobs(
    observation: Observation, node: _desired_state.DesiredNode | None, preview: ConfigResult | None
) -> bool:
    """Return whether the keeper holds the jobs during the run's restart. In a rollback, `preview` has its changes."""
    files: t.Mapping[str, str] | None = {}
    # Rendering the files takes time, and only matters if the keeper has jobs to spare.
    if node and observation["service"]["keeps_jobs"] and any(observation["jobs"].values()):
        if preview is None:
            files = _restart_effects.planned_service_files(node)
        elif preview.get("previous"):
            was_running = _previous_state(preview).get("answered") is not False
            replaces_service = _rollback_target(node.service(), was_running, preview, None)["as_before"]
            files = None if replaces_service else preview.get("service_files", {})
    return _restart_effects.keeper_holds_jobs(observation, files)


def untested_changes(node: _desired_state.DesiredNode) -> list[_operator_settings.Change]:
    """Return whether a restart gives the node new code, new settings, or both."""
    changes = _requested_changes(node)
    return ["code", *changes] if node.has_untried_checkout and "code" not in changes else changes


def _requested_changes(node: _desired_state.DesiredNode) -> list[_operator_settings.Change]:
    """Return the untested changes that the run makes itself, and that its rollback would undo."""
    return _operator_settings.untested_changes(node.settings, node.generation, node.observation)


def work_by_node(
    nodes: Nodes,
    diagnosis: Diagnosis,
    work: WorkPlan,
    previews: t.Mapping[str, ConfigResult],
    successor: str | None,
    stepping_down: t.Collection[str],
    hosts_files: t.Mapping[str, HostsFileRequest],
    edits_leader: bool = False,
) -> dict[str, NodeWork]:
    """Return the work for each node that the run changes. `previews` and `hosts_files` are for a rollback."""
    configure, restart, disable, protect = map(set, (work.configure, work.restart, work.disable, work.protect))
    forced, needs_restart = set(diagnosis["work"]["forced"]), set(diagnosis["work"]["restart"])
    causes: dict[str | None, set[Code]] = {}
    for finding in diagnosis["findings"]:
        if finding["repairable"]:
            causes.setdefault(finding["node"], set()).add(finding["code"])
    leader_agreed = _leader_forecast.has_lasting_agreement(diagnosis)
    by_node: dict[str, NodeWork] = {}
    for name in filter(nodes.__contains__, work.touched):
        node, preview, findings = nodes[name], previews.get(name), diagnosis["nodes"][name]["findings"]
        generation, observation, service = node.generation, node.observation, node.service()
        # After a rollback, whatever ran before the reverted generation has to run again.
        was_running = (
            _facts.responds(observation) if preview is None else _previous_state(preview).get("answered") is not False
        )
        # Another node takes over, and it is unknown whether this one has stored the forced-leader flag.
        may_resume_lead = successor not in (None, name) and observation["forced_leader"] is None
        pauses = (name in restart or name in configure - protect) and _may_have_watchdogs(observation)
        only_repairs = preview is None and name not in disable
        # Clearing the forced-leader flag needs no restart, and none could start files that the node does not get.
        only_resets = preview is None and name in restart and name not in configure and name not in needs_restart
        by_node[name] = {
            "generation": observation["running"]["generation"] if only_resets else generation["generation"],
            "service": service,
            "leave": [entry["path"] for entry in [*generation["files"], *node.secrets()]] + generation["remove"],
            "rivals": "disable" if name in disable else "pause" if pauses else None,
            "overlay": work.overlay.get(name),
            "keeps_files": (name in protect or _pending.files_may_wait(node))
            and not (name == successor or name in stepping_down or _would_hide_cause(observation)),
            "urgent": False,
            "assumed_jobs": [],
            "changes": untested_changes(node) if preview is None else [],
            "state": "restarted" if name in forced or _must_step_down(node) else "started",
            "reset_leader": name in stepping_down
            or (preview is None and (may_resume_lead or _resets_leader(name, node, diagnosis))),
            "duplicates": "DUPLICATE_PROCESS" in findings,
            "has_turn": name in restart,
            "stop_seconds": node.settings["stop_seconds"],
            "protect": name in protect,
            "only_unresponsive": only_repairs and _is_only_unresponsive(node, findings, causes.get(name, set())),
            "ran": was_running,
            "back": _rollback_target(service, was_running, preview, observation["running"])
            if preview and preview.get("previous")
            else None,
        }
        if name in configure:
            connected = diagnosis["state"]["nodes"][name]["connected"]
            # The leader is replaced. A hosts file that names the new one must not exist before the restart.
            if successor is not None and (stepping_down or edits_leader) and name in restart:
                by_node[name]["untested"] = {"stage": True, "manual_restart": False}
            else:
                by_node[name]["untested"] = _restart_effects.untested(
                    node, connected and name in needs_restart - protect
                )
            by_node[name] = _with_files(by_node[name], node, connected, leader_agreed)
        rollback = by_node[name]["back"]
        if rollback and preview and loses_only_startup(node, preview):
            rollback["loses_startup"] = True
        if rollback and name in hosts_files:
            rollback["hosts_file"] = hosts_files[name]
    return by_node


def _with_files(work: NodeWork, node: _desired_state.DesiredNode, connected: bool, leader_agreed: bool) -> NodeWork:
    """Add the keys that are only needed to write the node's files.

    `leader_agreed` is set if the cluster had a leader before the run, which a rollback can wait for.
    """
    generation, observation, settings = node.generation, node.observation, node.settings
    return {
        **work,
        "files": generation["files"],
        "secrets": generation["secrets"],
        "hidden": sorted(node.secret_environment),
        "planned": node.plan.copy(),
        "user": settings["user"],
        "dropped": _original_command.overridden_voters(settings, observation),
        "remove": generation["remove"],
        "keep": int(settings["keep_generations"]),
        "writable_by": {"user": settings["user"], "paths": node.written_paths()},
        "situation": {
            "connected": connected,
            "leader_agreed": leader_agreed,
            "answered": _facts.responds(observation),
            "generation": observation["running"]["generation"],
            "coordinator": bool(_facts.coordinator_settings(observation)),
            "protected": bool(_protection.is_protected(observation)) or _facts.was_stopped(observation),
            "stopped": _facts.was_stopped(observation),
            "changes": _requested_changes(node),
        },
        "fetches": _installs.checkout_update(node.settings, node.observation),
        "stale_locks": _installs.stale_locks(node.settings, node.observation),
    }


def with_staged_files(work: NodeWork) -> NodeWork:
    """Return work whose files are only written at the stop, unless they may stay on a node that is not restarted.

    A node that may be skipped gets its old files back at the end of the run, which an interrupted run does not reach.
    """
    if "files" not in work or work["keeps_files"]:
        return work
    return {**work, "untested": {"stage": True, "manual_restart": False}}


def without_hosts_file(work: NodeWork, node: _desired_state.DesiredNode) -> NodeWork:
    """Return work that leaves a node its hosts file. Gossip would spread an outdated one that was just written."""
    own_file = node.observation["hosts_file"]
    if "files" not in work or not (own_file["exists"] and _facts.has_code(node.observation)):
        return work
    return {**work, "files": [entry for entry in work["files"] if not entry["path"].endswith(HOSTS_FILE_SUFFIX)]}


def _is_only_unresponsive(node: _desired_state.DesiredNode, findings: list[Code], repairable: set[Code]) -> bool:
    """Return whether the node would need no restart if its orchestrator responded again."""
    return "SERVICE_HUNG" in findings and repairable <= _RESOLVED_BY_RECOVERY and not _pending.requested_changes(node)


def _would_hide_cause(observation: Observation) -> bool:
    """Return whether new files without a restart would remove the only evidence that the node needs one.

    A variable from a dotenv file stays in effect in the running process, but can't be read from it.
    """
    return any(map(_facts.is_from_dotenv, _facts.coordinator_settings(observation)))


def _may_have_watchdogs(observation: Observation) -> bool:
    return any(watchdog["active"] for watchdog in observation["rivals"]) or "rivals" in observation["errors"]


def _previous_state(preview: ConfigResult) -> Situation:
    """Return the state of the node before the generation that is rolled back, as far as it is known."""
    return preview.get("situation") or {}


def as_rollback(work: NodeWork, preview: ConfigResult) -> NodeWork:
    """Turn the work on a node into a rollback, because a killed run left it down and it can't get new files."""
    return {**work, "ran": True, "urgent": True, "back": _rollback_target(work["service"], True, preview, None)}


def _removes_service(service: ServiceControl, preview: ConfigResult) -> bool:
    """Return whether a rollback leaves the start to the node's own cron line or on-start script, if it has one."""
    managed_startup = {f"/etc/systemd/system/{service['name']}.service", _paths.ON_START}
    removed = {change["path"] for change in preview.get("files") or () if change["action"] == "removed"}
    return not preview.get("generation") and not managed_startup.isdisjoint(removed)


def loses_only_startup(node: _desired_state.DesiredNode, preview: ConfigResult) -> bool:
    """Return whether a rollback removes the only thing that starts the node's orchestrator."""
    service = node.service()
    has_own_watchdog = any(watchdog["original_startup"] for watchdog in node.observation["disabled_watchdogs"])
    # In a container, the service goes too, but the on-start script that has started an orchestrator comes back.
    has_own_script = service["manager"] == "on_start" and _previous_state(preview).get("answered") is not False
    return _removes_service(service, preview) and not (has_own_watchdog or has_own_script)


def are_files_unused(preview: ConfigResult, running: RunningOrchestrator | None) -> bool:
    """Return whether the running process is older than the files that a rollback undoes, so it needs no restart."""
    started_at = (running["started_at"] if running else None) or 0.0
    # The start of a process is only known to a second.
    return bool(started_at) and started_at + 2 < preview.get("first_written_at", 0)


def _rollback_target(
    service: ServiceControl, was_running: bool, preview: ConfigResult, running: RunningOrchestrator | None
) -> RollbackTarget:
    previous = _previous_state(preview)
    oldest, _newest = preview.get("runs") or (None, None)
    files_unused = are_files_unused(preview, running)
    uses_original_startup = _removes_service(service, preview)
    target: RollbackTarget = {
        "generation": str(preview["previous"]),
        "expected": preview.get("generation"),
        "run": oldest,
        "state": "started" if files_unused else "restarted",
        # The restored state may be what kept the node disconnected, or prevented agreement on a leader.
        "connected": previous.get("connected", True) is not False,
        "leader_agreed": previous.get("leader_agreed", True) is not False,
        "as_before": not was_running or uses_original_startup,
        "files_only": files_unused and not (running and running["generation"]),
    }
    revision = preview["restores"].get("revision") if "restores" in preview else None
    return {**target, "revision": revision} if revision else target
