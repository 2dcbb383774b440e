# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to make the orchestrator follow a leader, and describes the outcome."""

from __future__ import annotations

import functools
import time
import typing as t
from concurrent.futures import ThreadPoolExecutor

from .._cluster import health_wait
from .._cluster.follower import FollowResult, follow
from .._node.address import join_host_port
from .._node.changes import Change, with_kinds
from .._node.command import find_local_host
from .._starts import tokens

# Sampling begins this many seconds late, so that no voter caches a status from just before its reset.
SAMPLING_DELAY = 1.0
# The operator sees no progress during this call, so `cluster_health` takes over after this many seconds.
MAX_SAMPLING_SECONDS = 60.0


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `follow_leader`."""
    address = join_host_port(find_local_host(parameters["port"]), parameters["port"])
    find_token = functools.partial(tokens.for_request, parameters["port"], parameters["token_file"])
    outcome = FollowResult([], None)
    with ThreadPoolExecutor(1) as pool:
        sampling = pool.submit(_sample_cluster, None if check_mode else parameters["health"])
        if parameters["leader"]:
            outcome = follow(
                address,
                parameters["leader"],
                find_token,
                parameters["timeout"],
                check_mode,
                parameters.get("candidates"),
            )
    done = [Change(f"cleared the former leader {name}", "leader_cleared") for name in outcome.cleared]
    return with_kinds({"changed": bool(done), "done": done, "reason": outcome.reason, "rounds": sampling.result()})


def _sample_cluster(options: t.Mapping[str, t.Any] | None) -> object:
    """Sample the cluster with these options of `cluster_health`, and return the rounds."""
    if not options:
        return []
    time.sleep(SAMPLING_DELAY)
    options = {**options, "timeout": min(options["timeout"], MAX_SAMPLING_SECONDS)}
    return health_wait.run(options, False)["rounds"]
