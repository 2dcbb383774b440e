# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes what a rollback means for leadership, and gives the node the cluster's hosts file instead of an old copy.

RingRift's orchestrators adopt the newest hosts file of any node, so no node may restore a copy on its own.
"""

from __future__ import annotations

import os
import re
import time
import typing as t

from .._node import files, hosts_digest
from .._ringrift.launch import COORDINATOR_VARIABLE, RAFT_VARIABLE
from .._starts.environment_files import as_environment, parse_environment_file
from .managed_files import SETTINGS
from .path_states import HOSTS_FILE_SUFFIX, PathState, PathStates, is_code
from .storage import Storage

_LEADERSHIP_VARIABLES = (COORDINATOR_VARIABLE, RAFT_VARIABLE)
_SETS_COORDINATOR = re.compile(rf"""^[^#\n]*\b{COORDINATOR_VARIABLE}=["']?(true|1|yes)\b""", re.I | re.M)
_COORDINATOR_LINE = re.compile(rf"""^[ \t]*(export +|Environment=)?["']?{COORDINATOR_VARIABLE}=\S*[ \t]*$\n?""", re.M)
_COORDINATOR_VALUE = re.compile(rf"""(\b{COORDINATOR_VARIABLE}=["']?)(?i:true|1|yes)\b""")
# A node adopts a peer's hosts file if that is more than 60 seconds newer than its own.
_GOSSIP_SECONDS = 61.0
# The `argument_spec` of a `HostsFileRequest`.
HOSTS_FILE_OPTIONS = {
    "path": {"type": "path", "required": True},
    "content": {"type": "str"},
    "preferred_leader": {"type": "str"},
    "modified": {"type": "float"},
}
# What a rollback can leave as it is now.
Retained = t.Literal["code", "hosts_file", "repairs", "token"]
RETAIN_OPTION = {"type": "list", "elements": "str", "choices": list(t.get_args(Retained)), "default": []}


class _HostsFileDate(t.TypedDict, total=False):
    # When `content` was last edited. The default is now.
    modified: float | None


class HostsFileRequest(_HostsFileDate):
    """The hosts file that a node should have."""

    path: str
    # If this is None, the node's own copy is used, and keeps its date.
    content: str | None
    preferred_leader: str | None


class RestoredSettings(t.TypedDict):
    """The parts of the restored files that decide whether the node leads."""

    # These are whether a hosts file is restored, and its preferred leader.
    hosts_file: bool
    preferred_leader: str | None
    # These are the managed variables that concern leadership, or None if the node will have no managed variables.
    variables: dict[str, str] | None
    # This is true if one of the node's own files gets a line back that sets the coordinator variable.
    sets_coordinator: bool
    coordinator_files: list[str]
    # This is the commit to which the checkout is moved, or None if it stays, and its branch then.
    revision: str | None
    branch: str | None


def describe(restored: PathStates, storage: Storage) -> RestoredSettings:
    """Return the settings in the `restored` files. Other files stay as they are."""
    texts = {path: _text(state, storage) for path, state in restored.items()}
    hosts_text = next((text for path, text in texts.items() if path.endswith(HOSTS_FILE_SUFFIX)), None)
    settings = texts[SETTINGS] if SETTINGS in texts else files.Files().text(SETTINGS)
    variables = as_environment(parse_environment_file(settings or ""))
    checkout = next((state for state in restored.values() if state["kind"] == "checkout"), None)
    coordinator_files = sorted(path for path, text in texts.items() if _sets_coordinator(path, text))
    return {
        "hosts_file": hosts_text is not None,
        "revision": checkout["revision"] if checkout else None,
        "branch": checkout["branch"] if checkout else None,
        "preferred_leader": hosts_digest.preferred_leader(hosts_text or ""),
        "variables": None
        if settings is None
        else {name: variables[name] for name in _LEADERSHIP_VARIABLES if name in variables},
        "sets_coordinator": bool(coordinator_files),
        "coordinator_files": coordinator_files,
    }


def _sets_coordinator(path: str, text: str | None) -> bool:
    return not os.path.basename(path).startswith(".env") and bool(_SETS_COORDINATOR.search(text or ""))


def without_deleted_coordinator(restored: PathStates, storage: Storage) -> PathStates:
    """Return the states to restore, but don't write the coordinator variable into a file that no longer mentions it.

    The operator deletes such a line to keep the node from leading after a removal, and the old copy would undo that.
    """
    states = dict(restored)
    for path, state in restored.items():
        try:
            text = _text(state, storage) or ""
        except OSError:
            # The check of the restored states reports a missing copy.
            continue
        if _sets_coordinator(path, text) and not _COORDINATOR_VALUE.search(files.Files().text(path) or ""):
            text = _COORDINATOR_VALUE.sub(r"\1", _COORDINATOR_LINE.sub("", text))
            states[path] = {**state, "sha256": storage.remember(text.encode("utf-8", "surrogateescape"))}
    return states


def requested_state(request: HostsFileRequest, own: PathState, storage: Storage) -> PathState:
    """Return the state of the requested hosts file. If `own` is not a regular file, it stays as it is."""
    own_text = _text(own, storage)
    if own_text is None:
        return own
    text = hosts_digest.with_preferred_leader(request["content"] or own_text, request["preferred_leader"] or None)
    state: PathState = {**own, "sha256": storage.remember(text.encode("utf-8", "surrogateescape"))}
    if request["content"]:
        # It must also win against copies of its predecessor that a wrong clock has dated in the future.
        now, replaced_at = time.time(), own.get("modified", 0.0)
        state["modified"] = replaced_at + _GOSSIP_SECONDS if replaced_at > now else now
        state["modified"] = request.get("modified") or state["modified"]
    return state


def without(restored: PathStates, retained: t.Container[Retained]) -> PathStates:
    """Return the states to restore, without those of the checkout or the hosts file if these are `retained`."""
    return {
        path: state
        for path, state in restored.items()
        if not (is_code(state) and "code" in retained)
        and not (path.endswith(HOSTS_FILE_SUFFIX) and "hosts_file" in retained)
    }


def _text(state: PathState, storage: Storage) -> str | None:
    return storage.content(state["sha256"]).decode("utf-8", "surrogateescape") if state["kind"] == "file" else None
