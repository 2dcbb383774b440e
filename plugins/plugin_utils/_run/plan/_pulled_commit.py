# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give a commit its trial if a node's checkout has moved without a run, as after `git pull`. Pure.

The next restart of such a node changes its code. So a worker goes first, as in an update, and no other working node
follows a worker that crashes. `_commit_trial` has the rules for the checkouts that a run moves itself.
"""

import typing as t

from ....module_utils._observation.schema import Observation
from ..._base import _providers, _text
from ..._base._command import RequiredStep, required_step, step_before_repeat
from ..._diagnosis.node import _crashes
from ..._facts import _facts
from ..._findings._catalogue import STABILIZE, UPDATE_ALL
from ..._records._types import Remaining
from ..._report import _request
from ._node_work import Nodes
from ._survey import Survey


class Trial(t.NamedTuple):
    """What untried commits mean for the restarts of a run."""

    # The nodes whose restart is watched like that of an update, and the voters among them that wait for a worker.
    watched: t.Sequence[str] = ()
    after_worker: t.Sequence[str] = ()
    # Why nodes don't restart, and the step that resolves that.
    held: t.Mapping[str, Remaining] = {}
    step: RequiredStep | None = None


def has_moved(observation: Observation) -> bool:
    """Return whether the node's process runs another commit than its next start would."""
    software = observation["orchestrator"]
    return bool(software["revision"]) and software["running_revision"] not in (None, software["revision"])


def return_step(problem: str, observation: Observation) -> RequiredStep:
    """Return the step that brings all checkouts back to the commit that a node's process runs."""
    commit = _request.short(str(observation["orchestrator"]["running_revision"]))
    command = UPDATE_ALL.with_variables(orchestrator_revision=commit)
    return required_step(f"{problem}. Return the checkouts to {commit}", command)


def plan(survey: Survey, nodes: Nodes, restarted: t.Iterable[str], proven: t.Iterable[str]) -> Trial:
    """Return the trial for the working nodes that the run would restart, and whose restart can wait.

    The `proven` commits have worked before, and need none.
    """
    # An update can only revert a node whose checkout it moves itself.
    due = {name: nodes[name] for name in restarted if nodes[name].update_due}
    updated = {name for name, node in due.items() if node.requested_commit() not in (None, node.software["revision"])}
    moved = [name for name in restarted if has_moved(nodes[name].observation) and name not in updated]
    # Without a soak, the operator has asked for no trial.
    commits = {str(nodes[name].software["revision"]) for name in moved if survey.settings["p2p_soak"]}
    trial = Trial()
    for commit in sorted(commits.difference(proven)):
        part = _plan_commit(commit, [name for name in moved if nodes[name].software["revision"] == commit], survey)
        trial = Trial(
            [*trial.watched, *part.watched],
            [*trial.after_worker, *part.after_worker],
            {**trial.held, **part.held},
            trial.step or part.step,
        )
    return trial


def before_rollback(
    survey: Survey, nodes: Nodes, restarted: t.Iterable[str], proven: t.Iterable[str]
) -> tuple[dict[str, list[str]], RequiredStep | None]:
    """Return why a rollback skips nodes, and the step for that. It can't try a commit, because it reverts no node."""
    trial = plan(survey, nodes, restarted, proven)
    skipped = {name: [why["detail"]] for name, why in trial.held.items()}
    for name in trial.watched:
        commit = _request.short(str(nodes[name].software["revision"]))
        skipped[name] = [f"its restart would start {commit}, which has not been tried"]
    if trial.step or not skipped:
        return skipped, trial.step
    return skipped, required_step("Try the checked-out commit first, and then run this again", STABILIZE)


def _plan_commit(commit: str, due: t.Sequence[str], survey: Survey) -> Trial:
    seen, short = {**survey.inputs.others, **survey.observations}, _request.short(commit)
    essential = {*survey.voters, *survey.leaders}
    # These nodes have been started with the commit, or are down.
    started = {name: node for name, node in seen.items() if node["orchestrator"]["revision"] == commit}
    started = {name: node for name, node in started.items() if not has_moved(node)}
    proven = {name for name, node in started.items() if _has_soaked(node, survey.settings["p2p_soak"])}
    due_voters = [name for name in due if name in essential]
    if proven & essential:
        return Trial()
    crashing = [name for name, node in started.items() if name not in proven and _crashes.recent_crashes(node)]
    if len(crashing) > len(proven) or not essential.isdisjoint(crashing):
        names = _text.join_names(crashing, 3)
        why = Remaining(reason="skipped", detail=f"its restart would start {short}, with which {names} crashed")
        return Trial(held=dict.fromkeys(due, why), step=return_step(f"{names} crashed with {short}", seen[due[0]]))
    workers = _possible_workers(survey, essential)
    if proven or not (due_voters and workers):
        # Voters run other code than workers, so the first one has a trial of its own.
        return Trial(watched=due_voters if proven else due)
    if len(due_voters) < len(due):
        return Trial(watched=due, after_worker=due_voters)
    why = Remaining(reason="skipped", detail=f"its restart would start {short}, which no worker has tried yet")
    if started.keys() - essential:
        soak = _text.format_duration(survey.settings["p2p_soak"])
        step = step_before_repeat(f"Run this again when a worker has run {short} for {soak}")
    else:
        update = UPDATE_ALL.limited_to(workers[0]).with_variables(orchestrator_revision=short)
        step = required_step(f"Try {short} on a worker first", update)
    return Trial(held=dict.fromkeys(due, why), step=step)


def _has_soaked(node: Observation, soak: float) -> bool:
    return (_facts.process_age(node) or 0.0) >= soak


def _possible_workers(survey: Survey, essential: t.Container[str]) -> list[str]:
    """Return the workers that could try a commit, the idle ones first. One without a checkout can't."""
    seen = {**survey.inputs.others, **survey.observations}
    workers = [
        name
        for name in survey.members
        if name not in essential and _providers.is_managed(survey.cluster["hosts"][name])
        if name not in seen or seen[name]["orchestrator"]["revision"]
    ]
    return sorted(workers, key=lambda name: (name not in seen, name in seen and any(seen[name]["jobs"].values())))
