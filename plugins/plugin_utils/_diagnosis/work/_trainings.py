# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fourth outcome: when did a GPU last finish a training, while some waited? Pure.

Each node is evaluated by itself, because the leader's queue keeps moving while another one trains.
"""

import os
import typing as t

from ....module_utils._cluster.work_queue import FinishedTraining
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.log import NO_TRAINING_DATA
from ..._base import _text
from ..._findings import _findings
from ..._findings._findings import Finding
from ..._findings._work import OUTCOME_OF
from .. import _activity, _commands
from .._activity import Tally, Trainings
from .._view import ClusterView
from ..node import _gpus
from . import _leaders_list, _logs, _queue
from ._workers import Work, can_do, disabled_work, takes_work, work_of

#: A node alerts if it had room for a waiting training for this multiple of `p2p_idle_limit`, and finished none.
WAIT_FACTOR = 6  # NO_WORK.no_training
# A node that may not train returns the item within this many seconds.
RETURN_SECONDS = 60.0


def failures(view: ClusterView, work: Work) -> t.Iterator[tuple[str, Finding]]:
    """Yield each node that gets none of the trainings that wait."""
    for name, node in work.nodes.items():
        known = view.activity["trainings"].get(name)
        if known is None or not has_ready_gpu(view, name) or not work.has_room(name):
            continue
        finished_at, waited = known["finished_at"], _activity.length(known["waited"])
        evidence = ["no check has seen it finish a training"]
        if finished_at:
            evidence = [f"it has finished no training for {_text.format_duration(work.now - finished_at)}"]
        if waited >= WAIT_FACTOR * work.limit and not _gets_no_work(view, work, name):
            evidence.append(f"trainings have waited for {_text.format_duration(waited)} while it had room for one")
            logged = _logs.matching(node["journal"]["errors"], "training", node["time"])
            evidence += _logs.refusals(view, work, [name]) or logged.evidence
            show_log = _commands.quote_command(node, logged.text)
            names = {"leader": work.leader or "the leader"}
            yield name, _findings.make("NO_WORK.no_training", name, evidence, names, first=show_log)


def _gets_no_work(view: ClusterView, work: Work, name: str) -> bool:
    """Return whether another finding already reports that the node gets no work at all."""
    causes = (failure["cause"] for failure in view.earlier["failures"].values() if failure["node"] == name)
    return "work" in map(OUTCOME_OF.get, causes) or _leaders_list.is_refused(view, work, name)


def has_ended(view: ClusterView, _work: Work, name: str, since: float) -> bool:
    """Return whether the node has finished a training since then, or is no longer meant to train."""
    known = view.activity["trainings"].get(name)
    return known is None or (known["finished_at"] or 0.0) > since


def check_missing_gpu(view: ClusterView) -> t.Iterator[Finding]:
    """Report a node without a GPU that holds a training."""
    work = work_of(view)
    claims = work.types["training"]["running_on"] if "training" in work.types else {}
    for name, node in work.nodes.items():
        host = view.cluster["hosts"][name]
        if host["discrete_gpu"] or "gpus" in node["errors"] or _gpus.count(node, host):
            continue
        evidence = [f"a training writes {file['path']}" for file in node["models"] or () if not file["is_finished"]]
        if claims.get(name, 0.0) >= RETURN_SECONDS:
            evidence.insert(0, f"it claimed a training {_text.format_duration(claims[name])} ago")
        if evidence:
            yield _findings.make("NO_WORK.trains_without_gpu", name, evidence, {"leader": work.leader or "the leader"})


def has_ready_gpu(view: ClusterView, name: str) -> bool:
    """Return whether a checked node has a GPU that can train."""
    gpus = _gpus.count(view.observed[name], view.cluster["hosts"][name])
    return bool(gpus and gpus["ready"])


def updated(view: ClusterView, work: Work) -> dict[str, Trainings]:
    """Return the trainings of each node that may train. `view.activity` must have this check's results."""
    result = {name: known for name, known in view.earlier["trainings"].items() if name in view.members}
    for name, node in work.nodes.items():
        host = view.cluster["hosts"][name]
        if "training" in disabled_work(host) or not (takes_work(node, host) and can_do(node, "training")):
            result.pop(name, None)
        elif name in result or has_ready_gpu(view, name):
            result[name] = _extended(result.get(name), view, work, name)
    return result


def _extended(earlier: Trainings | None, view: ClusterView, work: Work, name: str) -> Trainings:
    node = work.nodes[name]
    known = earlier or Trainings(finished_at=None, failures=0, failed_at=None, error=None, waited=None)
    ends = [model["ended_at"] for model in view.activity["models"].get(name, ()) if model["state"] != "training"]
    ends += [item["completed_at"] for item in work.trainings_of(name) if has_model(item, node, work)]
    finished_at = min(work.now, max([known["finished_at"] or 0.0, *ends]))
    if finished_at > (known["finished_at"] or 0.0):
        known = Trainings(finished_at=finished_at, failures=0, failed_at=None, error=None, waited=None)
    if failed := _failures_since(view, name, finished_at):
        last, count = failed[-1], sum(tally["count"] for tally in failed)
        error = last["error"] or last["quote"]
        known = {**known, "failures": max(known["failures"], count), "failed_at": last["last_at"], "error": error}
    has_tried = any(NO_TRAINING_DATA.match(entry["message"]) for entry in node["journal"]["errors"])
    is_passed_over = (has_tried or _queue.has_training_for(work, name)) and work.has_room(name)
    if is_passed_over and has_ready_gpu(view, name):
        return {**known, "waited": _activity.extended(known["waited"], work.now, 0.0)}
    return {**known, "waited": _activity.paused(known["waited"], work.now) if known["waited"] else None}


def _failures_since(view: ClusterView, name: str, since: float) -> list[Tally]:
    trainings = (tally for tally in view.activity["results"] if (tally["kind"], tally["node"]) == ("training", name))
    return [tally for tally in trainings if tally["has_failed"] and tally["last_at"] > since and not lacks_data(tally)]


def lacks_data(tally: Tally) -> bool:
    """Return whether trainings have failed because their board has no data."""
    return NO_TRAINING_DATA.match(tally["error"] or "") is not None


def has_model(item: FinishedTraining, node: Observation, work: Work) -> bool | None:
    """Return whether a training has written a model, or None if that is unknown. One may complete without any."""
    if item["error"] is not None or not item["model"]:
        return item["error"] is None
    if node["models"] is None:
        return None
    for file in node["models"]:
        if os.path.basename(file["path"]) == item["model"] and file["modified"]:
            return file["modified"] >= item["claimed_at"]
    return None if work.models is None else work.models.get(item["model"], 0.0) >= item["claimed_at"]
