# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a plan for the operator. Pure."""

import itertools
import typing as t

from ansible.module_utils.secrets import mask_secrets

from ...module_utils._ringrift.launch import SWIM_PORT
from ...module_utils._service.busy import BusyPolicy
from .._base import _text
from .._base._task_results import ObserveResult
from .._desired import _paths, _ports
from .._diagnosis.node import _config_drift
from .._facts import _features
from .._facts._facts import Observations, has_code
from .._records._run_types import NodeWork, RunPlan, RunSetup, canaries, skipped_at_once
from .._records._types import PlannedWave, SavedPlan
from .._topology import _raft
from . import _console, _estimate, _job_text, _plan_file, _request


def describe_tolerance(plan: SavedPlan) -> str:
    """Return `can lose 2 of 5 voters; 1 during wave 4; 0 during waves 5 to 7`."""
    voters, waves = plan["voters"], plan["waves"]
    if voters["alive"] < voters["majority"]:
        parts = [f"not confirmed: {voters['alive']} of {voters['count']} voters are known to be up"]
    else:
        parts = [f"can lose {voters['tolerance']} of {voters['count']} voters"]
    for tolerance, group in itertools.groupby(enumerate(waves, 1), key=lambda pair: pair[1]["tolerance"]):
        numbers = [number for number, _wave in group]
        if tolerance != voters["tolerance"]:
            span = f"wave {numbers[0]}" if len(numbers) == 1 else f"waves {numbers[0]} to {numbers[-1]}"
            parts.append(f"{tolerance} during {span}")
    return "; ".join(parts)


def wave_actions(plan: SavedPlan, wave: PlannedWave) -> dict[str, list[str]]:
    """Return the nodes of a wave by what happens to them, in words that their names can follow."""
    cleared = [name for name in wave["nodes"] if _plan_file.only_clears_flag(plan, name)]
    skipped = [] if plan["time"]["jobs"] else [name for name in wave["nodes"] if name in plan["later"]]
    actions = {
        wave["act"]: [name for name in wave["nodes"] if name not in cleared and name not in skipped],
        "skip": skipped,
        f"{_plan_file.CLEAR_FLAG} on": cleared,
    }
    return {action: names for action, names in actions.items() if names}


def _restarting_waves(plan: SavedPlan) -> list[list[str]]:
    """Return the nodes that are started or restarted, for each wave that has any."""
    return list(filter(None, (wave_actions(plan, wave).get(wave["act"]) for wave in plan["waves"])))


def describe_time(plan: SavedPlan) -> str:
    """Describe how long the run takes, and how that was estimated."""
    time = plan["time"]
    if not _restarting_waves(plan):
        return f"about {_text.format_duration(time['seconds'])}, no restarts"
    if time["basis"] == "measured":
        basis = f"based on {_text.pluralize(time['restarts'], 'measured restart')}"
    else:
        basis = f"assuming {_estimate.DEFAULT_RESTART_SECONDS:g} s per restart"
    jobs = f"; waiting for jobs may take {_text.format_duration(time['jobs'])} more" if time["jobs"] else ""
    return f"about {_text.format_duration(time['seconds'])}, {basis}{jobs}"


def describe_jobs(plan: SavedPlan) -> list[str]:
    """Describe the jobs that delay the run, and the results that it puts at risk."""
    return [*_job_text.delays(plan["later"], plan["time"]["jobs"]), *_job_text.risks(plan["at_risk"])]


def describe_models(plan: SavedPlan) -> str:
    """Return `copy 3 missing models from gpu-{1,2} to mac-studio`, or an empty string."""
    models = plan["models"]
    if not models:
        return ""
    count = _text.pluralize(sum(map(len, models["paths"].values())), "missing model")
    return f"copy {count} from {_text.compact_names(models['paths'])} to {models['leader']}"


def _job_lines(plan: SavedPlan) -> list[str]:
    return _job_text.lines(plan["later"], plan["time"]["jobs"], plan["at_risk"])


def gossip_warning(run_plan: RunPlan, observed: t.Mapping[str, ObserveResult], setup: RunSetup) -> list[str]:
    """Return a warning for runs with --limit, because RingRift's software spreads a hosts file between nodes."""
    if set(setup["expected"]) <= {*setup["scope"], *setup["heard"]}:
        return []
    names = []
    for name in run_plan["configure"]:
        observation = observed[name]["observation"]
        written = [
            entry
            for entry in run_plan["nodes"][name]["files"]
            if entry["path"].endswith(_config_drift.HOSTS_FILE_SUFFIX)
        ]
        if has_code(observation) and not all(_plan_file.is_up_to_date(entry, observation) for entry in written):
            names.append(name)
    return (
        [f"gossip   the hosts file of {_text.join_names(names, 4)} will spread to all nodes or be overwritten"]
        if names
        else []
    )


