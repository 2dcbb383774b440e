# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict whether a run's work can end with quorum and one leader, so that it never waits in vain. Pure."""

import typing as t

from ..._base import _text
from ..._diagnosis._types import Diagnosis, DiagnosisSummary
from ..._findings._catalogue import Trait


def needed_restarts(diagnosis: Diagnosis, leader: str | None) -> list[str]:
    """Return the nodes that must be repaired before the cluster can have one leader: `leader`, if one is planned."""
    state = diagnosis["state"]
    if state["leader_agreed"] and leader in (None, state["leader"]):
        return []
    nodes = {
        finding["node"]
        for finding in diagnosis["findings"]
        if finding["code"] in Trait.SECOND_LEADER.codes and finding["repairable"]
    }
    if leader in diagnosis["work"]["restart"]:
        nodes.add(leader)
    return sorted(name for name in nodes if name)


def unresolved_problems(diagnosis: Diagnosis, needed: t.Sequence[str], restarted: t.Container[str]) -> list[str]:
    """Return the problems with quorum or the leader for which the run has no step, one sentence each."""
    traits = Trait.NO_SINGLE_LEADER if diagnosis["state"]["quorum"]["ok"] else Trait.NO_SINGLE_LEADER | Trait.QUORUM
    sentences = [
        f"{finding['summary']} ({finding['code']})"
        for finding in diagnosis["findings"]
        if finding["code"] in traits.codes and not finding["repairable"]
    ]
    skipped = [name for name in needed if name not in restarted]
    if skipped and not sentences:
        sentences.append(f"A single leader requires a restart of {_text.join_names(skipped, 6)}, which this run skips")
    return list(dict.fromkeys(sentences))


def has_lasting_agreement(diagnosis: Diagnosis | DiagnosisSummary) -> bool:
    """Return whether the nodes agree on a leader, and can be expected to keep agreeing.

    While Raft elects, a second leader comes and goes, so the agreement that a check saw may end at any time.
    """
    raft_elects = any("RAFT_ELECTS" in node["findings"] for node in diagnosis["nodes"].values())
    return diagnosis["state"]["leader_agreed"] and not raft_elects
