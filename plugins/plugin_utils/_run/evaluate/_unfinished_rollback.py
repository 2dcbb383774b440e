# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember what a rollback undoes, so that repeating an interrupted one finishes it and does not undo one more run."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from ....module_utils._node import files, formats
from ..._base import _regular_file
from ..._base._task_results import ConfigResult
from ..._observation._facts import Observations
from ..._report._report_files import ChangingRun
from ._rollback import NodeRollback, RollbackPlan, StartedRollback

FILE, FORMAT = "rollback.json", 1


def record(directory: str, run_id: str, rollback: RollbackPlan, observations: Observations) -> None:
    """Store the plan of the rollback `run_id` in the folder of the reports. Raises OSError."""
    nodes: dict[str, NodeRollback] = {}
    for name, preview in rollback.previews.items():
        without_diff = t.cast(ConfigResult, {key: value for key, value in preview.items() if key != "diff"})
        pid = observations[name]["running"]["pid"] if name in observations else None
        nodes[name] = {"since": rollback.since[name], "pid": pid, "preview": without_diff}
    started: StartedRollback = {"id": run_id, "undoes": rollback.run, "nodes": nodes}
    os.makedirs(directory, exist_ok=True)
    files.write(os.path.join(directory, FILE), json.dumps({**started, formats.KEY: FORMAT}).encode(), 0o600)


def read(directory: str, past_runs: t.Sequence[ChangingRun]) -> StartedRollback | None:
    """Return the last rollback, unless it has completed or another kind of run has changed something since."""
    try:
        stored = json.loads(_regular_file.read(os.path.join(directory, FILE)))
        formats.check_version(stored, FORMAT)
        started: StartedRollback = {"id": str(stored["id"]), "undoes": stored["undoes"], "nodes": stored["nodes"]}
    except (OSError, ValueError, KeyError, AttributeError):
        return None
    if any(run["id"] > started["id"] and not run["rollback"] for run in past_runs):
        return None
    with contextlib.suppress(OSError, ValueError, KeyError):
        if not json.loads(_regular_file.read(os.path.join(directory, started["id"], "report.json")))["stopped"]:
            return None
    return started
