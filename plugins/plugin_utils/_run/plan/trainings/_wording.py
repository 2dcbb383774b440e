# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the start and the change of a declared training, for the plan and the findings. Pure."""

import typing as t

from .....module_utils._training.records import Entry
from ...._base import _loop_options, _text
from .._survey import EvaluationInputs
from ..roster._holders import Holder
from ..roster._training import Training


def start(training: Training, inputs: EvaluationInputs) -> t.Iterator[str]:
    """Yield the lines about a training's start on a node: from where it continues, and what is lost or differs."""
    yield _origin(training, inputs)
    longest = training.sources.longest
    if longest and longest["iteration"] > training.iteration:
        yield (
            f"it continues after iteration {training.iteration}, although {longest['path']} has "
            f"{longest['iteration']}. Both series are kept, and an entry with a new name can continue that one"
        )
    if supplement := training.point["supplement"]:
        yield f"the supplemental data of its former loop in {supplement} is left behind, and it trains without that"
    if training.point["iteration"]:
        yield from _changed_options(training)


def _origin(training: Training, inputs: EvaluationInputs) -> str:
    node, point, holder, owner = training.node, training.point, training.holder, training.owner
    if holder and holder.node != node and not (training.has_lost_files or training.is_corrected):
        return f"continue on {node} with all iterations that {holder.node} has finished"
    if not training.iteration:
        return f"start on {node} from {point['path']}, after a trial"
    text = f"continue on {node} after iteration {training.iteration}"
    if training.iteration == point["iteration"]:
        text += f" ({_text.format_duration(max(0.0, inputs.now - point['finished_at']))} old)"
    if holder or not (owner and owner["placement"]):
        return text
    loops = inputs.activity["loops"].get(owner["node"], ()) if inputs.activity else ()
    last = max((loop["finished"] for loop in loops if loop["path"] == point["folder"]), default=0)
    known = f", which had finished iteration {last}" if last > point["iteration"] else ""
    return f"{text}; lost is any later work of the former {owner['node']}{known}"


def _changed_options(training: Training) -> t.Iterator[str]:
    former, options = training.point["options"], training.declaration["options"]
    if former is None and (recorded := training.point["recorded_options"]):
        if differences := _loop_options.recorded_differences(recorded, options):
            yield f"its options change to {', '.join(differences)}"
        yield "most options that its series last ran with are unknown, because no check has seen them"
    elif former is None:
        values = [f"{name}: {value}" for name, value in _loop_options.values(options).items()]
        yield f"no check has seen the options that its series last ran with. It gets {', '.join(values) or 'none'}"
    elif differences := _loop_options.differences(former, options):
        yield f"its options change to {', '.join(differences)}"


def change(holder: Holder, entry: Entry) -> str:
    """Return what a training on a node does to get from its entry to another."""
    version, former = entry["version"], holder.entry["version"]
    changes = []
    if version["commit"] != former["commit"]:
        changes.append(f"the commit {version['commit'][:7]}")
    if version["options"] != former["options"]:
        last_ran_with = (holder.declared["state"]["trusted"] or former)["options"]
        differences = _loop_options.differences(last_ran_with, version["options"])
        changes.append(f"the options {', '.join(differences)}" if differences else "its former options")
    if version["variables"] != former["variables"]:
        changes.append("its new variables")
    if version["gpus"] != former["gpus"]:
        changes.append("an environment for its GPU" if version["gpus"] else "an environment for the CPU")
    if holder.iteration >= entry["iterations"]:
        return "take its new entry, and stay finished"
    if not holder.is_running:
        return f"start again with {' and '.join(changes)}" if changes else "start again"
    if version != former:
        return f"try {' and '.join(changes) or 'its commit again'} after the current iteration"
    return f"run until iteration {entry['iterations']}"
