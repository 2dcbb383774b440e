# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes that could not be observed.

All functions are pure.
"""

import typing as t

from ....module_utils._node import address
from ..._base import _text
from ..._base._changes import TaskFailure
from ..._facts import _silence
from ..._findings import _findings
from ..._findings._catalogue import DIAGNOSE, Cause
from ..._findings._findings import Finding
from ..._topology._tailscale_addresses import ADDRESS_KEY
from .._view import ClusterView
from . import _tailscale

BLOCKED = "something blocks SSH from this machine"
BLOCKED_REMEDY = (
    "The node is up, so do not restart it. Look for a ban of this machine's address (fail2ban, sshguard), a firewall, "
    "an expired Tailscale key on either side, a changed `ssh_port`, or a stopped SSH server."
)


def find(view: ClusterView) -> t.Iterator[Finding]:
    """Report each node that could not be observed."""
    cut_off = _cut_off_nodes(view)
    if cut_off and (problem := view.context.tailscale.problem()):
        evidence = [problem[0], f"so SSH can't reach {_text.join_names(cut_off, 4)}"]
        finding = _findings.make("OVERLAY_DOWN.controller", None, evidence, missed=True)
        yield _explained(finding, *problem)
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
        yield _with_answer_of_tailscale(_findings.with_cause(finding, cause), name, view)


def _uses_tailscale(name: str, view: ClusterView) -> bool:
    """Return whether SSH has failed, and runs over Tailscale."""
    has_failed = name in view.context.unreachable and name not in view.context.invalid
    return has_failed and _silence.uses_tailscale(view.cluster["hosts"][name])


def _cut_off_nodes(view: ClusterView) -> list[str]:
    """Return the nodes that SSH can't reach, because the controller is not on Tailscale."""
    nodes = sorted(view.unobserved) if view.context.tailscale.problem() else []
    return [name for name in nodes if _uses_tailscale(name, view)]


def _with_answer_of_tailscale(finding: Finding, name: str, view: ClusterView) -> Finding:
    """Let the finding about a node lead with what Tailscale knows about it."""
    if not _uses_tailscale(name, view):
        return finding
    if problem := view.context.tailscale.problem():
        return _explained(finding, *problem)
    if identity := _tailscale.new_identity(name, view):
        host, (ip_address, dns_name) = view.cluster["hosts"][name], identity
        edits = [f"`ssh_host: {ip_address if address.is_ip_address(host['ssh_host'] or '') else dns_name}`"]
        edits += [f"`{ADDRESS_KEY}: {ip_address}`"] if host["entry"].get(ADDRESS_KEY) else []
        remedy = (
            f"Check in Tailscale's admin console that {dns_name} is this machine, because any machine can take a name. "
            f"If so, set {' and '.join(edits)} in its entry, and run `stabilize`."
        )
        return _explained(finding, f"it seems to have joined Tailscale anew, as {dns_name} at {ip_address}", remedy)
    if _tailscale.has_expired(name, view):
        remedy = "Extend its key in Tailscale's admin console, and disable its key expiry there. Then check again."
        return _explained(finding, "its Tailscale key has expired", remedy)
    return {**finding, "evidence": [*finding["evidence"], *view.context.tailscale.warnings()]}


def _explained(finding: Finding, meaning: str, remedy: str) -> Finding:
    evidence = list(dict.fromkeys([meaning, *finding["evidence"]]))
    explained = _findings.with_command({**finding, "evidence": evidence, "remedy": remedy}, DIAGNOSE)
    return {**explained, "cause": {"meaning": meaning, "remedy": remedy}}


def _failures(view: ClusterView) -> dict[str, TaskFailure]:
    invalid, unreachable = view.context.invalid, view.context.unreachable
    return {
        name: TaskFailure(invalid[name]) if name in invalid else unreachable[name] for name in sorted(view.unobserved)
    }


def controller_offline(view: ClusterView) -> Finding | None:
    """Return a finding if the controller seems to be offline."""
    failures, managed = _failures(view), list(filter(view.is_managed, view.members))
    if not _silence.is_controller_offline(view.cluster, failures, view.context.has_cluster):
        return None
    causes = [failures[name].cause for name in managed]
    evidence = [f"{name}: {failure.message}" for name, failure in failures.items()][:3]
    finding = _findings.make("CONTROLLER_OFFLINE", None, evidence, missed=True)
    if _cut_off_nodes(view) and (problem := view.context.tailscale.problem()):
        return _explained(finding, *problem)
    if any(_tailscale.has_expired(name, view) or _tailscale.new_identity(name, view) for name in managed):
        # Keys of the same age expire together, and each node's finding has that cause.
        return None
    finding["evidence"] += view.context.tailscale.warnings()
    explained = _findings.with_cause(finding, causes[0])
    has_one_remedy = len({cause.remedy if cause else None for cause in causes}) == 1
    return explained if has_one_remedy else {**explained, "remedy": finding["remedy"]}
