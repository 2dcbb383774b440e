# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that could not be observed.

All functions are pure.
"""

import typing as t

from ..._base import _text
from ..._base._changes import TaskFailure
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._view import ClusterView
from . import _tailscale

BLOCKED = "something blocks SSH from this machine"
BLOCKED_REMEDY = (
    "The node is up, so do not restart it. Look for a ban of this machine's address (fail2ban, sshguard), a firewall, "
    "an expired Tailscale key on either side, a changed `ssh_port`, or a stopped SSH server."
)


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node that could not be observed."""
    for name, failure in _failures(view).items():
        node, cause, evidence = view.state["nodes"][name], failure.cause, [failure.message]
        if node["connected"]:
            if cause and cause.may_be_blocked:
                evidence = [failure.message.replace(cause.meaning, BLOCKED, 1)]
                cause = cause._replace(meaning=BLOCKED, remedy=BLOCKED_REMEDY)
            evidence.append(f"it is connected: its heartbeats reach {_text.join_names(node['seen_by'], 4)}")
        else:
            evidence += _tailscale.last_contact(name, view)
        cause_name: Cause = "UNREACHABLE.connected" if node["connected"] else "UNREACHABLE.silent"
        if name in view.context.invalid:
            is_late = name in view.context.timed_out
            cause_name = "OBSERVATION_INVALID.too_slow" if is_late else "OBSERVATION_INVALID.malformed"
        finding = _findings.make(cause_name, name, evidence, first=failure.command, missed=node["connected"])
        yield _findings.with_cause(finding, cause)


def _failures(view: ClusterView) -> dict[str, TaskFailure]:
    invalid, unreachable = view.context.invalid, view.context.unreachable
    return {
        name: TaskFailure(invalid[name]) if name in invalid else unreachable[name] for name in sorted(view.unobserved)
    }


def controller_offline(view: ClusterView) -> Finding | None:
    """Return a finding if the controller seems to be offline: it reaches none of several nodes, and none responded."""
    failures, managed = _failures(view), list(filter(view.is_managed, view.members))
    causes = [failures[name].cause for name in managed if name in failures]
    if not len(managed) == len(causes) > 1 or any(cause and cause.node_responded for cause in causes):
        return None
    evidence = [f"{name}: {failure.message}" for name, failure in failures.items()][:3]
    finding = _findings.make("CONTROLLER_OFFLINE", None, evidence, missed=True)
    explained = _findings.with_cause(finding, causes[0])
    has_one_remedy = len({cause.remedy if cause else None for cause in causes}) == 1
    return explained if has_one_remedy else {**explained, "remedy": finding["remedy"]}
