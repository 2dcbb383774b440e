# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count the nodes that recover from crashes and hangs by themselves, for the reports. Pure."""

from ...module_utils._observation.schema import ProbeName
from .._base import _text
from .._records._types import ClusterSnapshot

# These probes show whether the keeper runs the orchestrator.
KEEPER_PROBES: set[ProbeName] = {"processes", "service", "starts"}


def count(snapshot: ClusterSnapshot) -> tuple[int, int]:
    """Return how many nodes are protected, and for how many nodes that is known."""
    states = [node["protected"] for node in snapshot["nodes"].values() if "protected" in node]
    return sum(states), len(states)


def lines(snapshot: ClusterSnapshot) -> list[str]:
    """Return the count, and the protected nodes whose jobs a crash may still kill. Empty if nothing is known."""
    protected, total = count(snapshot)
    pending, unknown = [], []
    for name, node in snapshot["nodes"].items():
        if not node.get("protected"):
            continue
        if KEEPER_PROBES.intersection(node.get("failed_probes", ())):
            unknown.append(name)
        # The reports of earlier releases only have `keeps_jobs`.
        elif not (node.get("under_keeper") or node.get("keeps_jobs")):
            pending.append(name)
    if not (pending or unknown):
        return [f"protected {protected} of {total} nodes"] if total else []
    text = [f"fully protected {protected - len(pending) - len(unknown)} of {total} nodes"]
    if pending:
        names = _text.compact_names(pending) if len(pending) < total else "all"
        verb, their = ("recovers", "its") if len(pending) == 1 else ("recover", "their")
        text += [f"{len(pending)} more {verb}, but a crash before {their} next start kills {their} trainings: {names}"]
    if unknown:
        text += [f"a probe failed, so it is unknown whether trainings survive a crash: {_text.compact_names(unknown)}"]
    return text


def shortfall(snapshot: ClusterSnapshot) -> list[str]:
    """Return the same lines, unless all nodes are fully protected."""
    protected, total = count(snapshot)
    text = lines(snapshot)
    return text if protected < total or len(text) > 1 else []
