# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict whether a run's work can end with quorum and one leader, so that it never waits in vain. Pure."""

from __future__ import annotations

import typing as t

from .._base import _text
from .._diagnosis._shapes import Diagnosis

# The cluster has no single leader until the nodes with these findings are repaired.
CAUSES = ("RAFT_ELECTS", "LEADER_ASTRAY", "LEADER_FORCED", "COORDINATOR_ENV")
# Unless a run repairs these, the cluster stays without a single leader.
OF_LEADER = ("LEADER_DOWN", "LEADER_UNMANAGED", "LEADER_DISAGREEMENT")
OF_QUORUM = ("QUORUM_AT_RISK", "QUORUM_UNKNOWN")


def needed_restarts(diagnosis: Diagnosis, leader: str | None) -> list[str]:
    """Return the nodes that must be repaired before the cluster can have one leader: `leader`, if one is planned."""
    state = diagnosis["state"]
    if state["leader_agreed"] and leader in (None, state["leader"]):
        return []
    nodes = {
        finding["node"] for finding in diagnosis["findings"] if finding["code"] in CAUSES and finding["repairable"]
    }
    if leader in diagnosis["work"]["restart"]:
        nodes.add(leader)
    return sorted(name for name in nodes if name)


def unsolved(diagnosis: Diagnosis, needed: t.Sequence[str], restarted: t.Container[str]) -> list[str]:
    """Return the problems with quorum or the leader for which the run has no step, one sentence each."""
    codes = OF_LEADER if diagnosis["state"]["quorum"]["ok"] else (*OF_LEADER, *OF_QUORUM)
    sentences = [
        f"{finding['summary']} ({finding['code']})"
        for finding in diagnosis["findings"]
        if finding["code"] in codes and not finding["repairable"]
    ]
    skipped = [name for name in needed if name not in restarted]
    if skipped and not sentences:
        sentences.append(f"A single leader requires a restart of {_text.names(skipped, 6)}, which this run skips")
    return list(dict.fromkeys(sentences))
