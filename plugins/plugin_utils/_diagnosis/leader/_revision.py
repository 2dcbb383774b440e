# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report an unmanaged leader that runs other code than the nodes, which a run elsewhere can't update. Pure.

RingRift's orchestrator determines its version once, when it starts, and reports it in `/status` as `self.version`. That
is `<branch>@<abbreviated commit>`, unless RINGRIFT_BUILD_VERSION replaces it or git fails.
"""

import collections
import re
import typing as t

from ..._base._command import Command
from ..._facts import _presence, _services, _version_text
from ..._facts._facts import has_code
from ..._findings import _catalogue, _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from ..._hosts_file._types import Cluster
from .. import _mac_commands
from .._view import ClusterView

_VERSION = re.compile(r"(?:.*@)?([0-9a-f]{7,64})")
_COMMIT = re.compile(r"[0-9a-f]{40,64}")


def find(view: ClusterView) -> list[Finding]:
    """Report an unmanaged machine whose code does not follow that of the nodes."""
    return [*_other_revision(view), *_self_updates(view)]


def _self_updates(view: ClusterView) -> list[Finding]:
    """Report a Mac whose start pulls new commits. Only a run on that Mac can read its agents."""
    findings = []
    for name, local in view.context.local_logs.items():
        if local.self_updates and name in view.members and not view.is_managed(name):
            restart = _mac_commands.restart(name)
            findings.append(_findings.make("REVISION_SKEW.mac_updates_itself", name, local.self_updates, first=restart))
    return findings


def _other_revision(view: ClusterView) -> list[Finding]:
    """Report an unmanaged leader that does not run the revision that the nodes run or will get.

    A leader whose revision is unknown is only reported by a run that updates the nodes.
    """
    leader, cluster, targets = view.leader, view.cluster, view.context.targets
    views = _presence.responding_views(view.observed)
    nodes = {name: item["orchestrator"] for name, item in view.active.items() if has_code(item)}
    nodes = {name: software for name, software in nodes.items() if not _services.holding_code(view.active[name])}
    if not (leader and nodes) or view.is_managed(leader):
        return []
    if _presence.presence_of(leader, views) not in _presence.MAY_LEAD:
        return []
    running = [software["running_revision"] or software["revision"] for software in nodes.values()]
    desired = {name: targets[name] for name in nodes if name in targets}
    requested = _most_common(target["revision"] for target in desired.values())
    revision = requested or _most_common(running)
    version = _version_text.reported(leader, view.observed)
    reported = commit_in(version)

    if not (reported and revision):
        if not requested:
            return []
        evidence = f"it reports the version {version}" if version else "the nodes can't query it for its version"
        return [_finding("REVISION_SKEW.leader_not_updated", leader, cluster, requested, evidence)]
    if any(commit and commit.startswith(reported) for commit in ([requested] if requested else running)):
        return []
    if not requested:
        evidence = f"it runs {version}, and the nodes run {revision[:12]}"
        return [_finding("REVISION_SKEW.leader_differs", leader, cluster, revision, evidence)]
    # The leader is the operator's next step only when the update has reached every node, and not just a trial one.
    is_last = set(filter(view.is_managed, view.members)) <= set(view.observed) and set(running) == {requested}
    cause: Cause = "REVISION_SKEW.only_leader_is_old" if is_last else "REVISION_SKEW.leader_not_updated"
    evidence = f"it runs {version}, and this run only moves the managed nodes to {revision[:12]}"
    return [_finding(cause, leader, cluster, revision, evidence)]


def commit_in(version: str | None) -> str | None:
    """Return the start of the commit ID in a version that an orchestrator reports, such as `main@0123abc`."""
    match = _VERSION.fullmatch(version or "")
    return match[1] if match else None


def _most_common(revisions: t.Iterable[str | None]) -> str | None:
    """Return the most frequent commit ID. Nodes report these, so anything else is ignored."""
    counts = collections.Counter(revision for revision in revisions if revision and _COMMIT.fullmatch(revision))
    return max(sorted(counts), key=counts.__getitem__, default=None)


def _finding(cause: Cause, leader: str, cluster: Cluster, revision: str | None, evidence: str) -> Finding:
    """Return the finding with the command that updates the leader to `revision`, or else to its remote's branch."""
    git = f"git -C {_mac_commands.folder_of(leader, cluster) or '<ai-service>'}"
    if _mac_commands.is_mac(leader, cluster):
        is_due = cause != "REVISION_SKEW.leader_not_updated"
        command = _mac_commands.update(leader) if is_due else _catalogue.UPDATE_ALL
        finding = _findings.make(cause, leader, [evidence], {"leader": leader}, first=command)
        if cause != "REVISION_SKEW.leader_differs":
            return finding
        return _findings.with_hint(finding, "mac_ahead")
    # A fast-forward can't lose the operator's own commits or changes on that machine.
    line = f"{git} fetch && {git} merge --ff-only {revision}" if revision else f"{git} pull --ff-only"
    instruction = f"to update it, run `{line}` on {leader}, and then restart its orchestrator"
    return _findings.make(cause, leader, [evidence, instruction], {"leader": leader}, first=Command(line, "changes"))
