# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Judge the commit of an update by all nodes that have it, and decide which nodes must not get it yet. Pure.

A worker tries a commit before any voter, and one voter before the others. An update can take several runs, so the nodes
that got the commit earlier count too, even if they are outside the limit.
"""

import typing as t

from ....module_utils._observation.schema import Observation
from ..._base import _providers, _text
from ..._diagnosis.node import _crashes
from ..._facts import _facts
from ..._records._run_types import RunPlan, TrialPart, skipped_at_once
from ..._records._types import Remaining
from . import _update_runs
from ._survey import Survey

NO_WORKER: Remaining = {"reason": "held", "detail": "no worker has tried the commit yet, so no voter gets it"}


def plan(survey: Survey, run_plan: RunPlan) -> TrialPart:
    """Return what the nodes that have a commit mean for an update. `run_plan` would give it to all nodes."""
    part: TrialPart = {"held": {}, "after_worker": [], "outside": _update_runs.code_of(survey.inputs.others)}
    seen = {**survey.inputs.others, **survey.observations}
    commits = run_plan.get("commits", {})
    for commit in set(filter(None, commits.values())):
        carriers = {name: node for name, node in seen.items() if node["orchestrator"]["revision"] == commit}
        due = [name for name, desired in commits.items() if desired == commit and name not in carriers]
        part["others"] = [name for name in _managed(survey) if name not in survey.scope and name not in carriers]
        # Without a soak, the operator has asked for no trial.
        if due and survey.settings["p2p_soak"]:
            active = {name: node for name, node in carriers.items() if name not in survey.in_maintenance}
            _hold_back(part, due, active, survey, run_plan)
    return part


def _managed(survey: Survey) -> list[str]:
    return [name for name in survey.members if _providers.is_managed(survey.cluster["hosts"][name])]


def _hold_back(
    part: TrialPart, due: t.Sequence[str], carriers: t.Mapping[str, Observation], survey: Survey, run_plan: RunPlan
) -> None:
    essential = {*survey.voters, *survey.leaders}
    voters = {name: node for name, node in carriers.items() if name in essential}
    workers = {name: node for name, node in carriers.items() if name not in essential}
    due_voters = [name for name in due if name in essential]
    if failing := _most_fail(workers) or _most_fail(voters):
        detail = f"it does not get a commit with which {_text.join_names(failing, 3)} crashed"
        part["held"].update(dict.fromkeys(due, Remaining(reason="skipped", detail=detail)))
    elif trying := _on_trial(voters, survey.settings["p2p_soak"]):
        soak = _text.format_duration(survey.settings["p2p_soak"])
        detail = f"{_text.join_names(trying, 3)} must run the commit for {soak} before another voter gets it"
        part["held"].update(dict.fromkeys(due_voters, Remaining(reason="held", detail=detail)))
    elif _has_workers(survey, essential, run_plan) and (not workers or _on_trial(workers, survey.settings["p2p_soak"])):
        restarted = {name for wave in run_plan["waves"] for name in wave}
        if restarted.intersection(due).difference(essential, skipped_at_once(run_plan)):
            part["after_worker"] += due_voters
        else:
            part["held"].update(dict.fromkeys(due_voters, NO_WORKER))


def _has_workers(survey: Survey, essential: t.Container[str], run_plan: RunPlan) -> bool:
    """Return whether any worker may get the commit. One that is known to run other code than a checkout can't."""
    workers = (name for name in _managed(survey) if name not in essential)
    return any(name in run_plan["commits"] or name not in survey.changeable for name in workers)


def _most_fail(carriers: t.Mapping[str, Observation]) -> list[str]:
    """Return the nodes that fail since their change, if they are the majority."""
    failing = [name for name, node in carriers.items() if _crashes.fails_since_change(node)]
    return failing if 2 * len(failing) > len(carriers) else []


def _on_trial(carriers: t.Mapping[str, Observation], soak: float) -> list[str]:
    """Return the nodes with the commit, unless one of them has run it for long enough."""
    return [] if any(_has_soaked(node, soak) for node in carriers.values()) else list(carriers)


def _has_soaked(node: Observation, soak: float) -> bool:
    software, change, age = node["orchestrator"], node["written"]["last_change"], _facts.process_age(node)
    if age is None or (software["running_revision"] or software["revision"]) != software["revision"]:
        return False
    # A restart that somebody has asked for does not undo the trial.
    has_held = not _crashes.recent_crashes(node) and (change is None or node["time"] - change["time"] >= 2 * soak)
    return age >= soak or has_held
