# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which healthy nodes get the keeper without a restart. Pure."""

import typing as t

from ....module_utils._service import keeper_state, survival
from ....module_utils._starts.environment_files import is_true
from ..._desired import _desired_state, _paths, _pending, _ports, _rendering
from ..._diagnosis._types import Diagnosis, DiagnosisSummary
from ..._diagnosis.node import _protection
from ..._facts._facts import file_digest
from ..._findings._catalogue import Code
from ..._report._protection import KEEPER_PROBES
from ._node_work import WorkPlan


def why_unprotectable(node: _desired_state.DesiredNode) -> str | None:
    """Return why a node can't be protected without a restart. `node` has all its files rewritten."""
    requested = _pending.requested_changes(node)
    if not node.has_keeper:
        return "the keeper can't run its orchestrator"
    if _runs_other_files(node):
        return "its files were written by an earlier release or with other settings"
    # An untested setting would only take effect after a crash, when nobody is there to roll it back.
    return f"a requested change needs a restart first ({', '.join(requested)})" if requested else None


def _runs_other_files(rewritten: _desired_state.DesiredNode) -> bool:
    return rewritten.observation["running"]["generation"] not in (None, rewritten.generation["generation"])


def needing_restart(nodes: t.Mapping[str, _desired_state.DesiredNode]) -> dict[str, _desired_state.DesiredNode]:
    """Return the unprotected nodes that only a restart can protect, with all their files rewritten."""
    chosen = {}
    for name, node in nodes.items():
        has_managed_files = node.observation["running"]["generation"]
        if _protection.is_protected(node.observation) is not False or not has_managed_files:
            continue
        rewritten = node.rewritten(node.plan)
        if rewritten.has_keeper and _runs_other_files(rewritten):
            chosen[name] = rewritten
    return chosen


def lacks_new_process(node: _desired_state.DesiredNode) -> bool:
    """Return whether a crash would kill its trainings, its healers would act or a port stay open until it restarts."""
    observation = node.observation
    is_known = observation["errors"].keys().isdisjoint(KEEPER_PROBES)
    if not (is_known and observation["running"]["pid"] and node.settings["restart"]):
        return False
    running = observation["running"]["environment"]
    has_healers = any(is_true(running.get(name, "1")) for name in _pending.healers_to_switch_off(node))
    closable = _ports.closable(node.settings, observation, node.plan["closes_raft"])
    has_open_port = not closable.isdisjoint(_ports.in_use(observation))
    return has_healers or has_open_port or (node.has_keeper and not observation["service"]["under_keeper"])


def needs_protection(node: _desired_state.DesiredNode, findings: t.Container[Code], requested: bool) -> bool:
    """Return whether a node should get the keeper, another hang limit or the healers' switches, without a restart."""
    protection = node.observation["protection"]
    has_other_limit = bool(protection and protection["hang_seconds"] not in (None, node.settings["hang_seconds"]))
    is_outdated = "KEEPER_OUTDATED" in findings and _can_be_updated(node)
    # A keeper that is only left in maintenance needs no new files.
    is_unprotected = "UNPROTECTED" in findings and not _protection.is_protected(node.observation)
    return has_other_limit or (requested and (is_unprotected or is_outdated or _pending.lacks_healer_switches(node)))


def _can_be_updated(node: _desired_state.DesiredNode) -> bool:
    """Return whether a protected node can get the current keeper's files, or a current watcher, without a restart."""
    protection = node.observation["protection"]
    has_current_files = file_digest(node.observation, _paths.KEEPER) == _rendering.digest_of(_rendering.keeper())
    if has_current_files and not (protection and protection["outdated_watcher"]):
        return False
    rewritten = node.rewritten(node.plan)
    return not (rewritten.refusals() or why_unprotectable(rewritten))


def outdated_keepers(nodes: t.Mapping[str, _desired_state.DesiredNode]) -> tuple[list[str], dict[str, list[str]]]:
    """Return the nodes whose restart replaces the keeper of an earlier release, and why that of others would not."""
    replaced, waiting = [], {}
    for name, node in nodes.items():
        keeper = node.observation["service"]["keeper"]
        if keeper is None or keeper["revision"] >= keeper_state.REVISION:
            continue
        has_jobs = any(node.observation["jobs"].values())
        if survival.replaces_keeper({**keeper, "installed_revision": keeper_state.REVISION}, has_jobs):
            replaced.append(name)
        else:
            waiting[name] = ["its jobs would not outlive its old keeper; run again when they have finished"]
    return replaced, waiting


def with_protection(
    work: WorkPlan, candidates: t.Mapping[str, _desired_state.DesiredNode]
) -> tuple[WorkPlan, dict[str, list[str]]]:
    """Add the candidates, whose files are all rewritten, to the work. Also return why some of them are skipped."""
    chosen, skipped = [], {}
    for name, node in candidates.items():
        reasons = [*node.refusals(), *filter(None, [why_unprotectable(node)])]
        if reasons:
            skipped[name] = [f"it can't be protected without a restart: {reason}" for reason in reasons]
        else:
            chosen.append(name)
    configure, touched = sorted({*work.configure, *chosen}), sorted({*work.touched, *chosen})
    return work._replace(configure=configure, touched=touched, protect=chosen), skipped


def with_reasons(diagnosis: Diagnosis, unprotectable: t.Mapping[str, t.Sequence[str]]) -> Diagnosis:
    """Return the diagnosis with the reasons why nodes can't be protected as the first evidence of UNPROTECTED."""
    findings = [finding.copy() for finding in diagnosis["findings"]]
    for finding in findings:
        if finding["code"] == "UNPROTECTED":
            finding["evidence"] = [*unprotectable.get(finding["node"] or "", ()), *finding["evidence"]]
    return {**diagnosis, "findings": findings}


def healthy_nodes(scope: t.Iterable[str], diagnosis: DiagnosisSummary) -> list[str]:
    """Return the connected nodes that need no repair. A run that only protects is limited to them."""
    needs_repair = {*diagnosis["work"]["configure"], *diagnosis["work"]["restart"]}
    connected = set(diagnosis["state"]["connected_ids"])
    return [name for name in scope if name in connected and name not in needs_repair]
