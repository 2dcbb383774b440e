# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write the names under which releases have shown a run's state to playbooks. No decision reads them."""

from __future__ import annotations

import typing as t

from ..._base._outcome import NodeOutcome, StepName
from ..._base._task_results import TaskResult

STEP_VARIABLES: dict[StepName, str] = {
    "bundle": "orchestrator_bundle",
    "configured": "orchestrator_configured",
    "fetched": "orchestrator_fetched",
    "unlocked": "orchestrator_unlocked",
    "gone_forward": "p2p_gone_forward",
    "overlay_started": "p2p_overlay_started",
    "rivals_disabled": "p2p_rivals_disabled",
    "rivals_paused": "p2p_rivals_paused",
    "rolled_back": "p2p_rolled_back",
}


def node_variables(
    earlier: NodeOutcome, outcome: NodeOutcome, log: t.Sequence[tuple[StepName, TaskResult]]
) -> dict[str, object]:
    """Return the variables to set after a task, from its steps and the node's outcome before and after it."""
    variables: dict[str, object] = {STEP_VARIABLES[name]: result for name, result in log if name in STEP_VARIABLES}
    installs = [result for name, result in log if name == "installed"]
    if installs:
        # A task with a loop registers its results in this format.
        changed = any(result.get("changed") for result in installs)
        variables["orchestrator_installed"] = {"changed": changed, "results": installs}
    if outcome.restart != earlier.restart:
        variables["p2p_restarted"] = outcome.restart
    if outcome.failure != earlier.failure:
        variables["p2p_failed"] = {"result": outcome.failure} if outcome.failure else {}
    if outcome.revert_failure != earlier.revert_failure:
        variables["p2p_not_taken_back"] = outcome.revert_failure
    return variables
