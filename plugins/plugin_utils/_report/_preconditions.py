# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect what an operator agrees to with a preview, and describe where a later run would do more. Pure.

A saved plan binds effects, not the state of the cluster. The later run observes and decides anew, with all its guards.
"""

import typing as t

from ...module_utils._observation.schema import Observation
from ...module_utils._service.busy import BusyPolicy
from ...module_utils._service.operation import plan_stop_and_start
from .._base import _text
from .._base._task_results import ObserveResult, observation_of
from .._hosts_file import _hosts_edit, _values
from .._records._job_types import ResultKind
from .._records._run_types import NodeWork, RunPlan
from .._records._types import Preconditions
from . import _console

# How many digits of a commit or release are shown.
DIGEST_LENGTH = 12
_LOSSES: dict[ResultKind, str] = {
    "training": "the result of a training",
    "gauntlet": "the result of a gauntlet",
    "export": "the result of an export",
    "other": "the result of another kind of job",
    "selfplay": "self-play",
    "unknown": "the results of jobs that could not be checked",
    "new": "any job that starts during the run (p2p_busy=restart)",
}


def collect(run_plan: RunPlan, observed: t.Mapping[str, ObserveResult], policy: BusyPolicy) -> Preconditions:
    """Return the effects of a run plan that need the operator's agreement. `observed` has each node's check."""
    in_waves = {name for wave in run_plan["waves"] for name in wave}
    restarts, commits = [], {}
    for name, work in run_plan["nodes"].items():
        observation = observation_of(observed.get(name))
        if observation is None:
            continue
        if name in in_waves and is_restarted(name, run_plan, observation):
            restarts.append(name)
        if name in restarts or work.get("fetches"):
            commits[name] = _code_afterwards(work, observation)
    for name, installation in run_plan.get("installations", {}).items():
        restarts.append(name)
        commits[name] = installation["revision"]
    if "founding" in run_plan and (first := run_plan["founding"]["mac"]):
        restarts.append(first["name"])
    for name, mac in run_plan.get("macs", {}).items():
        if mac["reason"] and not mac["obstacle"]:
            restarts.append(name)
            commits[name] = mac["commit"] or mac["head"]
    effects: Preconditions = {
        "restarts": sorted(restarts),
        "commits": {name: commit for name, commit in sorted(commits.items()) if commit},
        "edits": _edits(run_plan),
        "losses": _losses(run_plan, policy) if restarts else [],
    }
    if "trainings" in run_plan:
        effects["trainings"] = run_plan["trainings"]["effects"]
    preconditions: Preconditions = _text.sanitize(effects)
    return preconditions


def is_restarted(name: str, run_plan: RunPlan, observation: Observation) -> bool:
    """Return whether a node's turn starts an orchestrator. It may also just clear the forced-leader flag."""
    work, running = run_plan["nodes"][name], observation["running"]
    if name in run_plan["before"]["work"]["restart"] or not work["reset_leader"]:
        return True
    return plan_stop_and_start(work["state"], bool(running["pid"]), running["generation"], work["generation"])[1]


def _code_afterwards(work: NodeWork, observation: Observation) -> str | None:
    """Return the commit that a node gets. Without an update, a restart loads what is on its disk."""
    if checkout := work.get("fetches"):
        return checkout["revision"]
    return observation["orchestrator"]["revision"]


def _edits(run_plan: RunPlan) -> list[str]:
    edits = [f"{item['path']}: {_values.format_value(item['after'])}" for item in run_plan["misspelt"]]
    for host, changes in sorted(run_plan["edits"].items()):
        for key, value in sorted(changes.items()):
            edits.append(f"{host}.{key}: {'removed' if value is None else _hosts_edit.render(value)}")
    if run_plan["listed"]:
        edits.append(f"p2p_voters: {', '.join(run_plan['listed'])}")
    if run_plan["preferred_leader"]:
        edits.append(f"preferred_leader: {run_plan['preferred_leader']}")
    return edits


def _losses(run_plan: RunPlan, policy: BusyPolicy) -> list[ResultKind]:
    """Return the kinds of result that are at risk now, and those that the policy gives up whenever they appear."""
    kinds: set[ResultKind] = set()
    for jobs in run_plan["at_risk"].values():
        # The hand-over of its model is the last step of a training.
        kinds.update("training" if job["kind"] == "handover" else job["kind"] for job in jobs)
    if policy in ("keep_trainings", "restart"):
        kinds.add("selfplay")
    if policy == "restart":
        kinds.add("new")
    return [kind for kind in _LOSSES if kind in kinds]


def differences(saved: Preconditions, current: Preconditions) -> list[str]:
    """Describe each effect of the current plan that the saved one does not have."""
    added = [name for name in current["restarts"] if name not in saved["restarts"]]
    texts = [f"it would also start or restart {_text.compact_names(added)}"] if added else []
    other_code = []
    for name, commit in current["commits"].items():
        planned = saved["commits"].get(name)
        if commit != planned and name not in added:
            instead = f" instead of {planned[:DIGEST_LENGTH]}" if planned else ""
            other_code.append((name, f"{commit[:DIGEST_LENGTH]}{instead}"))
    for names, code in _console.group_by_text(other_code):
        texts.append(f"{_text.compact_names(names)} would get the code {code}")
    texts += [f"it would also edit the hosts file ({edit})" for edit in current["edits"] if edit not in saved["edits"]]
    texts += [
        f"it would also {step}" for step in current.get("trainings", ()) if step not in saved.get("trainings", ())
    ]
    texts += [f"it may also lose {_LOSSES[kind]}" for kind in current["losses"] if kind not in saved["losses"]]
    return texts
