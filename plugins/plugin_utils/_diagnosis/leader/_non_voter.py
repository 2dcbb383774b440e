# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report a leader that is not a voter. RingRift's followers drop it twice a minute. Pure."""

from ..._findings import _findings
from ..._findings._findings import Finding
from ..._hosts_file import _file_findings
from ..._topology import _voter_change
from .._view import ClusterView

# With fewer voters, the leader's death would leave too few others to restart one for a repair.
ROOMY_VOTERS = 5


def find(view: ClusterView) -> list[Finding]:
    """Return the finding, with an odd list of voters that includes the leader."""
    leader, voters = view.plan["leader"], view.cluster["voters"]
    if not (leader and voters) or leader in voters or view.state["leader"] != leader:
        return []
    # A second leader is resolved first, because the other one may be the one that stays.
    if any(item["code"] == "LEADER_UNMANAGED" for item in view.findings):
        return []
    evidence = [f"{leader} leads, and the voters are {', '.join(voters)}"]
    host = view.cluster["hosts"].get(leader)
    reasons = _file_findings.unfit_reasons(host) if host else ["it is not in the hosts file"]
    # No change of voters may give the new ones a quorum of their own.
    if reasons or len(voters) == 1:
        evidence += [f"{leader} can't be a voter: {reason}" for reason in reasons]
        return [_findings.make("LEADER_NOT_VOTER.unfit", None, evidence, {"leader": leader})]
    names = {"leader": leader, "voters": ", ".join(_with_leader(leader, view))}
    return [_findings.make("LEADER_NOT_VOTER.unlisted", None, evidence, names)]


def _with_leader(leader: str, view: ClusterView) -> list[str]:
    voters, hosts = list(view.cluster["voters"]), view.cluster["hosts"]
    if len(voters) % 2 == 0:
        return [*voters, leader]
    others = {name: observation for name, observation in view.active.items() if name != leader}
    proposed = _voter_change.replacements(view.cluster, view.state, others, [leader])
    if len(voters) < ROOMY_VOTERS and proposed:
        return [*voters, leader, proposed[leader][0]]

    def usefulness(name: str) -> tuple[bool, bool, bool]:
        host = hosts.get(name)
        is_standby = host is not None and host["role"] == "standby_coordinator"
        return name in view.state["connected_ids"], is_standby, not (host and host["discrete_gpu"])

    dropped = min(reversed(voters), key=usefulness)
    return [*(name for name in voters if name != dropped), leader]
