# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a node's files, release and process with the desired state, and find which hosts file is the newest.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._node.files import FileState
from ...module_utils._node.firewall import MEMBERS_FILE
from ...module_utils._observation.schema import HostsFile, Observation
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._types import Cluster
from .._node_files import _paths
from .._observation import _failure_detector
from .._observation._facts import Observations, file_digest, file_mode, is_upstream
from ._types import NodeTarget

HOSTS_FILE_SUFFIX = "/config/distributed_hosts.yaml"
# A file only counts as newer by more than this many seconds, because the clocks of nodes and controller differ.
CLOCK_TOLERANCE = 60.0


def drift(node: str, observation: Observation, target: NodeTarget | None) -> list[Finding]:
    """Return a finding if the node's files, release or process differ from the desired state."""
    if not target:
        return []
    orchestrator, running = observation["orchestrator"], observation["running"]
    evidence = _changed_files(observation, target["files"])
    evidence += too_permissive_files(observation, target["modes"])
    release = target["release"]
    if release and orchestrator["release"] != release:
        evidence.append(f"release {orchestrator['release'] or 'none'} is installed instead of {release}")
    elif release and orchestrator["dirty"] and orchestrator["kind"] == "embedded":
        changes = orchestrator["changes"]
        evidence.append(f"files of the release were modified on the node: {', '.join(changes)}")
    revision = target["revision"]
    if revision and orchestrator["revision"] != revision:
        checked_out = str(orchestrator["revision"])[:12]
        evidence.append(f"revision {checked_out} is checked out instead of {revision[:12]}")
    if evidence:
        return [_findings.make("CONFIG_DRIFT", node, evidence)]
    planned, generation = target["generation"], running["generation"]
    if running["pid"] and planned and generation != planned:
        started_with = f"configuration generation {generation}" if generation else "its original configuration"
        evidence = [f"it was started with {started_with}, but generation {planned} is now installed"]
        return [_findings.make("RESTART_PENDING", node, evidence)]
    if runs_other_revision(observation, revision):
        started, checked_out = str(orchestrator["running_revision"])[:12], str(orchestrator["revision"])[:12]
        evidence = [f"it was started with revision {started}, but now {checked_out} is checked out"]
        return [_findings.make("RESTART_PENDING", node, evidence)]
    return []


def runs_other_revision(observation: Observation, desired: str | None) -> bool:
    """Return whether the process was started with a revision other than the desired or checked-out one.

    A checkout that updates itself also restarts itself, so it only counts if an update was requested.
    """
    orchestrator = observation["orchestrator"]
    revision = desired or (None if orchestrator["self_updating"] else orchestrator["revision"])
    started = orchestrator["running_revision"] or orchestrator["revision"]
    return bool(observation["running"]["pid"] and revision and started and started != revision)


def _changed_files(observation: Observation, planned: t.Mapping[str, str]) -> list[str]:
    present: dict[str, FileState | HostsFile] = dict(observation["files"])
    own_copy = observation["hosts_file"]
    if own_copy["path"]:
        present.setdefault(own_copy["path"], own_copy)
    evidence = []
    for path, sha256 in sorted(planned.items()):
        actual = present.get(path)
        if actual is None or not actual["exists"]:
            path_in_use = own_copy["path"] if path.endswith(HOSTS_FILE_SUFFIX) and own_copy["exists"] else None
            evidence.append(f"{path} is missing" + (f"; the orchestrator reads {path_in_use}" if path_in_use else ""))
        elif actual["sha256"] != sha256:
            note = _overwritten_by_gossip(path, actual, present) if path.endswith(HOSTS_FILE_SUFFIX) else ""
            evidence.append(f"{path} differs{note}")
    return evidence


def too_permissive_files(observation: Observation, planned: t.Mapping[str, str]) -> list[str]:
    """Describe each file with wider permissions than planned. `planned` is `{path: mode}`."""
    evidence = []
    for path, mode in sorted(planned.items()):
        actual = file_mode(observation, path)
        if actual and int(actual, 8) & ~int(mode, 8):
            evidence.append(f"{path} has mode {actual} instead of {mode}")
    return evidence


def has_modified_program(observation: Observation) -> bool:
    """Return whether the keeper or the lock guard is no longer the file that a run has written."""
    written, present = observation["written"]["files"], observation["files"]
    return any(
        written.get(path) and path in present and present[path]["sha256"] != written[path]
        for path in (_paths.KEEPER, _paths.LOCK_GUARD)
    )


def has_other_firewall_members(observation: Observation, planned: t.Mapping[str, str]) -> bool:
    """Return whether the node's firewall allows other addresses than planned. `planned` is `{path: digest}`."""
    actual = file_digest(observation, MEMBERS_FILE)
    return actual is not None and actual != planned.get(MEMBERS_FILE, actual)


def _overwritten_by_gossip(
    path: str, actual: FileState | HostsFile, present: t.Mapping[str, FileState | HostsFile]
) -> str:
    """Return a note if the hosts file is newer than the node's other files, which suggests that a peer replaced it."""
    other_times = [file["modified"] for name, file in present.items() if name != path and file["modified"]]
    written = actual["modified"] or 0.0
    if other_times and written > max(other_times) + 60.0:
        return "; it is newer than the node's other files, and gossip spreads the newest copy to all nodes"
    return ""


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
        remedy = "Check the whole cluster, which shows whether the voters have this file too."
        return [_findings.make("HOSTS_FILE_OLDER", None, [evidence], remedy=remedy, first=_catalogue.DIAGNOSE)]
    command = f"{_catalogue.FETCH_HOSTS_FILE} -l NODE"
    return [_findings.make("HOSTS_FILE_OLDER", None, [evidence], first=_findings.with_node_names(command, names[:1]))]


def _gets_gossip(observation: Observation) -> bool:
    """Return whether the node runs RingRift's orchestrator, and has joined the cluster."""
    view = observation["view"]
    return is_upstream(observation) and bool(view and view["answers"] and view["leader_id"])


def spreading_hosts_file(observations: Observations, cluster: Cluster, saved_digest: str) -> list[Finding]:
    """Return a finding for a node whose hosts file is the newest, so that RingRift will copy it to all other nodes.

    A copy of the operator's file is harmless, with or without this run's edits.
    """
    copies = {name: observation["hosts_file"] for name, observation in observations.items() if is_upstream(observation)}
    modified = {name: copy["modified"] for name, copy in copies.items() if copy["modified"]}
    newest = max(modified, key=modified.__getitem__, default=None)
    if newest is None or copies[newest]["sha256"] in (saved_digest, cluster["digest"]):
        return []
    others = [name for name in modified if name != newest]
    cutoff, digest = modified[newest] - CLOCK_TOLERANCE, copies[newest]["sha256"]
    if not others or any(modified[name] > cutoff or copies[name]["sha256"] == digest for name in others):
        return []
    command = _findings.command_on_node(["cat", str(copies[newest]["path"])])
    return [_findings.make("HOSTS_FILE_SPREADING", newest, [str(copies[newest]["path"])], first=command)]
