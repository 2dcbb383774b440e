# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to start, stop or restart the orchestrator, and describes the outcome."""

from __future__ import annotations

import contextlib
import os

from .._node.changes import with_kinds
from . import keeper_state, requested_restart
from .local_node import NODE_ERRORS, local_node
from .operation import OrchestratorStatus, ServiceParameters, empty_result, validation_errors
from .restart_with_fallback import RestartWithFallback
from .run_check import RunCheck


def run(parameters: ServiceParameters, check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_service`."""
    faults = validation_errors(parameters)
    if faults:
        message = f"Parameters can't be used: {'; '.join(faults)}."
        return {**empty_result(), "failed": True, "msg": message, "failed_at": "parameters"}

    run_check = RunCheck(parameters)
    run_check.survive_hangup()
    local = local_node(parameters)
    restart = RestartWithFallback(parameters, local, check_mode)
    problem, result = restart.run(run_check), restart.result
    if local.store and not check_mode:
        if result["touched"]:
            requested_restart.note(os.path.dirname(parameters["state_dir"].rstrip("/")), by_run=True)
        with contextlib.suppress(*NODE_ERRORS):
            state = local.manager.state()
            keeper_state.remember(state.pid, state.keeper)
    process_diff = {"before": _describe(result["before"]), "after": _describe(result["after"])}
    diff = [*restart.file_diffs, process_diff] if restart.file_diffs else process_diff
    outcome: dict[str, object] = {**result, "diff": diff} if result["changed"] else {**result}
    return with_kinds({**outcome, **problem, "failed": True} if problem else outcome)


def _describe(orchestrator: OrchestratorStatus | None) -> str:
    """Describe an orchestrator for the diff."""
    return f"state: {orchestrator['state']}\ngeneration: {orchestrator['generation']}\n" if orchestrator else ""
