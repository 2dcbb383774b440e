# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the commit of a declared training. Without a cluster, only a request changes one that has worked. Pure."""

import re

from ...._desired._types import NodeSettings
from ...._facts import _services
from ...request._controller import Code, Revision
from .._survey import Survey
from ..roster._training import Training

COMMIT_ID = "[0-9a-f]{7,40}"


def choose(survey: Survey, training: Training, settings: NodeSettings, code: Code | None, stays: bool) -> Revision:
    """Return the commit for a training. `code` is that of its node or of the operator's clone.

    If the training `stays`, its machine already has it, and needs no files.
    """
    current = training.holder.entry["version"]["commit"] if training.holder and stays else ""
    pinned = training.declaration["revision"]
    # The entry may abbreviate the commit that the training has.
    if pinned and current.startswith(pinned):
        return Revision(current)
    if survey.has_cluster:
        # A preview can't wait for the update.
        update = settings["update_to"] if survey.inputs.check_mode else None
        named = pinned or (update["revision"] if update else None)
        chosen = Revision(named) if named else _of_code(code)
    else:
        chosen = _without_cluster(survey, training, settings, code, stays)
    is_unchanged = current.startswith(chosen.commit) if chosen.commit else not chosen.problem
    return Revision(current) if is_unchanged else chosen


def _of_code(code: Code | None) -> Revision:
    return Revision(code.commit, code.problem) if code else Revision("")


def _without_cluster(
    survey: Survey, training: Training, settings: NodeSettings, code: Code | None, stays: bool
) -> Revision:
    inputs, pinned = survey.inputs, training.declaration["revision"]
    if training.name in inputs.training_commits:
        return Revision(inputs.training_commits[training.name])
    kept = _kept(training, stays)
    takes_typed = survey.request.revision and not (stays and training.is_running)
    if kept and not (pinned or survey.traits.updates or takes_typed):
        return Revision(kept)
    if name := pinned or (settings["revision"] if "revision" in settings["asked"] else ""):
        return inputs.resolve_revision(settings["repository"], name)
    if code is None and settings["repository"]:
        return inputs.resolve_revision(settings["repository"], "main")
    return _of_code(code)


def _kept(training: Training, stays: bool) -> str:
    """Return the commit that a recovery keeps. Before the first iteration, the operator may still be correcting it."""
    holder, point = training.holder, training.point
    if holder and stays:
        is_open = training.phase == "failed" and not training.has_iterated
        return "" if is_open else holder.entry["version"]["commit"]
    if holder and training.has_iterated:
        return training.commit if _services.is_rejected(holder.declared) else holder.entry["version"]["commit"]
    # A renamed training continues the series of a declared one.
    has_worked = training.has_iterated or point["training"]
    return point["commit"] if has_worked and re.fullmatch(COMMIT_ID, point["commit"]) else ""
