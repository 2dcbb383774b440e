# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take a declared training off a node. Only a verified copy lets it leave, and in a move only a running successor."""

import contextlib

from ....module_utils._node.changes import Change
from ....module_utils._training import records
from ..._base import _ownership
from ..._base._network_archive import Archive
from ..._base._series import Series
from ..._facts import _services
from ..._records._training_types import Stop
from ._loop_copy import LoopCopy
from ._training_node import FAILURES, Found, TrainingFailed, TrainingNode


def save_running(node: TrainingNode, stop: Stop) -> None:
    """Save the training as it is now. A successor's trial needs that, and the copy after the stop is then short."""
    _save(node, stop, node.after("inspect", stop["entry"]))


def end(node: TrainingNode, stop: Stop) -> bool:
    """Stop a training that no machine continues, and return whether it has left the node."""
    if stop["is_running"] and not stop["at_once"]:
        # The copy after the stop reports a failure that lasts.
        with contextlib.suppress(*FAILURES):
            save_running(node, stop)
    if not halt(node, stop):
        return False
    remove(node, stop)
    return True


def halt(node: TrainingNode, stop: Stop) -> bool:
    """Stop the runner, and return whether it has exited and its work is saved."""
    entry, name = stop["entry"], stop["entry"]["name"]
    found = node.after("stop", entry, at_once=stop["at_once"])
    if _services.is_running(found.service):
        if not entry["is_stopping"]:
            node.done.append(Change(f"{name} stops after its current iteration"))
        return False
    if stop["at_once"] and stop["is_running"]:
        node.done.append(Change(f"gave up the current iteration of {name}", "harmful"))
    series = _save(node, stop, found)
    node.done.append(Change(f"stopped {name}, and saved it in {series.folder}" if series else f"stopped {name}"))
    return True


def _save(node: TrainingNode, stop: Stop, found: Found) -> Series | None:
    if not _services.has_network(found.work):
        return None
    node.show(f"saving {found.work['path']}")
    archive = Archive(node.directory, node.name, found.work)
    try:
        with archive.locked():
            series = LoopCopy(node.machine, found.work, archive, state=found.declared["state"]).run()
            if stop["is_current"]:
                _ownership.follow_copy(node.directory, series, node.name, stop["entry"], stop["is_running"])
        is_needed = stop["successor"] not in ("", node.name)
        if is_needed and (series.record["lacks"] or not series.verified_set()):
            raise TrainingFailed(f"its work folder lacks {', '.join(series.record['lacks']) or 'a complete set'}")
    except FAILURES as error:
        raise TrainingFailed(f"it could not be saved, so it stays on the node: {error}") from error
    return series


def remove(node: TrainingNode, stop: Stop) -> None:
    """Take a stopped and saved training off the node."""
    entry = stop["entry"]
    node.call("remove", entry)
    own = _ownership.find(node.directory).get(entry["name"])
    if own and own[0]["placement"] == entry["placement"] and not stop["successor"]:
        _ownership.assign(node.directory, own[1], {**own[0], "placement": ""})


def resume(node: TrainingNode, stop: Stop, new_placement: str) -> None:
    """Let a training continue on its node, because its move has failed. `new_placement` may already have its series."""
    entry = stop["entry"]
    own = _ownership.find(node.directory).get(entry["name"])
    if own and own[0]["placement"] == new_placement:
        _ownership.assign(node.directory, own[1], {**own[0], "node": node.name, "placement": entry["placement"]})
    elif own and own[0]["placement"] != entry["placement"]:
        # Another run has moved the training meanwhile.
        return
    declared = node.after("inspect", entry).declared
    if declared["entry"]["is_stopping"] and not declared["is_stopped_by_hand"]:
        node.start_runner({**entry, "format": records.FORMAT, "is_stopping": False})
        node.done.append(Change(f"{entry['name']} continues on this node, because its move has failed"))
