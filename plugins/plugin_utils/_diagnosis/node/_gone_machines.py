# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect machines that are permanently gone, and mark them in the hosts file once an operator confirms it.

All functions are pure.
"""

import typing as t

from ..._facts._facts import Views, has_heartbeat
from ..._findings import _findings
from ..._findings._findings import Finding
from ..._hosts_file import _hosts_edit, _yaml_tree
from ..._hosts_file._hosts_edit import Edits
from ..._hosts_file._yaml_tree import Scalar
from .._view import ClusterView
from . import _tailscale

TERMINATED: dict[_hosts_edit.EditedKey, Scalar] = {"status": "terminated"}


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node that has long been unreachable, and whose heartbeats no other node receives."""
    # If no node can be observed, the controller is probably cut off.
    for name, since in sorted(view.context.lost_long.items()) if view.observed else ():
        # The finding about an unfinished training has the advice for its machine.
        is_needed = view.context.trainings.needing(name)
        is_explained = is_needed or view.context.tailscale.problem() or _tailscale.new_identity(name, view)
        if name in view.unobserved and not (view.state["nodes"][name]["seen_by"] or is_explained):
            evidence = [f"unreachable since {since}, and no other node receives its heartbeats"]
            if name in view.cluster["voters"]:
                evidence.append("it is a voter, and raises the quorum size as long as it is in p2p_voters")
            yield _findings.make("MACHINE_GONE", name, evidence)


class GoneRemoval(t.NamedTuple):
    """The hosts file with the gone machines marked as terminated, and the edits that were made."""

    text: bytes
    edits: Edits
    # The new value of `p2p_voters`, or None if it is unchanged.
    listed: list[str] | None


def mark_terminated(text: bytes, source: str, names: t.Sequence[str]) -> GoneRemoval:
    """Mark the machines in `p2p_gone` as terminated, and remove them from the voters. Raises HostsEditError."""
    if not names:
        return GoneRemoval(text, {}, None)
    # This raises an error if the file can't be edited at all.
    _hosts_edit.edit(text, {}, source)
    root = _yaml_tree.load(_yaml_tree.decode(text)[0]).root
    hosts, voters = root["hosts"], [str(name) for name in root.get("p2p_voters") or ()]
    remaining = [name for name in voters if name not in names]
    listed = remaining if remaining and remaining != voters else None
    edits: Edits = {}
    for name in names:
        # A voter without an entry is only removed from the list.
        if name in hosts or name not in voters:
            votes = isinstance(hosts.get(name), dict) and "p2p_voter" in hosts[name]
            edits[name] = {**TERMINATED, **({"p2p_voter": None} if votes else {})}
    edited = _hosts_edit.edit(text, edits, source, listed)
    changed = {change["host"] for change in edited.changes}
    return GoneRemoval(edited.content, {name: edit for name, edit in edits.items() if name in changed}, listed)


def still_alive(names: t.Iterable[str], observed: t.Container[str], views: Views) -> list[str]:
    """Return an error message for each machine in `p2p_gone` that is still alive."""
    errors = []
    for name in names:
        seen_by = [observer for observer, view in views.items() if has_heartbeat(view, name)]
        if name in observed or seen_by:
            evidence = (
                "it was reached just now" if name in observed else f"{seen_by[0]} still has a recent heartbeat from it"
            )
            errors.append(f"p2p_gone lists {name}, but {evidence}, so it may still be running.")
    return errors
