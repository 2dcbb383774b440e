# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the contradictions in the hosts file, and copies of it that are newer than the operator's. Pure."""

import typing as t

from ....module_utils._observation.schema import HostsFile, Observation
from ..._base import _text
from ..._facts import _failure_detector
from ..._facts._facts import Observations, has_code
from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding
from ..._hosts_file import _file_findings
from ..._hosts_file._types import Cluster
from .._view import ClusterView

# A file only counts as newer by more than this many seconds, because the clocks of nodes and controller differ.
CLOCK_TOLERANCE = 60.0


def find(view: ClusterView) -> list[Finding]:
    """Report what the parser has found in the hosts file, and whether the nodes have a newer one."""
    findings = [finding.copy() for finding in view.cluster["findings"] if not _is_refuted(finding, view)]
    newer = view.context.older_hosts_file or _spreading_hosts_file(
        view.active, view.cluster, view.context.saved_digest, view.context.saved_at
    )
    return [*findings, *newer]


def _is_refuted(finding: Finding, view: ClusterView) -> bool:
    """Return whether a voter is reported as unfit only for `nat_blocked`, although other nodes just connected to it."""
    name, nat = finding["node"] or "", view.plan["nat"]
    if finding["code"] != "VOTER_UNFIT" or name not in nat or nat[name]["observed"] is not False:
        return False
    return not _file_findings.unfit_reasons({**view.cluster["hosts"][name], "nat_blocked": False})


def older_hosts_file(
    observations: Observations, outside: t.Mapping[str, HostsFile], cluster: Cluster, digest: str, modified: float
) -> list[Finding]:
    """Return a finding if two voters have the same different hosts file, and got it after the run's file last changed.

    `outside` has the files of voters outside the limit. `digest` and `modified` describe the run's file on disk. A copy
    that only has the run's own edits, such as the requested leader, is not different. If the files of too few voters
    are known, RingRift's workers count too if they follow a leader: gossip has given them the voters' file, and would
    spread one that the run writes.
    """
    copies = {**outside, **{name: observation["hosts_file"] for name, observation in observations.items()}}
    witnesses = [name for name in cluster["voters"] if name in copies]
    if len(witnesses) < _failure_detector.MIN_WITNESSES:
        witnesses += [name for name, item in observations.items() if name not in witnesses and _gets_gossip(item)]
    newer: dict[str, list[str]] = {}
    for name in witnesses:
        copy = copies[name]
        is_newer = (copy["modified"] or 0.0) > modified + CLOCK_TOLERANCE
        if copy["sha256"] not in (None, digest, cluster["digest"]) and is_newer:
            newer.setdefault(str(copy["sha256"]), []).append(name)
    names = max(newer.values(), key=len, default=[])
    if len(names) < _failure_detector.MIN_WITNESSES:
        return []
    evidence = f"{_text.join_names(names, 12)} have a different file that is newer than {cluster['source']}"
    if set(names).isdisjoint(cluster["voters"]):
        # New workers may share an outdated copy, which must not replace the operator's file.
        return [_findings.make("HOSTS_FILE_OLDER.than_workers", None, [evidence])]
    command = _findings.on_nodes(_catalogue.FETCH_HOSTS_FILE.limited_to("NODE"), names[:1])
    return [_findings.make("HOSTS_FILE_OLDER.than_voters", None, [evidence], first=command)]


def _gets_gossip(observation: Observation) -> bool:
    """Return whether the node runs RingRift's orchestrator, and has joined the cluster."""
    view = observation["view"]
    return has_code(observation) and bool(view and view["answers"] and view["leader_id"])


def _spreading_hosts_file(
    observations: Observations, cluster: Cluster, saved_digest: str, saved_at: float
) -> list[Finding]:
    """Return a finding for a node whose hosts file is the newest, so that RingRift will copy it to all other nodes.

    A copy of the operator's file is harmless, with or without this run's edits. So is an older file.
    """
    copies = {name: observation["hosts_file"] for name, observation in observations.items() if has_code(observation)}
    modified = {name: copy["modified"] for name, copy in copies.items() if copy["modified"]}
    newest = max(modified, key=modified.__getitem__, default=None)
    if newest is None or copies[newest]["sha256"] in (saved_digest, cluster["digest"]) or modified[newest] < saved_at:
        return []
    others = [name for name in modified if name != newest]
    cutoff, digest = modified[newest] - CLOCK_TOLERANCE, copies[newest]["sha256"]
    if not others or any(modified[name] > cutoff or copies[name]["sha256"] == digest for name in others):
        return []
    command = _findings.command_on_node(["cat", str(copies[newest]["path"])], "reads")
    return [_findings.make("HOSTS_FILE_SPREADING", newest, [str(copies[newest]["path"])], first=command)]
