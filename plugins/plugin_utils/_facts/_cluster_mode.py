# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether there is a cluster. A run decides that once, and leaves out all that needs one. Pure."""

import typing as t

from .._hosts_file._types import Cluster


class Evidence(t.NamedTuple):
    """What a check has found out about the listed machines."""

    has_orchestrator: bool
    has_reached_any: bool
    has_missed_any: bool


def is_stated(cluster: Cluster) -> bool:
    """Return whether the hosts file names a leader, a voter or a coordinator."""
    members = (host for host in cluster["hosts"].values() if host["belongs"])
    has_role = any("coordinator" in (host["role"] or "") for host in members)
    return bool(cluster["coordinators"] or cluster["voters"]) or has_role


def decide(evidence: Evidence, last_answer: bool | None, has_training: bool) -> bool | None:
    """Return whether there is a cluster that the hosts file does not state.

    With None, nothing is known. The run then assumes one, but does not remember that as an answer.
    """
    if evidence.has_orchestrator:
        return True
    if not evidence.has_missed_any:
        return False
    if last_answer is not None:
        return last_answer
    return False if evidence.has_reached_any or has_training else None
