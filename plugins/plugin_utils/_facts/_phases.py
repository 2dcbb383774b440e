# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The phase of a declared training. The plan, the diagnosis, the screen and the chat all use these words. Pure."""

import typing as t

from ...module_utils._observation.schema import TrainingService

Phase = t.Literal[
    "due", "proving", "running", "waiting", "stopping", "stopped", "finished", "failed", "lost", "unknown",
]  # fmt: skip
# A runner only exists in these phases.
ACTIVE: tuple[Phase, ...] = ("proving", "running", "waiting", "stopping")


def of(service: TrainingService) -> Phase:
    """Return the phase that a machine reports. A training's record also considers its entry and its saved series."""
    if service["declared"] is None or service["work"] is None:
        return "due"
    entry, state = service["declared"]["entry"], service["declared"]["state"]
    is_to_stop = entry["is_stopping"] or service["declared"]["is_stopped_by_hand"]
    if service["pid"] is None:
        if (service["work"]["finished"] or 0) >= entry["iterations"]:
            return "finished"
        return "failed" if state["error"] and not is_to_stop else "stopped"
    if is_to_stop:
        return "stopping"
    if state["gpu_error"]:
        return "waiting"
    return "running" if state["version"] else "proving"
