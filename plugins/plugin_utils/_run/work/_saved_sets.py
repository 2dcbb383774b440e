# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller has of the loops on machines that a run can't reach."""

import shlex
import time

from ..._base import _network_archive, _ownership, _text
from ..._diagnosis._activity import Activity
from ..._facts._training_record import is_over
from .._state import RunState


def with_later_copies(activity: Activity, directory: str) -> Activity:
    """Return the last report's activity with the copies since then. A scheduled check copies after its report."""
    loops = {name: [loop.copy() for loop in known] for name, known in activity["loops"].items()}
    for name, known in loops.items():
        for loop in known:
            if not loop["is_saved"] and loop["signature"]:
                loop["is_saved"] = _network_archive.is_saved(directory, name, loop["signature"])
    return {**activity, "loops": loops}


def notes(state: RunState) -> list[str]:
    """Return the last saved set of each loop whose machine is retired or unreachable, or whose folder is gone."""
    known, diagnosis = state.setup["activity"]["loops"], state.plan["before"]
    current = diagnosis["activity"]["loops"] if "activity" in diagnosis else known
    retired = {*state.request.gone, *known.keys() - set(state.setup["expected"])}
    lost = {
        name for name in known if name in state.setup["scope"] and "observation" not in state.node(name).first_check
    }
    with_end = {record["node"] for record in diagnosis.get("trainings", ()) if is_over(record)}
    directory, lines = state.setup["settings"]["p2p_networks_directory"], []
    for name in sorted({*retired, *current}):
        loops = known.get(name, []) if name in retired else current[name]
        # A declared training takes its series along to its next node.
        has_moved = not any(map(_ownership.of, _network_archive.series_of(directory, name))) if loops else False
        loops = [loop for loop in loops if not (loop["is_declared"] and (has_moved or name in with_end))]
        paths = {loop["path"]: loop["is_saved"] for loop in loops if name in retired | lost or loop["gone_at"]}
        if paths or name in retired - with_end:
            lines += _describe(directory, name, paths, name in retired)
    return [_text.one_line(line) for line in [*lines, *_destroy_notes(state)]]


def _destroy_notes(state: RunState) -> list[str]:
    """Return the advice for machines that this run has declared gone. Their addresses may soon be a stranger's."""
    if not state.request.gone or state.plan.get("refusals") or state.plan.get("failed"):
        return []
    return [
        f"Destroy {_text.compact_names(state.request.gone)} at the provider. No run contacts a machine that is gone, "
        "so one that returns bills unseen, and continues any training that it had."
    ]


def _describe(directory: str, name: str, is_saved: dict[str, bool], all_folders: bool) -> list[str]:
    archive = sorted(_network_archive.series_of(directory, name), key=lambda series: series.record["copied_at"])
    paths = {*filter(None, is_saved), *(series.record["path"] for series in archive if all_folders)}
    lines = []
    for path in sorted(paths):
        own = [series for series in archive if series.record["path"] in (path, "")]
        sets = ((series, manifest) for series in reversed(own) if (manifest := series.verified_set()))
        subject = f"The loop in {path} on {name}" if path else f"A loop on {name}"
        if found := next(sets, None):
            series, manifest = found
            age = _text.format_duration(max(0.0, time.time() - manifest["finished_at"]))
            text = (
                f"can continue from {shlex.quote(str(series.set_folder))}: iteration {manifest['iteration']}, {age} old"
            )
            text += "" if is_saved.get(path, True) else ". Its later work is NOT SAVED"
        elif own:
            text = f"has no complete set. Its last networks are in {shlex.quote(str(own[-1].folder))}"
        else:
            text = "is NOT SAVED, and the controller has nothing of it"
        lines.append(f"{subject} {text}.")
    return lines
