# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether a restarted orchestrator still runs and responds."""

from __future__ import annotations

import contextlib
import typing as t

from .._node import procfs

RESPONSE_SECONDS = 10.0


def run(parameters: t.Mapping[str, t.Any], _check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_alive`."""
    running = procfs.start_ticks(parameters["pid"]) == parameters["start_ticks"]
    if running and not parameters["check_response"]:
        return {"changed": False, "running": True, "last_error": None}
    responds = running and _responds(parameters)
    error = None if responds else _last_error(parameters, not running)
    return {"changed": False, "running": running, "responds": responds, "last_error": error}


def _responds(parameters: t.Mapping[str, t.Any]) -> bool:
    """Return whether the process responds on its port."""
    # These take longer to import than the rest of a check takes.
    from .._cluster import api
    from .._node import address, command

    argv = procfs.arguments(parameters["pid"])
    if not argv:
        return False
    own_address = address.join_host_port(command.local_host(argv), parameters["port"])
    return not api.health(own_address, RESPONSE_SECONDS)[2]


def _last_error(parameters: t.Mapping[str, t.Any], has_exited: bool) -> str | None:
    """Return the exception with which the process has exited, or else the last entry of its log."""
    # Compiling these takes longer than the whole check, which is repeated on every restarted node before each wave.
    from .local_node import NODE_ERRORS, local_node
    from .manager import SEARCHED_LINES, exit_reasons, last_exception
    from .options import with_defaults

    with contextlib.suppress(*NODE_ERRORS):
        log = local_node(with_defaults(**parameters)).manager.log(SEARCHED_LINES)
        return (last_exception(log) if has_exited else None) or next(reversed(exit_reasons(log)), None)
    return None
