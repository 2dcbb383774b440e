# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare each training loop with what the previous check has seen of it. Pure."""

import hashlib
import typing as t

from ....module_utils._observation.schema import DeclaredTraining, TrainingService, WorkFolder
from ....module_utils._training import records
from ..._facts import _services
from .._activity import Loop, new_loop
from .._view import ClusterView

# A unit also restarts a loop that has finished its iterations, within this many seconds.
RESTART_SECONDS = 150.0
# The end of a loop is reported for this long after a check has noticed it.
ENDED_SECONDS = 86400.0


def updated(view: ClusterView) -> dict[str, list[Loop]]:
    """Return each node's loops, followed by those whose folders are gone. An unchecked node keeps its earlier ones."""
    result = {name: loops for name, loops in view.earlier["loops"].items() if name in view.members}
    for name, node in view.observed.items():
        if "services" not in node["errors"]:
            earlier, now = result.get(name, []), node["time"]
            present = [_tracked(service, earlier, now) for service in _services.loops(node)]
            paths = {"", *(loop["path"] for loop in present)}
            # A declared training that is missing is compared with its entry instead.
            gone = [_vanished(loop, now) for loop in earlier if loop["path"] not in paths and not loop["is_declared"]]
            result[name] = present + [loop for loop in gone if is_recent(loop["gone_at"], now)]
    return {name: loops for name, loops in result.items() if loops}


def is_recent(moment: float | None, now: float) -> bool:
    """Return whether an event is still reported."""
    return moment is not None and now - moment < ENDED_SECONDS


def _ran_at(earlier: Loop, now: float) -> float | None:
    # The controller may have slept for days, so a loop that the previous check saw running has only just ended.
    return now if earlier["started_at"] else earlier["ran_at"]


def _vanished(earlier: Loop, now: float) -> Loop:
    return {**earlier, "started_at": None, "ran_at": _ran_at(earlier, now), "gone_at": earlier["gone_at"] or now}


def _tracked(service: TrainingService, known: t.Sequence[Loop], now: float) -> Loop:
    work, unit = service["work"], service["unit"]
    in_folder = next((loop for loop in known if work and loop["path"] == work["path"]), None)
    earlier = in_folder or next((loop for loop in known if unit and loop["unit"] == unit), None)
    ran_at = _ran_at(earlier, now) if earlier else None
    if _services.is_running(service):
        ran_at = now
    loop: Loop = {
        **new_loop(),
        "unit": unit,
        "started_at": service["started_at"],
        "ran_at": None if _services.has_finished(service) else ran_at,
        "unit_restarts": service["restarts"],
        "is_declared": service["declared"] is not None,
        # A runner starts the loop for each iteration, and counts its failures itself.
        "restarts": 0 if service["declared"] else _restarts(service, earlier, now),
    }
    if service["declared"]:
        loop = _with_new_version(loop, service["declared"], earlier or new_loop(), now)
    return _with_folder(loop, work, in_folder or new_loop(), now) if work else loop


def _with_new_version(loop: Loop, training: DeclaredTraining, earlier: Loop, now: float) -> Loop:
    """Follow a declared training's new version until it has finished an iteration, or has been rejected."""
    version = training["entry"]["version"]
    digest = hashlib.sha256(ascii([version[key] for key in ("code", "options", "variables")]).encode()).hexdigest()[:12]
    was_new = earlier["new_version"] == digest
    if records.is_same(training["state"]["trusted"], version):
        return {**loop, "proven_at": now if was_new else earlier["proven_at"]}
    is_new = _services.has_new_version(training) or (was_new and not _services.is_rejected(training))
    return {**loop, "new_version": digest if is_new else None}


def _restarts(service: TrainingService, earlier: Loop | None, now: float) -> int:
    """Return how often a loop has started again since its last iteration."""
    restarts, metrics_at = service["restarts"], service["work"]["metrics_at"] if service["work"] else None
    if earlier:
        between_starts = abs((service["started_at"] or 0.0) - (earlier["started_at"] or 0.0))
        is_new = service["pid"] and between_starts > 5
        is_waiting = service["is_active"] and not (service["pid"] or service["unit"])
        restarts = max(restarts - earlier["unit_restarts"], int(bool(is_new or is_waiting)))
    if earlier and earlier["metrics_at"] in (None, metrics_at):
        return restarts + earlier["restarts"]
    return 0 if metrics_at and (service["started_at"] or now) - metrics_at < RESTART_SECONDS else restarts


def _with_folder(loop: Loop, work: WorkFolder, earlier: Loop, now: float) -> Loop:
    finished = earlier["finished"] if work["finished"] is None else work["finished"]
    went_back = finished < earlier["finished"]
    # A restart erases the record of a failed training.
    failed = earlier["discarded"] if earlier["discarded"] and earlier["discarded"]["stage"] == "training" else None
    discarded = work["discarded"] or (None if went_back else failed)
    is_saved = work["is_saved"] or not _services.has_network(work)
    since = earlier["unsaved_since"] if earlier["copied_at"] == work["copied_at"] else None
    return {
        **loop,
        "path": work["path"],
        "metrics_path": work["metrics_path"],
        "metrics_at": work["metrics_at"],
        "finished": finished,
        "discarded": discarded if discarded and discarded["iteration"] > finished else None,
        "reset_from": earlier["finished"] if went_back else earlier["reset_from"],
        "reset_at": now if went_back else earlier["reset_at"],
        "signature": work["signature"],
        "is_saved": is_saved,
        "copied_at": work["copied_at"],
        "unsaved_since": None if is_saved or work["lacks"] else since or now,
    }
