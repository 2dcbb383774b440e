# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember what a rollback undoes, so that repeating an interrupted one finishes it and does not undo one more run."""

import contextlib
import json
import os
import typing as t

from ....module_utils._generation.store import OptionalResultKeys
from ....module_utils._node import files, formats
from ..._base import _regular_file
from ..._base._task_results import ConfigResult
from ..._facts._facts import Observations
from ..._report._report_files import ChangingRun
from ._rollback import NodeRollback, RollbackPlan, StartedRollback

FILE, FORMAT = "rollback.json", 1
# The rest of a task's result is Ansible's own, and may not even be JSON.
_PREVIEW_KEYS = ("generation", "previous", "files", *OptionalResultKeys.__annotations__)


def record(directory: str, run_id: str, rollback: RollbackPlan, observations: Observations) -> None:
    """Store the plan of the rollback `run_id` in the folder of the reports. Raises OSError."""
    earlier = rollback.outside_limit
    nodes = dict(earlier["nodes"]) if earlier else {}
    for name, preview in rollback.previews.items():
        pid = observations[name]["running"]["pid"] if name in observations else None
        # Without a preview, the node's own last run is unknown.
        since = rollback.since[name] if "previous" in preview else rollback.run
        nodes[name] = {"id": run_id, "since": since, "pid": pid, "preview": _named_fields(preview)}
    started: StartedRollback = {"id": run_id, "undoes": earlier["undoes"] if earlier else rollback.run, "nodes": nodes}
    os.makedirs(directory, exist_ok=True)
    files.write(os.path.join(directory, FILE), json.dumps({**started, formats.KEY: FORMAT}).encode(), 0o600)


def _named_fields(preview: ConfigResult) -> ConfigResult:
    """Return what a later run needs of a preview. A failed one has nothing of that, and is made again."""
    fields = {key: value for key, value in preview.items() if key in _PREVIEW_KEYS}
    return t.cast(ConfigResult, fields if "previous" in preview else {})


def read(directory: str, past_runs: t.Sequence[ChangingRun]) -> StartedRollback | None:
    """Return the rollbacks that have not completed, unless another kind of run has changed something since."""
    try:
        stored = json.loads(_regular_file.read(os.path.join(directory, FILE)))
        formats.check_version(stored, FORMAT)
        started: StartedRollback = {"id": str(stored["id"]), "undoes": stored["undoes"], "nodes": {}}
        for name, node in stored["nodes"].items():
            started["nodes"][name] = t.cast(NodeRollback, {"id": started["id"], **node})
    except OSError, ValueError, KeyError, AttributeError, TypeError:
        return None
    if any(run["id"] > started["id"] and not run["rollback"] for run in past_runs):
        return None
    runs = {started["id"], *(node["id"] for node in started["nodes"].values())}
    unfinished = {run for run in runs if not _has_completed(directory, run)}
    nodes = {name: node for name, node in started["nodes"].items() if node["id"] in unfinished}
    return {**started, "nodes": nodes} if unfinished else None


def has_changed_nothing(
    started: StartedRollback, previews: t.Mapping[str, ConfigResult], observations: Observations
) -> bool:
    """Return whether all nodes of a rollback are seen to have the files that they had before it."""
    return all(
        name in observations and node["preview"].get("previous") == previews[name].get("previous")
        for name, node in started["nodes"].items()
    )


def _has_completed(directory: str, run_id: str) -> bool:
    with contextlib.suppress(OSError, ValueError, KeyError):
        return not json.loads(_regular_file.read(os.path.join(directory, run_id, "report.json")))["stopped"]
    return False
