# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The second outcome: does the leader have the models that the workers have finished? Pure.

The files on both ends are compared, because the leader drops a claim after an hour, and a restart loses the report.
"""

import itertools
import os
import typing as t

from ....module_utils._cluster.work_queue import FETCH_SECONDS, FinishedTraining
from ....module_utils._node.model_files import COPY_PREFIX
from ....module_utils._observation.schema import ModelFile
from ....module_utils._ringrift.layout import CANDIDATE
from ..._base import _text
from ..._facts import _features
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._activity import Model, ModelState
from .._view import ClusterView
from . import _abandoned, _logs
from ._workers import Work, work_of

#: A model is missing if the leader lacks it this long after the end of its training.
TRANSFER_SECONDS = 600.0  # NO_WORK.model_missing
# The leader deletes a candidate that it has evaluated after this many seconds.
KEPT_SECONDS = 2 * 86400.0
# rsync keeps a file's date, but some versions round it to whole seconds.
SAME_DATE = 1.0
MAX_REMEMBERED, SHOWN_MODELS = 80, 3
# The leader lacks these models. The second kind has a known cause, which another finding reports.
_CAUSES: dict[ModelState, Cause] = {"missing": "NO_WORK.model_missing", "stranded": "NO_WORK.model_stranded"}


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node with finished models that have not reached the leader."""
    work = work_of(view)
    names, unchecked = {"leader": work.leader or "the leader"}, []
    for name, models in view.activity["models"].items():
        if name in view.not_expected:
            continue
        if any(model["state"] == "in_transit" and _is_due(model, work) for model in models):
            unchecked.append(name)
        for state, cause in _CAUSES.items():
            if lacking := [model for model in reversed(models) if model["state"] == state]:
                yield _finding(cause, lacking, view, work, name)
        lost = [model for model in reversed(models) if model["state"] == "lost"]
        evidence = [f"{model['path']}, finished {_age(model, work)} ago" for model in lost]
        if evidence := [*evidence, *_overwritten_unseen(models, view, work, name)]:
            yield _findings.make("MODEL_UNSAVED.lost", name, evidence[:SHOWN_MODELS])
    if unchecked and work.queue:
        evidence = [f"it is unknown whether {work.leader} has the last models of {_text.join_names(unchecked, 3)}"]
        yield _findings.make("NO_WORK.models_unknown", None, evidence, names)


def _overwritten_unseen(models: t.Sequence[Model], view: ClusterView, work: Work, name: str) -> t.Iterator[str]:
    """Describe each abandoned training whose model a later one has overwritten before any check saw it finished."""
    node = view.observed.get(name)
    if node is None or not _features.of(node).overwrites_models:
        return
    if node["models"] is None or work.models is None:
        return
    dates = [model["modified"] for model in models]
    copies = [date for file_name, date in work.models.items() if file_name.startswith(COPY_PREFIX)]
    # A worker claims nothing while a training runs, so each one has saved its model before the next claim.
    for training, later in itertools.pairwise(node["logged_trainings"]):
        start, end = training["claimed_at"], later["claimed_at"]
        is_undelivered = training["abandoned_at"] and not training["has_failed"] and work.now - end < KEPT_SECONDS
        is_known = any(start <= date < end for date in (*dates, *copies))
        if is_undelivered and not is_known and max(dates) >= end:
            yield f"the model of the training that it claimed {_text.format_duration(work.now - start)} ago"


def _finding(cause: Cause, models: t.Sequence[Model], view: ClusterView, work: Work, name: str) -> Finding:
    """Return the finding about some of a node's models, newest first. A run repairs it if the node still has any."""
    kept = [model for model in models if _is_on_node(model, view, name)]
    evidence = [f"{model['path']}, finished {_age(model, work)} ago" for model in kept[:SHOWN_MODELS]]
    if lost := len(models) - len(kept):
        evidence.append(f"the node no longer has {_text.pluralize(lost, 'model')} that the leader has not received")
    if cause == "NO_WORK.model_missing":
        evidence += _logs.quote_matching(_logs.of_leader(view, work), rf"\[ModelFetch\].* from {name}\b")
    files = {model["path"]: model["modified"] for model in kept}
    names = {"leader": work.leader or "the leader"}
    finding = _findings.make(cause, name, evidence, names, models=files)
    if _features.of_nodes([name], view.observed)[name].overwrites_models:
        finding = _findings.with_hint(finding, "model_is_overwritten")
    return finding if kept else _findings.with_obstacle(finding, "model_is_gone", names)


def _age(model: Model, work: Work) -> str:
    return _text.format_duration(max(0.0, work.now - model["ended_at"]))


def _is_due(model: Model, work: Work) -> bool:
    return work.now - model["ended_at"] >= TRANSFER_SECONDS


def _is_on_node(model: Model, view: ClusterView, name: str) -> bool:
    """Return whether the node may still have the file. The earlier RingRift overwrites it with the next one."""
    files = view.observed[name]["models"] if name in view.observed else None
    return files is None or any(_is_file_of(model, file) for file in files)


def _is_file_of(model: Model, file: ModelFile) -> bool:
    return (model["path"], model["modified"]) == (file["path"], file["modified"])


