# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to protect the orchestrator, or to begin or end its maintenance."""

from __future__ import annotations

import typing as t

from .._node import maintenance
from .._node.changes import with_kinds
from . import options
from .local_node import NODE_ERRORS, local_node
from .protect import protect


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_watch`."""
    state = t.cast(t.Literal["present", "absent", None], parameters["maintenance"])
    try:
        if state == "present":
            done = maintenance.begin(parameters["reason"], check_mode)
        elif state == "absent":
            done = maintenance.end(check_mode)
        else:
            service = options.with_defaults(**parameters)
            done = protect(service, local_node(service), check_mode)
    except NODE_ERRORS as error:
        problem = f"{maintenance.PATH} can't be changed" if state else "The orchestrator can't be watched"
        return {"failed": True, "msg": f"{problem}: {error}."}
    return with_kinds({"changed": bool(done), "done": done})
