# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that could not be observed.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import ClusterState
from .._base import _providers, _text
from .._base._changes import TaskFailure
from .._base._host import Host
from .._base._resource_limits import NO_RESPONSE_IN_TIME
from .._findings import _findings
from .._findings._catalogue import Code
from .._findings._findings import Finding

ONLY_SSH = "The node is up and only SSH fails. Check its address, port, user and key in the hosts file, and firewalls."

TOO_SLOW = "The check of the node did not finish in time. It may be overloaded, or its connection may have stalled"
TOO_SLOW_REMEDY = "Find the processes that use its CPU or wait for a mount, and stop those that are not needed."

BLOCKED = "something blocks SSH from this machine"
BLOCKED_REMEDY = (
    "The node is up, so do not restart it. Look for a ban of this machine's address (fail2ban, sshguard), a firewall, "
    "an expired Tailscale key on either side, a changed `ssh_port`, or a stopped SSH server."
)


def find(name: str, code: Code, failure: TaskFailure, state: ClusterState) -> Finding:
    """Return the finding with this code for a node that could not be observed."""
    remedy, node = failure.cause.remedy if failure.cause else None, state["nodes"][name]
    if code == "OBSERVATION_INVALID" and NO_RESPONSE_IN_TIME in failure.message:
        # This needs no Python on the node.
        busiest = "ansible NODE -m raw -a 'uptime; ps -eo pcpu,stat,args --sort=-pcpu | head -n 20'"
        return _findings.make(
            code,
            name,
            [failure.message],
            summary=TOO_SLOW,
            remedy=TOO_SLOW_REMEDY,
            first=busiest,
            missed=node["connected"],
        )
    if not node["connected"]:
        finding = _findings.make(code, name, [failure.message], remedy=remedy, first=failure.command)
        return _findings.with_cause(finding, failure.cause)
    cause, message = failure.cause, failure.message
    if cause and cause.may_be_blocked:
        message = message.replace(cause.meaning, BLOCKED, 1)
        cause = cause._replace(meaning=BLOCKED, remedy=BLOCKED_REMEDY)
    finding = _findings.make(
        code,
        name,
        [message, f"it is connected: its heartbeats reach {_text.join_names(node['seen_by'], 4)}"],
        summary="The node is up, but cannot be checked" if code == "UNREACHABLE" else None,
        remedy=cause.remedy if cause else ONLY_SSH,
        first=failure.command,
        missed=True,
    )
    return _findings.with_cause(finding, cause)


def controller_offline(failures: t.Mapping[str, TaskFailure], members: t.Iterable[Host]) -> list[Finding]:
    """Return a finding if the controller seems to be offline: it reaches none of several nodes, and none responded.

    `failures` has the reason for each node that could not be observed.
    """
    managed = [host["name"] for host in members if _providers.is_managed(host)]
    causes = [failures[name].cause for name in managed if name in failures]
    if not len(managed) == len(causes) > 1 or any(cause and cause.node_responded for cause in causes):
        return []
    shown = sorted(failures)[:3]
    evidence = [f"{name}: {failures[name].message}" for name in shown]
    remedies = {cause.remedy if cause else None for cause in causes}
    remedy = remedies.pop() if len(remedies) == 1 else None
    finding = _findings.make("CONTROLLER_OFFLINE", None, evidence, remedy=remedy, missed=True)
    return [_findings.with_cause(finding, failures[shown[0]].cause)]
