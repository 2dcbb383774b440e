# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that could not be observed. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import State
from .._base import _causes, _providers, _text
from .._base._host import Host
from .._findings import _findings
from .._findings._findings import Finding


def find(name: str, code: str, why: str, state: State, first: str | None) -> Finding:
    """The finding with this code. `first`: the command that helps, if there is one."""
    remedy, node = getattr(_causes.of(why), "remedy", None), state["nodes"][name]
    if not node["connected"]:
        return _findings.make(code, name, [why], remedy=remedy, first=first)
    seen = f"it is connected: its heartbeats reach {_text.names(node['seen_by'], 4)}"
    usual = "The node is up and only SSH fails. Check its address, port, user and key in the hosts file, and firewalls."
    return _findings.make(code, name, [why, seen], remedy=remedy or usual, first=first, missed=True)


def controller_offline(reasons: t.Mapping[str, str], members: t.Iterable[Host]) -> list[Finding]:
    """Whether the controller seems to have no network: it reaches none of several nodes, and no node says why.

    `reasons`: {node: why it could not be observed}.
    """
    managed = [host["name"] for host in members if _providers.managed(host)]
    causes = [_causes.of(reasons[name]) for name in managed if name in reasons]
    if not len(managed) == len(causes) > 1 or any(cause and cause.on_node for cause in causes):
        return []
    evidence = [f"{name}: {why}" for name, why in sorted(reasons.items())][:3]
    remedies = {cause.remedy if cause else None for cause in causes}
    remedy = remedies.pop() if len(remedies) == 1 else None
    return [_findings.make("CONTROLLER_OFFLINE", None, evidence, remedy=remedy, missed=True)]
