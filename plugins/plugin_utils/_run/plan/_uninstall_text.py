# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe what taking the collection off the nodes means for them. `_rollback_text` lists the files. Pure."""

import typing as t

from ....module_utils._ringrift.launch import SWIM_PORT
from ..._base import _text
from ..._base._task_results import ConfigResult
from ..._desired import _ports
from ..._facts._facts import Observations, has_deployed_code
from ..._findings._catalogue import Code, Trait
from ..._records._run_types import RunPlan
from ..._records._types import ReportedFinding
from ..._report import _console
from ..._report._report_files import ChangingRun
from . import _rollback

_NO_STARTUP = "it has no original startup. Its orchestrator runs on, but no service starts it after a crash or a reboot"


def lines(
    run_plan: RunPlan,
    previews: t.Mapping[str, ConfigResult],
    past_runs: t.Sequence[ChangingRun],
    observations: Observations,
) -> list[str]:
    """Return the nodes without an original startup, and the repaired faults that will return."""
    nodes = {name: work for name, work in run_plan["nodes"].items() if work["back"]}
    if not nodes:
        return ["plan     no node is changed"]
    deployed = [name for name in nodes if has_deployed_code(observations[name])]
    nodes = {name: work for name, work in nodes.items() if name not in deployed}
    text = []
    if deployed:
        text.append(
            f"plan     stop the deployed code on {_text.compact_names(deployed)}. A node without code of its own stays "
            "down until `stabilize` installs RingRift there"
        )
    if nodes:
        text.append(
            f"plan     uninstall from {_text.pluralize(len(nodes), 'node')}. Each keeps its code and its hosts file, "
            "and no longer recovers from a hang by itself"
        )
    warnings = [(name, _NO_STARTUP) for name, work in nodes.items() if "loses_startup" in (work["back"] or {})]
    faults = []
    for name, work in nodes.items():
        if work["back"] and "loses_startup" not in work["back"]:
            runs = _rollback.runs_since_original_files(name, previews[name], past_runs)
            summaries = _original_faults(name, runs, name == run_plan["before"]["state"]["leader"])
            # Another controller may have made the repair, but the node remembers its state before that.
            if work["ran"] and not (work["back"]["connected"] or summaries):
                summaries = ["It was cut off from the cluster with its original files"]
            faults += [(name, summary) for summary in summaries]
        if _ports.hides_swim(observations[name]) and SWIM_PORT in _ports.in_use(observations[name]):
            faults.append((name, f"SWIM listens on port {SWIM_PORT} of all addresses, without a password"))
    for label, items in (("warning", warnings), ("returns", faults)):
        groups = _console.group_by_text(items)
        text += [f"{label:<8} {_text.compact_names(names)}: {_text.one_line(line)}" for names, line in groups]
    return text


def _original_faults(name: str, runs: t.Sequence[ChangingRun], is_leader: bool) -> list[str]:
    """Return the summaries of the repaired faults that a node's original files have. `runs` has the oldest first."""
    earliest: dict[Code, ReportedFinding] = {}
    for run in runs:
        for finding in run["repairs"]:
            # The first run replaces the seeds and relays, so later findings about those concern the managed files.
            is_about_original = run is runs[0] or finding["code"] not in Trait.JOINING.codes
            if finding["node"] == name and is_about_original:
                earliest.setdefault(finding["code"], finding)
    # Only the leader can miss the variable. An uninstall is refused if another node would get that back.
    role = earliest.get("COORDINATOR_ENV")
    if role and not (is_leader and role.get("cause_name") == "COORDINATOR_ENV.missing"):
        del earliest["COORDINATOR_ENV"]
    return [finding["summary"] for finding in earliest.values()]
