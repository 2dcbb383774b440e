# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to make the orchestrator follow a leader, and describes the outcome."""

from __future__ import annotations

import functools
import typing as t

from .._cluster.follower import follow
from .._node.address import join_host_port
from .._node.command import find_local_host
from .._starts import tokens


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `follow_leader`."""
    address = join_host_port(find_local_host(parameters["port"]), parameters["port"])
    find_token = functools.partial(tokens.for_request, parameters["port"], parameters["token_file"])
    outcome = follow(address, parameters["leader"], find_token, parameters["timeout"], check_mode)
    done = [f"cleared the former leader {name}" for name in outcome.cleared]
    return {"changed": bool(done), "done": done, "reason": outcome.reason}
