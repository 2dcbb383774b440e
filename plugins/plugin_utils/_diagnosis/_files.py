# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node's files, release and process are as planned, and which hosts file is the newest. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._node.files import FileState
from ...module_utils._observation.shapes import HostsFile, Observation
from .._base import _text
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from .._hosts_file._shapes import Cluster
from .._observation import _proof
from .._observation._facts import Observations, file_mode, is_field
from ._shapes import Target

HOSTS_FILE = "/config/distributed_hosts.yaml"
# Seconds by which a file has to be newer, since nodes and controller have their own clocks.
CLOCKS_DIFFER = 60.0


def drift(node: str, observation: Observation, target: Target | None) -> list[Finding]:
    """Whether the node's files, release and process differ from the plan."""
    if not target:
        return []
    orchestrator, running = observation["orchestrator"], observation["running"]
    evidence = _changed_files(observation, target["files"])
    evidence += open_to_others(observation, target["modes"])
    release = target["release"]
    if release and orchestrator["release"] != release:
        evidence.append(f"release {orchestrator['release'] or 'none'} is installed instead of {release}")
    elif release and orchestrator["dirty"] and orchestrator["kind"] == "embedded":
        changes = orchestrator["changes"]
        evidence.append(f"files of the release have been changed on the node: {', '.join(changes)}")
    revision = target["revision"]
    if revision and orchestrator["revision"] != revision:
        checked_out = str(orchestrator["revision"])[:12]
        evidence.append(f"revision {checked_out} is checked out instead of {revision[:12]}")
    if evidence:
        return [_findings.make("CONFIG_DRIFT", node, evidence)]
    planned, generation = target["generation"], running["generation"]
    if running["pid"] and planned and generation != planned:
        evidence = [f"it runs generation {generation or 'none'}, its files are generation {planned}"]
        return [_findings.make("RESTART_PENDING", node, evidence)]
    if runs_other_code(observation, revision):
        started, checked_out = str(orchestrator["running_revision"])[:12], str(orchestrator["revision"])[:12]
        evidence = [f"it was started with revision {started}, but now {checked_out} is checked out"]
        return [_findings.make("RESTART_PENDING", node, evidence)]
    return []


def runs_other_code(observation: Observation, wanted: str | None) -> bool:
    """Whether the process was started with another revision than the one that is wanted or checked out.

    A checkout that updates itself also restarts itself, so it only counts if an update was asked for.
    """
    orchestrator = observation["orchestrator"]
    revision = wanted or (None if orchestrator["self_updating"] else orchestrator["revision"])
    started = orchestrator["running_revision"] or orchestrator["revision"]
    return bool(observation["running"]["pid"] and revision and started and started != revision)


def _changed_files(observation: Observation, planned: t.Mapping[str, str]) -> list[str]:
    present: dict[str, FileState | HostsFile] = dict(observation["files"])
    own_copy = observation["hosts_file"]
    if own_copy["path"]:
        present.setdefault(own_copy["path"], own_copy)
    found = []
    for path, sha256 in sorted(planned.items()):
        actual = present.get(path)
        if actual is None or not actual["exists"]:
            read = own_copy["path"] if path.endswith(HOSTS_FILE) and own_copy["exists"] else None
            found.append(f"{path} is missing" + (f"; the orchestrator reads {read}" if read else ""))
        elif actual["sha256"] != sha256:
            note = _overwritten_by_gossip(path, actual, present) if path.endswith(HOSTS_FILE) else ""
            found.append(f"{path} differs{note}")
    return found


def open_to_others(observation: Observation, planned: t.Mapping[str, str]) -> list[str]:
    """Files with wider permissions than planned. `planned`: {path: mode}."""
    found = []
    for path, mode in sorted(planned.items()):
        actual = file_mode(observation, path)
        if actual and int(actual, 8) & ~int(mode, 8):
            found.append(f"{path} has mode {actual} instead of {mode}")
    return found


def _overwritten_by_gossip(
    path: str, actual: FileState | HostsFile, present: t.Mapping[str, FileState | HostsFile]
) -> str:
    """A note if the hosts file is newer than the node's other files: then another node has probably replaced it."""
    others = [item["modified"] for name, item in present.items() if name != path and item["modified"]]
    written = actual["modified"] or 0.0
    if others and written > max(others) + 60.0:
        return "; it is newer than the node's other files, and gossip spreads the newest copy to all nodes"
    return ""


def older_hosts_file(observations: Observations, cluster: Cluster, digest: str, modified: float) -> list[Finding]:
    """Whether two voters have the same other hosts file, and got it after ours was last changed.

    `digest`, `modified`: of the file that the run uses.
    """
    newer: dict[str, list[str]] = {}
    for name in cluster["voters"]:
        if name not in observations:
            continue
        copy = observations[name]["hosts_file"]
        is_newer = (copy["modified"] or 0.0) > modified + CLOCKS_DIFFER
        if copy["sha256"] not in (None, digest) and is_newer:
            newer.setdefault(str(copy["sha256"]), []).append(name)
    names = max(newer.values(), key=len, default=[])
    if len(names) < _proof.WITNESSES:
        return []
    evidence = f"{_text.names(names, 12)} have a different file that is newer than {cluster['source']}"
    show = _catalogue.on_node(f"cat {observations[names[0]]['hosts_file']['path']}")
    return [_findings.make("HOSTS_FILE_OLDER", None, [evidence], first=_findings.on_nodes(show, names[:1]))]


def spreading_hosts_file(observations: Observations, cluster: Cluster) -> list[Finding]:
    """The node whose hosts file RingRift's software will copy to all others, because it is the newest."""
    copies = {name: item["hosts_file"] for name, item in observations.items() if is_field(item)}
    modified = {name: copy["modified"] for name, copy in copies.items() if copy["modified"]}
    newest = max(modified, key=modified.__getitem__, default=None)
    if newest is None or copies[newest]["sha256"] == cluster["digest"]:
        return []
    others = [name for name in modified if name != newest]
    before, digest = modified[newest] - CLOCKS_DIFFER, copies[newest]["sha256"]
    if not others or any(modified[name] > before or copies[name]["sha256"] == digest for name in others):
        return []
    show = _findings.command_on_node(["cat", str(copies[newest]["path"])])
    return [_findings.make("HOSTS_FILE_SPREADING", newest, [str(copies[newest]["path"])], first=show)]
