# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the trainings that RingRift itself does not deliver: abandoned ones, and pushed ones. Pure.

Both affect every worker in the same way, so each is one standing finding for the cluster.
"""

import os
import typing as t

from ....module_utils._observation.models import pushed_folder
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.log import ROUND_TIMEOUT
from ....module_utils._service import work_log
from ..._base import _text
from ..._facts import _facts, _features
from ..._findings import _findings
from ..._findings._findings import Finding
from .._activity import Abandonments, Model
from .._view import ClusterView
from ._workers import Work, work_of

#: Pushed trainings are reported for this long after the last one has saved a model.
PUSHED_SECONDS = 604800.0  # NO_WORK.training_pushed
# The log and the leader's queue record the same moment within this many seconds.
SAME_MOMENT = 60.0
SHOWN_NODES = 3


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report that workers abandon their trainings, and that the leader pushes some."""
    work, known = work_of(view), view.activity["abandonments"]
    names = sorted(name for name in view.members if known and _still_abandons(known, name))
    if known and names:
        age = _text.format_duration(max(0.0, work.now - max(known["nodes"].values())))
        evidence = [
            f"[worker_pull] _run_once() timed out after {known['time_limit']:g} s during a training",
            f"on {_text.join_names(names, SHOWN_NODES)}, last {age} ago",
        ]
        finding = _findings.make("NO_WORK.training_abandoned", None, evidence)
        commits = {_running_commit(view.observed[name]) if name in view.observed else None for name in names}
        is_updated = known["commit"] and commits.isdisjoint((known["commit"], None))
        yield _findings.with_obstacle(finding, "code_is_new") if is_updated else finding
    pushed = [
        f"{name}: {file['path']}"
        for name, node in view.observed.items()
        for file in node["models"] or ()
        if _is_pushed(file["path"], node) and work.now - (file["modified"] or work.now) < PUSHED_SECONDS
    ]
    if pushed:
        yield _findings.make("NO_WORK.training_pushed", None, pushed[:SHOWN_NODES])


def _running_commit(node: Observation) -> str | None:
    return node["orchestrator"]["running_revision"] or node["orchestrator"]["revision"]


def _still_abandons(known: Abandonments, name: str) -> bool:
    return known["nodes"].get(name, 0.0) > (known["delivered_at"] or 0.0)


def _is_pushed(path: str, node: Observation) -> bool:
    return os.path.dirname(path) == pushed_folder(node["orchestrator"]["folder"] or "")


def _training_of(model: Model, node: Observation) -> work_log.LoggedTraining | None:
    """Return the claimed training that has written a model, if the node's log reaches back to it."""
    earlier = [training for training in node["logged_trainings"] if training["claimed_at"] <= model["modified"]]
    return earlier[-1] if earlier and not _is_pushed(model["path"], node) else None


def is_undeliverable(model: Model, node: Observation) -> bool | None:
    """Return whether a model comes from an abandoned or pushed training, or None if the node does not show that."""
    if _is_pushed(model["path"], node):
        return True
    training = _training_of(model, node)
    return None if training is None else training["abandoned_at"] is not None


def is_from_failure(model: Model, node: Observation) -> bool:
    """Return whether a training has saved this model after an early epoch, and has then failed."""
    training = _training_of(model, node)
    return training is not None and training["has_failed"]


def abandons_trainings(view: ClusterView, name: str) -> bool:
    """Return whether a node has abandoned a training since a long one was last delivered."""
    known = view.activity["abandonments"]
    return known is not None and _still_abandons(known, name)


def updated(view: ClusterView, work: Work) -> Abandonments | None:
    """Return the earlier abandonments with those that this check has found."""
    earlier = view.earlier["abandonments"]
    limited = {
        name for name, its in _features.of_nodes(view.members, view.observed).items() if its.abandons_long_trainings
    }
    nodes = {name: node for name, node in view.observed.items() if name in limited}
    found = sorted((*event, name) for name, node in nodes.items() for event in _events(node, work, name))
    if not (limited and (earlier or found)):
        return None
    known = Abandonments(nodes={}, time_limit=0.0, commit=None, delivered_at=None)
    known.update(earlier or known)
    known["nodes"] = {name: moment for name, moment in known["nodes"].items() if name in limited}
    for moment, time_limit, name in found:
        node, known["time_limit"] = view.observed[name], time_limit
        known["nodes"][name] = max(moment, known["nodes"].get(name, 0.0))
        # The log also has the abandonments of earlier processes.
        if node["time"] - moment <= (_facts.process_age(node) or 0.0):
            known["commit"] = _running_commit(node)
    return known


def _events(node: Observation, work: Work, name: str) -> t.Iterator[tuple[float, float]]:
    """Yield the time and the time limit of each abandonment. A gauntlet logs the same timeout."""
    for training in node["logged_trainings"]:
        if training["abandoned_at"] and training["time_limit"]:
            yield training["abandoned_at"], training["time_limit"]
    # If the log shows no claims, the leader's queue does.
    claim_age = work.types["training"]["running_on"].get(name) if "training" in work.types else None
    if node["logs_work"] or claim_age is None:
        return
    for entry in node["journal"]["errors"]:
        timeout = ROUND_TIMEOUT.match(entry["message"])
        if timeout and 0 <= entry["last"] - (work.now - claim_age) <= float(timeout[1]) + SAME_MOMENT:
            yield entry["last"], float(timeout[1])


def with_deliveries(view: ClusterView, work: Work) -> Abandonments | None:
    """Add when a training last arrived that had outlasted the limit. `view.activity` must have this check's models."""
    known = view.activity["abandonments"]
    if known is None:
        return None
    spans = [
        (item["claimed_at"], item["completed_at"])
        for item in (work.queue["trainings"] if work.queue else ())
        if item["error"] is None and (work.models or {}).get(item["model"], 0.0) >= item["claimed_at"]
    ]
    # The leader soon deletes its finished items.
    for name, node in view.observed.items():
        for model in view.activity["models"].get(name, ()):
            training = _training_of(model, node) if model["state"] == "arrived" else None
            if training and training["abandoned_at"] is None:
                spans.append((training["claimed_at"], model["ended_at"]))
    # A training that ends just before the limit is reported just after it.
    ends = [end for start, end in spans if end - start > known["time_limit"] * 1.02]
    return {**known, "delivered_at": max([known["delivered_at"] or 0.0, *ends]) or None}
