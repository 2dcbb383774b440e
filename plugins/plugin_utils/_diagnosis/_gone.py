# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines that are gone: finds them, and removes them from the hosts file once a person confirms it. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import State
from .._findings import _findings
from .._findings._findings import Finding
from .._hosts_file import _hosts_edit, _yaml_lines
from .._hosts_file._hosts_edit import Edits
from .._hosts_file._shapes import Cluster
from .._hosts_file._yaml_lines import Scalar
from .._observation._facts import Views, has_heard

STATUS: dict[str, Scalar] = {"status": "terminated"}


def find(lost_long: t.Mapping[str, str], lost: t.Container[str], state: State, cluster: Cluster) -> list[Finding]:
    """A finding for each node that has been out of reach for long, and that no other node sees.

    `lost_long`: since when. `lost`: the nodes that are out of reach now.
    """
    found = []
    for name, moment in sorted(lost_long.items()):
        if name not in lost or state["nodes"][name]["seen_by"]:
            continue
        evidence = [f"unreachable since {moment}, and no other node receives its heartbeats"]
        if name in cluster["voters"]:
            evidence.append("it is a voter, and raises the quorum size as long as it is in p2p_voters")
        found.append(_findings.make("MACHINE_GONE", name, evidence))
    return found


class WithoutGone(t.NamedTuple):
    """The hosts file without the machines that are gone, and the edits that were made."""

    text: bytes
    edits: Edits
    # The new list `p2p_voters`. None if it stays.
    listed: list[str] | None


def without_gone(text: bytes, source: str, names: t.Sequence[str]) -> WithoutGone:
    """The hosts file without the machines in `p2p_gone`. Raises HostsEditError."""
    if not names:
        return WithoutGone(text, {}, None)
    # Raises an error if the file can't be edited at all.
    _hosts_edit.edit(text, {}, source)
    root = _yaml_lines.load(_yaml_lines.decode(text)[0]).root
    hosts, voters = root["hosts"], [str(name) for name in root.get("p2p_voters") or ()]
    left = [name for name in voters if name not in names]
    listed = left if left and left != voters else None
    edits: Edits = {}
    for name in names:
        # A voter without an entry is only removed from the list.
        if name in hosts or name not in voters:
            votes = isinstance(hosts.get(name), dict) and "p2p_voter" in hosts[name]
            edits[name] = {**STATUS, **({"p2p_voter": None} if votes else {})}
    edited = _hosts_edit.edit(text, edits, source, listed)
    changed = {change["host"] for change in edited.changes}
    return WithoutGone(edited.content, {name: edit for name, edit in edits.items() if name in changed}, listed)


def still_alive(names: t.Iterable[str], observed: t.Container[str], views: Views) -> list[str]:
    """An error message for each machine in `p2p_gone` that is still alive."""
    found = []
    for name in names:
        seen_by = [who for who, view in views.items() if has_heard(view, name)]
        if name in observed or seen_by:
            how = "it was reached just now" if name in observed else f"{seen_by[0]} receives its heartbeats"
            found.append(f"p2p_gone has {name}, but {how}: remove it from p2p_gone, or terminate the machine first.")
    return found