def dropped_settings(run_plan: RunPlan) -> list[str]:
    """List the original startup settings that are not kept. Equal ones of several nodes share one line."""
    dropped = [(name, text) for name, work in run_plan["nodes"].items() for text in work.get("dropped") or ()]
    setting_lines = [
        f"dropped  {_text.join_names(nodes, 4)}: {_text.one_line(text)}"
        for nodes, text in _console.group_by_text(dropped)
    ]
    return _console.shortened(setting_lines, "settings that are not kept")


def commit_changes(run_plan: RunPlan, observations: Observations) -> list[str]:
    """List each change of commit with its nodes."""
    changes = []
    for name, work in run_plan["nodes"].items():
        update = None if name in skipped_at_once(run_plan) else work.get("fetches")
        new = work["back"].get("revision") if work["back"] else update["revision"] if update else None
        if new and new != (old := observations[name]["orchestrator"]["revision"]):
            changes.append((name, f"from {_request.short(old or 'no commit')} to {_request.short(new)}"))
    return [
        f"code     {_text.compact_names(names)}: {_text.one_line(text)}"
        for names, text in _console.group_by_text(changes)
    ]


def builds(run_plan: RunPlan) -> list[str]:
    """List the nodes that get another environment before the update's first restart."""
    names = _text.compact_names(run_plan.get("builds", ()))
    return (
        [f"build    {names}: an environment with the new commit's packages, before the update begins"] if names else []
    )


def installations(run_plan: RunPlan) -> list[str]:
    """List the code that empty machines get, and what the controller does for a new cluster."""
    texts = []
    for name, item in run_plan.get("installations", {}).items():
        note = ", without the other nodes' credential" if item["omits_credential"] else ""
        # Ansible hides every text that comes from a vault.
        repository = mask_secrets(item["repository"], mask_placeholder="the repository in your vault")
        texts.append((name, f"RingRift {item['revision'][:12]} from {repository}{note}"))
    groups, founding = _console.group_by_text(texts), run_plan.get("founding")
    steps = [f"install  {_text.compact_names(names)}: {text}" for names, text in groups]
    if founding and founding["new_token_file"]:
        steps.append(f"token    create {founding['new_token_file']}, and give it to every node")
    if founding and (mac := founding["mac"]):
        steps.append(f"leader   start {mac['name']} first{'' if mac['has_agent'] else ', with a new launchd agent'}")
    return [_text.printable(step, lines=False) for step in steps]


def switched_off(run_plan: RunPlan, observations: Observations) -> list[str]:
    """List the remote healers, the watchdogs and the elections that the run switches off."""
    texts = [(name, "the remote healers that have a switch") for name in run_plan.get("without_healers", ())]
    for name, work in run_plan["nodes"].items():
        if "planned" in work and work["planned"]["without_raft"] and _raft.runs_raft(observations[name]):
            is_expected = _features.of(observations[name]).checklist_expects_raft
            note = "; RingRift's checklist expects it to be on, but work flows without it" if is_expected else ""
            texts.append((name, f"Raft, which elects a second leader{note}"))
        elif "planned" in work and work["planned"]["closes_raft"] and _raft.runs_raft(observations[name]):
            texts.append((name, "Raft, which listens on all addresses"))
        if (
            _hides_swim(work)
            and SWIM_PORT in _ports.in_use(observations[name])
            and not _ports.hides_swim(observations[name])
        ):
            texts.append((name, "SWIM, whose port has no password"))
        watchdogs = observations[name]["rivals"] if work["rivals"] == "disable" else ()
        active = (item for item in watchdogs if item["active"] and item["location"] not in work["leave"])
        texts += [(name, f"the watchdog {item['kind']} {item['name']}") for item in active]
    groups = _console.group_by_text(texts)
    return [f"disable  {_text.compact_names(names)}: {_text.one_line(text)}" for names, text in groups]


def _hides_swim(work: NodeWork) -> bool:
    return any(entry["path"] == _paths.WITHOUT_SWIM for entry in work.get("files", ()))


def held_nodes(run_plan: RunPlan) -> list[str]:
    """List the nodes that don't get the commit of an update yet."""
    held = run_plan.get("trial", {}).get("held", {})
    groups = _console.group_by_text((name, why["detail"]) for name, why in held.items())
    return [f"skipped  {_text.join_names(nodes, 4)}: {_text.one_line(text)}" for nodes, text in groups]


