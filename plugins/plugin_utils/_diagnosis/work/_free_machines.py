# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether the operator can give a machine up, and report one that only trains and is idle. Pure."""

import typing as t

from ..._base import _text
from ..._base._host import Host
from ..._facts import _phases, _services
from ..._facts._training_record import Trainings
from ..._findings import _findings
from ..._findings._catalogue import SEVERE
from ..._findings._findings import Finding
from .. import _activity
from .._activity import Activity, Period
from .._view import ClusterView
from ..node import _gpus
from ._workers import Work, work_of


def why_needed(view: ClusterView, name: str) -> str | None:
    """Return why a machine must stay, or None if destroying it loses nothing. All such advice depends on this test."""
    trainings, observation = view.context.trainings, view.observed.get(name)
    if observation is None or observation["errors"].keys() & {"services", "gpus", "jobs"}:
        return "it could not be checked"
    if name not in view.context.only_trains:
        return "it has an orchestrator"
    if trainings.errors or not trainings.is_declared:
        return f"p2p_trainings is {'invalid' if trainings.errors else 'not set'}"
    if record := trainings.needing(name):
        return f"{record['name']} needs it"
    if _services.declared(observation) and not trainings.on(name):
        return "it has a training without an entry"
    has_service = any(map(_services.is_running, observation["services"]))
    if has_service or any(observation["jobs"].values()) or _gpus.are_held(observation):
        return "something computes there"
    return "not all of its work is saved" if _services.unsaved(observation) else None


def was_unused(host: Host, trainings: Trainings, earlier: Activity) -> bool:
    """Return whether nothing depends on a machine that can't be checked, from the last check that has reached it."""
    name = host["name"]
    loops, is_over = earlier["loops"].get(name, ()), trainings.on(name) is not None
    was_seen = is_over or earlier["addresses"].get(name) == _activity.address_of(host)
    if trainings.errors or trainings.needing(name) or not was_seen:
        return False
    others = (loop for loop in loops if not (loop["is_declared"] and is_over))
    return all(loop["is_saved"] and not loop["started_at"] for loop in others)


def addresses(view: ClusterView) -> dict[str, str]:
    """Return the address at which each member's loops were last seen."""
    known = {name: address for name, address in view.earlier["addresses"].items() if name in view.members}
    for name, observation in view.observed.items():
        if "services" not in observation["errors"]:
            known[name] = _activity.address_of(view.cluster["hosts"][name])
    return known


def with_periods(view: ClusterView, work: Work, idle: t.Mapping[str, Period]) -> dict[str, Period]:
    """Return the periods of idle GPUs, with those of these machines. A training that should run has its own finding."""
    result = dict(idle)
    for name in view.observed.keys() & view.context.only_trains:
        observation = view.observed[name]
        if "services" in observation["errors"]:
            continue
        period, training, record = (
            result.pop(name, None),
            _services.declared(observation),
            view.context.trainings.needing(name),
        )
        has_none = (training is None or _phases.of(training) == "finished") and not _services.compute(observation)
        awaits_move = record is not None and record["phase"] == "stopping"
        if has_none and not awaits_move and _gpus.are_unused(observation, view.cluster["hosts"][name]):
            result[name] = _activity.extended(period, work.now, work.limit)
    return result


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each machine that only trains, once it has been idle for `p2p_idle_limit`."""
    severe = (item for item in view.findings if item["severity"] in SEVERE)
    explained = {item["node"] for item in severe if item["code"] == "TRAINING_LOOP"}
    for name in sorted(view.observed.keys() & view.context.only_trains):
        seconds = _activity.length(view.activity["idle"].get(name))
        if seconds < work_of(view).limit or name in explained:
            continue
        evidence = f"its GPU has had no training for {_text.format_duration(seconds)}"
        finding = _findings.make("TRAINING_LOOP.idle", name, [evidence])
        if record := view.context.trainings.needing(name):
            finding = _findings.with_obstacle(finding, "machine_is_named", {"name": record["name"]})
        elif reason := why_needed(view, name):
            finding = _findings.with_obstacle(finding, "machine_is_needed", {"reason": reason})
        yield finding
