# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Name the copies of missing models, and describe what a run has copied."""

import datetime
import os
import re
import shlex
import time
import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ....module_utils._node.changes import Change
from ....module_utils._node.model_files import COPY_PREFIX
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.layout import CANDIDATE, CANDIDATE_PREFIX
from ..._base import _changes, _text
from ..._base._task_results import FetchResult, ModelCopy
from ..._facts import _services
from ..._records._run_types import RunPlan
from .._state import RunState

# A part that is under way at the deadline may still arrive for this long.
GRACE_SECONDS = 30


def deadline(state: RunState) -> float | None:
    """Return when a scheduled check has to stop copying, so that the next one is on time. Other runs have no limit."""
    seconds = state.setup["copy_seconds"] if state.only_diagnoses else 0
    return (epoch_seconds(state.setup["run"]["started"]) or 0.0) + seconds if seconds else None


def last_observation(state: RunState, name: str) -> Observation:
    """Return the newest observation of a node that a check of this run has reached."""
    return state.node(name).final_check.get("observation") or state.node(name).first_check["observation"]


def unsaved_nodes(state: RunState, run_plan: RunPlan) -> list[str]:
    """Return the nodes whose loops the run saves. A plain diagnosis, a rollback and a run with tags save none."""
    is_excluded = not deadline(state) if state.only_diagnoses else state.setup["settings"].get("p2p_tags") is not None
    if is_excluded or state.request.traits.undoes_runs or state.only_restarts_macs:
        return []
    unsaved = [name for name, node in run_plan["before"]["nodes"].items() if "unsaved" in node.get("vitals", {})]
    return [name for name in unsaved if _services.due_for_copy(last_observation(state, name))]


def turn(state: RunState, refusal: t.Sequence[str]) -> dict[str, object]:
    """Return what the newest check has found missing on the leader or the controller, and where it is."""
    run_plan = state.last_plan
    is_blocked = not deadline(state) if state.only_diagnoses else refusal or state.stopped or state.only_restarts_macs
    fetch, networks = run_plan.get("model_fetch"), unsaved_nodes(state, run_plan)
    if is_blocked or not (fetch or networks):
        return {}
    end = deadline(state)
    # The loops leave half of the time to any models.
    seconds = max(1, round((end - time.time()) / (2 if fetch else 1))) if end else 0
    return {
        "networks": networks,
        "saving_seconds": seconds,
        "saving_timeout": seconds and seconds + GRACE_SECONDS,
        "sources": list(fetch["models"]) if fetch else [],
        "timeout": state.setup["copy_seconds"] if state.only_diagnoses else 0,
        "checks_again": not (state.only_diagnoses or state.is_check_mode),
        **({"fetch": fetch} if fetch else {}),
        **({"upload_to": fetch["leader"]} if fetch and fetch["folder"] else {}),
    }


def source_nodes(state: RunState) -> list[str]:
    """Return the nodes from which a scheduled check copies a loop or a model."""
    fetch = state.plan.get("model_fetch")
    return [*unsaved_nodes(state, state.plan), *(fetch["models"] if fetch else ())]


def copy_name(node: str, path: str, modified: float) -> str:
    """Return the file name of a copy. It differs for each training, and RingRift's promotion ignores it."""
    variant = os.path.basename(path).removeprefix(CANDIDATE_PREFIX).removesuffix(".pth")
    date = datetime.datetime.fromtimestamp(modified, datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
    return f"{COPY_PREFIX}{variant}_{date}_{re.sub(r'[^A-Za-z0-9.-]', '-', node)}.pth"


def changes(copies: t.Iterable[ModelCopy]) -> list[Change]:
    """Return a sentence for each copy that has been made."""
    return [
        Change(f"copied {os.path.basename(item['path'])} from {item['node']} to {item['copy']}", "model_copied")
        for item in copies
        if not item["error"]
    ]


def log_lines(copies: t.Iterable[ModelCopy]) -> list[str]:
    """Return the outcomes for the log of a scheduled check, whose report is already written."""
    results = ((item, f"failed: {item['error']}" if item["error"] else f"to {item['copy']}") for item in copies)
    return [_text.one_line(f"copy     {item['node']}: {item['path']} {result}") for item, result in results]


def _tasks(state: RunState) -> list[FetchResult]:
    downloads = [state.node(name).model_download for name in state.model_fetch.get("models", ())]
    return [*(state.node(name).network_copies for name in state.network_sources), *downloads, state.model_upload]


def problems(state: RunState) -> list[str]:
    """Return why models have not been copied."""
    messages = []
    for result in _tasks(state):
        if result.get("failed") or result.get("unreachable"):
            messages.append(f"models could not be copied: {_changes.failure_reason(result)}")
        for item in result.get("copies", ()):
            if item["error"]:
                messages.append(f"{item['node']}: {item['path']} could not be copied: {item['error']}")
    return messages


def notes(state: RunState) -> list[str]:
    """Return what the operator can do with the copies."""
    commands = []
    for item in (item for result in _tasks(state) for item in result.get("copies", ())):
        match = CANDIDATE.fullmatch(os.path.basename(item["path"]))
        if match and not item["error"] and not state.is_check_mode:
            model = shlex.quote(f"models/{os.path.basename(item['copy'])}")
            options = f"--model {model} --board-type {match['board']} --num-players {match['players']} --yes"
            commands.append(f"python scripts/quick_gauntlet.py {options}")
    if not commands:
        return []
    where = f"in `ai-service` on {state.model_fetch['leader']}"
    return [f"RingRift neither rates nor promotes a copied model. To play one, run its command {where}:", *commands]
