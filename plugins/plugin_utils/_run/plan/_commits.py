# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the commits that the nodes run now, and after an update or a rollback. Pure."""

import collections

from ..._facts import _facts
from ..._records._run_types import RunPlan
from ._survey import Survey


def restored(run_plan: RunPlan) -> dict[str, str]:
    """Return the commit of each node whose checkout a rollback moves."""
    targets = {name: work["back"] for name, work in run_plan["nodes"].items()}
    return {name: target["revision"] for name, target in targets.items() if target and "revision" in target}


def of_nodes(survey: Survey, run_plan: RunPlan) -> str | None:
    """Return the commit that the nodes get in an update, or else the one that most of them run afterwards."""
    afterwards = filter(_facts.is_commit, {**running(survey), **restored(run_plan)}.values())
    commits = collections.Counter(filter(None, run_plan.get("commits", {}).values() or afterwards))
    return max(sorted(commits), key=commits.__getitem__, default=None)


def running(survey: Survey) -> dict[str, str | None]:
    software = {name: node["orchestrator"] for name, node in survey.reached.items() if _facts.has_code(node)}
    return {name: item["running_revision"] or item["revision"] for name, item in software.items()}