def updated(view: ClusterView, work: Work) -> dict[str, list[Model]]:
    """Return each node's models, oldest first. `view.activity` must have this check's abandonments.

    If one end can't be read, the models keep their state.
    """
    result = {}
    for name in view.members:
        models = view.earlier["models"].get(name, [])
        files = view.observed[name]["models"] if name in view.observed else None
        if files is not None:
            models = _with_files(models, files, work, name)
        models = [{**model, "state": _state(model, view, work, name)} for model in models]
        # A model that is gone counts as missing until the node has a later one whose outcome is known.
        settled = [model for model in models if model["state"] in ("arrived", "recovered", "stranded")]
        since = settled[-1]["ended_at"] if settled else 0.0
        needed = [model for model in models if model["state"] == "missing" and model["ended_at"] > since]
        needed += [model for model in settled if model["state"] == "arrived"][-1:]
        kept = [
            model
            for model in models
            if model in needed or model["state"] == "in_transit" or _is_on_node(model, view, name)
        ]
        for model in models:
            is_recent = model["state"] == "lost" and work.now - model["ended_at"] < KEPT_SECONDS
            if model not in kept and (is_recent or model["state"] in _CAUSES):
                kept.append({**model, "state": "lost"})
        kept.sort(key=lambda model: model["ended_at"])
        if kept:
            result[name] = kept[-MAX_REMEMBERED:]
    return result


def _with_files(earlier: t.Sequence[Model], files: t.Sequence[ModelFile], work: Work, name: str) -> list[Model]:
    """Add the node's new files to its models. A file's date is that of the best epoch, which may be hours ago."""
    models = [model for model in earlier if model["state"] != "training"]
    for file in files:
        path, modified = file["path"], file["modified"]
        if modified is None or any(_is_file_of(model, file) for model in models):
            continue
        if not file["is_finished"]:
            models.append(Model(path=path, modified=modified, ended_at=work.now, state="training"))
            continue
        ends = [model["ended_at"] for model in earlier if (model["path"], model["state"]) == (path, "training")]
        ends += [item["completed_at"] for item in work.trainings_of(name) if _has_written(item, path, modified)]
        ended_at = min(work.now, max([modified, *ends]))
        models.append(Model(path=path, modified=modified, ended_at=ended_at, state="in_transit"))
    return sorted(models, key=lambda model: model["ended_at"])


def _has_written(item: FinishedTraining, path: str, modified: float) -> bool:
    is_during = item["claimed_at"] <= modified <= item["completed_at"] + FETCH_SECONDS
    return item["model"] == os.path.basename(path) and is_during


def _state(model: Model, view: ClusterView, work: Work, name: str) -> ModelState:
    """Compare a model with the leader's files."""
    state, file_name = model["state"], os.path.basename(model["path"])
    match = CANDIDATE.fullmatch(file_name)
    if work.models is None or match is None or state in ("training", "arrived", "recovered", "unfinished", "lost"):
        return state
    # A copy has another name, but the same date.
    copies = [
        other
        for other, date in work.models.items()
        if match["config"] in other and abs(date - model["modified"]) <= SAME_DATE
    ]
    if copies:
        return "recovered" if all(other.startswith(COPY_PREFIX) for other in copies) else "arrived"
    if name in view.observed and _abandoned.is_from_failure(model, view.observed[name]):
        return "unfinished"
    is_undeliverable = _abandoned.is_undeliverable(model, view.observed[name]) if name in view.observed else None
    if state == "stranded" or is_undeliverable:
        return "stranded"
    if state in ("replaced", "unknown"):
        return state
    is_reported = any(_has_written(item, model["path"], model["modified"]) for item in work.trainings_of(name))
    is_presumed_abandoned = (
        state == "in_transit"
        and is_undeliverable is None
        and not is_reported
        and _abandoned.abandons_trainings(view, name)
    )
    leaders_date = work.models.get(file_name)
    if leaders_date is not None and leaders_date > model["modified"]:
        # A model that arrives through S3 has the date of its upload.
        if not _is_from_other_node(model, leaders_date, view, work, name):
            return "arrived"
        if state != "missing" and not is_presumed_abandoned:
            return "unknown"
    if not _is_due(model, work):
        return state
    if is_presumed_abandoned:
        return "stranded"
    may_be_deleted = state == "in_transit" and leaders_date is None and work.now - model["modified"] > KEPT_SECONDS
    return "unknown" if may_be_deleted else "missing"


def _is_from_other_node(model: Model, date: float, view: ClusterView, work: Work, name: str) -> bool:
    """Return whether the leader's file is a later model of another node, whose success says nothing about this one."""
    file_name = os.path.basename(model["path"])
    for other in set(view.members) - {name, work.leader}:
        files = (view.observed[other]["models"] if other in view.observed else None) or ()
        remembered = (known for known in view.earlier["models"].get(other, ()) if known["state"] != "training")
        finished: list[ModelFile | Model] = [*(file for file in files if file["is_finished"]), *remembered]
        dates = (file["modified"] or 0.0 for file in finished if os.path.basename(file["path"]) == file_name)
        if any(model["modified"] < moment <= date + SAME_DATE for moment in dates):
            return True
    items = work.queue["trainings"] if work.queue else ()
    return any(item["node"] != name and _has_written(item, file_name, date) for item in items)
