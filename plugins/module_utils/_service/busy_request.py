# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports the jobs that would delay a planned restart now. It runs the gate's job check, and nothing else."""

from __future__ import annotations

import typing as t

from .gate_context import Context
from .gate_jobs import JobCheck
from .gate_preparation import Preparation
from .local_node import NODE_ERRORS, local_node
from .options import with_defaults


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_busy`."""
    complete = with_defaults(**parameters, node_id="", voters=[])
    try:
        node = Context(complete, local_node(complete), check_mode=True)
        check = JobCheck(node, Preparation(node), keeper_may_restart=True)
        check.count()
    except NODE_ERRORS as error:
        return {"changed": False, "failed": True, "msg": f"The node's jobs could not be checked: {error}."}
    jobs = check.blocking()
    return {"changed": False, "busy": bool(jobs), "jobs": jobs}
