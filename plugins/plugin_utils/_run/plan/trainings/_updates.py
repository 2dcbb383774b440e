# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan for a training that stays on its machine. Pure."""

from .....module_utils._release.new_checkout import Installation
from .....module_utils._training import records
from .....module_utils._training.records import Entry
from ..roster._holders import Holder
from ..roster._training import Training
from . import _entry, _obstacles, _wording
from ._planning import Planning


def plan(planning: Planning, training: Training, holder: Holder) -> None:
    """Give the training its current entry, and a runner unless it has finished or failed."""
    node = holder.node
    obstacle = planning.why_untouchable(node)
    settings = None if obstacle else planning.settings_of(node)
    is_held = holder.declared["is_stopped_by_hand"] and not planning.is_named(node)
    desired = _entry.desired(planning.survey, training, settings, holder) if settings and not is_held else None
    if desired is None:
        is_requested = planning.must_change and not planning.may_place and node in planning.survey.scope
        if is_requested and training.phase != "finished":
            planning.add_remaining(
                node, "skipped", f"{holder.name} keeps its commit: {obstacle or 'it is stopped by hand'}"
            )
        return
    entry = desired.entry
    if holder.iteration >= entry["iterations"]:
        entry.update({"version": holder.entry["version"], "format": holder.entry["format"]})
        if entry != holder.entry:
            _add_start(planning, holder, entry, None)
        return
    if desired.problem:
        _refuse_commit(planning, training, holder, desired.problem)
        return
    planning.plan["commits"][holder.name] = entry["version"]["commit"]
    if _gets_another_attempt(planning, holder, entry):
        entry["version"]["attempt"] = planning.survey.inputs.run_id
    if planning.must_change and holder.phase not in ("running", "stopping"):
        planning.plan["tasks"][holder.name] = "start"
        _add_remaining(planning, holder)
    elif planning.may_change and _misses_request(planning, holder, entry):
        reason = f"{holder.name} does not use {entry['version']['commit'][:7]} with its entry"
        planning.add_remaining(node, "skipped", f"{reason}: {holder.declared['state']['rejection']}")
    previews_setup = planning.survey.traits.sets_up and planning.survey.inputs.check_mode
    if dangers := "; ".join(_obstacles.dangers(planning, node, is_restarted=previews_setup)):
        planning.report(node, f"{holder.name} is not safe there: {dangers}", "training_blocked", not holder.is_running)
        if not holder.is_running:
            return
    lacks_runner = holder.phase in ("stopped", "finished")
    if entry != holder.entry or lacks_runner or not holder.service["is_enabled"]:
        has_code = entry["version"] == holder.entry["version"]
        _add_start(planning, holder, entry, None if has_code else desired.installation)
        planning.plan["variables"][node] = desired.variables


def resume(planning: Planning, training: Training) -> None:
    """Let a training continue as it is, if it has stopped for a move or a change that can't be made."""
    holder = training.holder
    if holder is None or holder.phase not in ("stopping", "stopped") or holder.declared["is_stopped_by_hand"]:
        return
    is_unfit = training.has_lost_files or any(_obstacles.dangers(planning, holder.node))
    if planning.may_place and not (is_unfit or planning.why_untouchable(holder.node)):
        _add_start(planning, holder, {**holder.entry, "format": records.FORMAT, "is_stopping": False}, None)


def _refuse_commit(planning: Planning, training: Training, holder: Holder, problem: str) -> None:
    text = f"{holder.name} can't get its commit: {problem}"
    planning.report(holder.node, text, "training_blocked", not holder.is_running)
    if planning.may_change:
        planning.add_remaining(holder.node, "skipped", text)
        planning.plan["refusals"].append(text)
    resume(planning, training)


def _gets_another_attempt(planning: Planning, holder: Holder, entry: Entry) -> bool:
    """Return whether the runner tests the version again. That also shows whether a stopped loop accepts its files."""
    is_requested = planning.is_named(holder.node) or entry["version"] != holder.entry["version"]
    if holder.phase == "failed":
        return is_requested or entry != holder.entry
    if holder.declared["state"]["rejected"] == entry["version"]:
        return is_requested
    return not holder.is_running


def _misses_request(planning: Planning, holder: Holder, entry: Entry) -> bool:
    """Return whether the runner has rejected the commit of an update, or has found fault with the files at a start."""
    state = holder.declared["state"]
    if state["rejected"] != entry["version"]:
        return False
    has_refused_files = planning.survey.inputs.final and records.is_same(state["rejected"], state["version"])
    return planning.survey.traits.updates or has_refused_files


def _add_remaining(planning: Planning, holder: Holder) -> None:
    match holder.phase:
        case "proving":
            planning.add_remaining(holder.node, "training", f"{holder.name} is in its trial")
        case "waiting":
            planning.add_remaining(holder.node, "failed", f"{holder.name} is waiting for its GPU")
        case _:
            planning.add_remaining(holder.node, "failed", f"{holder.name} does not run")


def _add_start(planning: Planning, holder: Holder, entry: Entry, installation: Installation | None) -> None:
    name, node, text = holder.name, holder.node, _wording.change(holder, entry)
    if holder.is_running and entry != holder.entry:
        planning.report(node, f"{name} is to {text}", "training_differs")
    elif holder.is_running:
        planning.report(node, f"{name} would not return after a reboot", "training_differs")
    if not planning.may_change:
        return
    planning.add_line(name, f"on {node}, {text}")
    planning.plan["tasks"].setdefault(name, "change" if holder.is_running else "start")
    planning.plan["effects"].append(f"run {name} on {node}")
    planning.plan["starts"][node] = {
        "entry": entry,
        "former_entry": holder.entry,
        "installation": installation,
        "placement": None,
        "is_running": holder.phase in ("running", "stopping"),
    }
