# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a node's files and process with the desired state. Pure."""

import typing as t

from ....module_utils._node.files import FileState
from ....module_utils._node.firewall import MEMBERS_FILE
from ....module_utils._observation.schema import HostsFile, Observation
from ....module_utils._ringrift.layout import HOSTS_FILE
from ..._desired import _paths
from ..._facts._facts import file_digest, file_mode, has_code
from ..._findings import _findings
from ..._findings._findings import Finding
from .._types import NodeTarget
from .._view import NodeView, for_each_node
from ._checkout import describe_stale_files

HOSTS_FILE_SUFFIX = f"/{HOSTS_FILE}"


@for_each_node
def find(node: NodeView) -> list[Finding]:
    """Report files or a process that differ from the desired state."""
    target = node.view.context.targets.get(node.name)
    if not target:
        return []
    keeps_hosts_file = has_code(node.observation) or node.view.context.older_hosts_file
    if node.connected and keeps_hosts_file and not target["asked"]:
        # RingRift's software copies the hosts file from node to node.
        files = {path: digest for path, digest in target["files"].items() if not path.endswith(HOSTS_FILE_SUFFIX)}
        target = {**target, "files": files}
    return _drift(node.name, node.observation, target)


def _drift(node: str, observation: Observation, target: NodeTarget) -> list[Finding]:
    orchestrator, running = observation["orchestrator"], observation["running"]
    evidence = _changed_files(observation, target["files"])
    evidence += too_permissive_files(observation, target["modes"])
    revision = target["revision"]
    if revision and orchestrator["revision"] != revision:
        checked_out = str(orchestrator["revision"])[:12]
        update = f"revision {checked_out} is checked out instead of {revision[:12]}"
        return [_findings.make("CONFIG_DRIFT.update", node, [update, *evidence])]
    if revision and orchestrator["stale_files"]:
        return [_findings.make("CONFIG_DRIFT.update", node, [describe_stale_files(orchestrator), *evidence])]
    # NO_WORK.other_branch reports this for a worker that runs.
    if (version := target.get("version")) and (revision or not running["pid"]):
        evidence.insert(0, f"it needs the version text {version}")
    if evidence:
        return [_findings.make("CONFIG_DRIFT.files", node, evidence)]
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
    # A checkout only moves while its orchestrator is stopped, even to the commit that the process runs.
    is_mixed = desired and (orchestrator["stale_files"] or orchestrator["revision"] != desired)
    return bool(observation["running"]["pid"] and revision and started and (started != revision or is_mixed))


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