def unprotectable_nodes(run_plan: RunPlan) -> list[str]:
    """List why nodes that the run works on don't get the keeper. Equal reasons of several nodes share one line."""
    reasons = [(name, text) for name, texts in run_plan.get("unprotectable", {}).items() for text in texts]
    reason_lines = [
        f"remains  {_text.join_names(nodes, 4)}: {_text.one_line(text)}"
        for nodes, text in _console.group_by_text(reasons)
    ]
    return _console.shortened(reason_lines, "reasons")


def costs(run_plan: RunPlan, policy: BusyPolicy) -> list[str]:
    """Describe the self-play that the run gives up, and the nodes that try a change first."""
    restarted = [name for wave in run_plan["waves"] for name in wave]
    selfplay = [name for name in run_plan["selfplay"] if name in restarted and policy in ("keep_trainings", "restart")]
    first, soak = canaries(run_plan), run_plan["soak_seconds"]
    texts = [f"jobs     self-play restarts on {_text.compact_names(selfplay)}"] if selfplay else []
    if first and soak:
        texts.append(f"soak     {' and then '.join(first)} must run for {_text.format_duration(soak)} with the change")
    return texts


def _brief_lines(plan: SavedPlan, installations: int) -> list[str]:
    """Return what a run that is under way starts and restarts, and what that puts at risk."""
    restarted: dict[str, int] = {}
    for wave in plan["waves"]:
        restarted[wave["act"]] = restarted.get(wave["act"], 0) + len(wave_actions(plan, wave).get(wave["act"], ()))
    counts = {**restarted, "install": installations}
    steps = [f"{action} {_text.pluralize(count, 'node')}" for action, count in counts.items() if count]
    work = ", ".join(steps) or f"change {_text.pluralize(len(plan['nodes']), 'node')} without a restart"
    if not plan["nodes"]:
        work = "edit the hosts file"
    if not steps and plan["nodes"] and plan["nodes"].keys() <= plan["later"].keys():
        return ["plan     no node can be restarted yet", *_job_lines(plan)]
    summary = [f"plan     {work}, in about {_text.format_duration(plan['time']['seconds'])}"]
    assurance = _job_text.assurance(plan["training_risk"])
    voters, lowest = plan["voters"], min((wave["tolerance"] for wave in plan["waves"]), default=None)
    if lowest is not None and lowest < voters["tolerance"]:
        margin = f"can lose {voters['tolerance']} of {voters['count']} voters"
        summary.append(f"quorum   {margin}; {lowest} while a voter restarts")
    if steps and assurance:
        summary[0] += f"; {assurance}"
    return summary + _job_lines(plan)


def lines(plan: SavedPlan, is_brief: bool = False, shares_file: bool = False, installations: int = 0) -> list[str]:
    """Summarize the plan. A preview lists each wave and each edit of the hosts file, and the run itself is brief."""
    skipped = [f"skipped  {name}: {_text.one_line('; '.join(reasons))}" for name, reasons in plan["left"].items()]
    copies = describe_models(plan)
    if not plan["nodes"] and not plan["hosts_file"]:
        work = ["give the nodes the hosts file" if shares_file else "", copies]
        return [f"plan     {', and '.join(filter(None, work)) or 'nothing to do'}", *skipped]
    models = [f"models   {copies}"] if copies else []
    if is_brief:
        return _brief_lines(plan, installations) + models + _console.shortened(skipped, "skipped nodes")
    restarting = _restarting_waves(plan)
    restarts = sum(map(len, restarting))
    counts = f"{_text.pluralize(len(plan['nodes']), 'node')} to change"
    if restarts:
        counts += f", {_text.pluralize(restarts, 'restart')} in {_text.pluralize(len(restarting), 'wave')}"
    summary = [f"plan     {counts}: {describe_time(plan)}"]
    hosts = [f"hosts    {_text.one_line(edit)}" for edit in plan["hosts_file"]]
    summary += _console.shortened(hosts, "changes to the hosts file")
    if shares_file:
        summary.append("hosts    at the end, every node that can be reached gets the file, without a restart")
    waves = []
    for number, wave in enumerate(plan["waves"], 1):
        actions = [f"{action} {_text.compact_names(names)}" for action, names in wave_actions(plan, wave).items()]
        waves.append(f"{f'wave {number}':<8} {'; '.join(actions)}")
    summary += _console.shortened(waves, "waves")
    if plan["voters"]["count"]:
        summary.append(f"quorum   {describe_tolerance(plan)}")
    if assurance := _job_text.assurance(plan["training_risk"]):
        summary.append(f"jobs     {assurance}")
    summary += _job_lines(plan) + models
    summary += _console.shortened(skipped, "skipped nodes")
    return summary
