# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe from the controller which orchestrators accept commands without a token on their public address."""

from __future__ import annotations

from ....module_utils._cluster import http, parallel
from ..._hosts_file._types import Cluster
from ..._observation._facts import Observations
from ..._plan import _reachability

TIMEOUT_SECONDS = 2.0
MAX_THREADS = 64


def find(cluster: Cluster, observations: Observations) -> dict[str, str]:
    """Return the public address of each such observed node. The request is for a path that does not exist.

    An active firewall may admit the controller as a member, so its node is not probed.
    """
    without_token: set[str] = set()
    for observation in observations.values():
        without_token.update(name for name, is_required in observation["requires_token"].items() if not is_required)
    candidates = {}
    for name in sorted(without_token & observations.keys() & cluster["hosts"].keys()):
        address = _reachability.public_address(cluster["hosts"][name])
        if address and not observations[name]["firewall"]:
            candidates[name] = address
    rejections = parallel.map_in_threads(
        lambda address: http.rejects(address, TIMEOUT_SECONDS), list(candidates.values()), MAX_THREADS
    )
    return {name: candidates[name] for name, rejects in zip(candidates, rejections) if rejects is False}
