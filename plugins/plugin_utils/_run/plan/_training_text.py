# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the start and the change of a declared training, for the plan and the findings. Pure."""

from ....module_utils._training.records import Entry
from ..._base import _text
from ._survey import EvaluationInputs


def start(name: str, node: str, former_node: str | None, inputs: EvaluationInputs) -> str:
    """Return from where a training starts on a node, and what is lost. `former_node` has it now."""
    point, owner = inputs.trainings.points[name], inputs.trainings.owners.get(name)
    if former_node not in (None, node):
        return f"continue on {node} with all iterations that {former_node} has finished"
    if not point["iteration"]:
        return f"start on {node} from {point['path']}, after a trial"
    age = _text.format_duration(max(0.0, inputs.now - point["finished_at"]))
    text = f"continue on {node} after iteration {point['iteration']} ({age} old)"
    if not (owner and owner["placement"]):
        return text
    loops = inputs.activity["loops"].get(owner["node"], ()) if inputs.activity else ()
    last = max((loop["finished"] for loop in loops if loop["path"] == point["folder"]), default=0)
    known = f", which had finished iteration {last}" if last > point["iteration"] else ""
    return f"{text}; lost is any later work of the former {owner['node']}{known}"


def change(old: Entry, new: Entry, is_running: bool) -> str:
    """Return what a training on a node does to get from one entry to another."""
    version, former = new["version"], old["version"]
    parts = [f"the commit {version['commit'][:7]}"] * (version["commit"] != former["commit"])
    parts += ["its new options"] * (version["options"] != former["options"])
    if not is_running:
        return f"start again{' with ' * bool(parts)}{' and '.join(parts)}"
    if version != former:
        return f"try {' and '.join(parts) or 'its commit again'} after the current iteration"
    return f"run until iteration {new['iterations']}"
