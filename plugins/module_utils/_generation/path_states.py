# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the state of a managed path, and compares two states. The functions are pure."""

from __future__ import annotations

import os
import typing as t

from .._node import secrets
from .._release.layout import STORE
from .._ringrift.layout import HOSTS_FILE

ChangeKind = t.Literal["unchanged", "created", "changed", "removed"]
DiffFlag = t.Literal["sensitive", "brief", "seeds"]
DIFF_FLAGS: tuple[DiffFlag, ...] = ("sensitive", "brief", "seeds")


class _RequiredStateKeys(t.TypedDict):
    # A path of kind `other` is never replaced. A `lost` path is skipped, because an earlier release deleted its backup.
    kind: t.Literal["file", "link", "checkout", "absent", "other", "lost"]


class PathState(_RequiredStateKeys, total=False):
    """The state of a path: a file, a link, a git checkout, or nothing."""

    # These keys describe a file. The mode is octal text, such as "0644".
    sha256: str
    mode: str
    uid: int
    gid: int
    # Only a hosts file has its modification time here, because gossip spreads the newest copy to all nodes.
    modified: float
    # This is the target of a link.
    target: str
    # These keys describe a git checkout. The branch is None if HEAD is detached.
    revision: str
    branch: str | None
    # This marks a checkout in which files remain from another commit.
    mixed: bool
    # This describes a path of kind `other`, for example "directory".
    what: str
    # If this is set, a diff never shows the content.
    sensitive: bool
    # If this is set, a diff shows only digests.
    brief: bool
    # This marks source code in which the collection only edits seed lists. A diff shows only those lists.
    seeds: bool


class Diff(t.TypedDict):
    """A diff in Ansible's format."""

    before_header: str
    after_header: str
    before: str
    after: str


# This maps each path to its state.
PathStates = dict[str, PathState]

HOSTS_FILE_SUFFIX = f"/{HOSTS_FILE}"
ABSENT: PathState = {"kind": "absent"}
UNIT_FOLDERS = ("/etc/systemd/system/", "/usr/lib/systemd/system/", "/lib/systemd/system/", "/run/systemd/system/")


def on_branch(state: PathState, branch: str | None) -> PathState:
    """Return the state of a checkout on this branch, if one is given. `HEAD` stands for no branch, as in git."""
    return (
        {**state, "branch": None if branch == "HEAD" else branch} if branch and state["kind"] == "checkout" else state
    )


def is_environment(state: PathState) -> bool:
    """Return whether a path is the link to an environment that a run has built."""
    return state["kind"] == "link" and state["target"].startswith(f"{STORE}/")


def is_code(state: PathState) -> bool:
    """Return whether a path is a checkout or its environment. These two only change together."""
    return state["kind"] == "checkout" or is_environment(state)


def are_equal(path: str, first: PathState, second: PathState) -> bool:
    """Return whether two states of `path` are equal. Two links are equal if they point to the same absolute path.

    `first` is the current state. If only that is a mixed checkout, it has to be switched even to its own commit.
    """
    if first["kind"] != second["kind"] or (first.get("mixed") and not second.get("mixed")):
        return False
    if first["kind"] == "link":
        return link_target(path, first) == link_target(path, second)
    return all(
        first.get(key) == second.get(key) for key in ("sha256", "mode", "uid", "gid", "what", "revision", "branch")
    )


def link_target(path: str, state: PathState) -> str:
    """Return the absolute path that a link at `path` points to."""
    return os.path.normpath(os.path.join(os.path.dirname(path), state["target"]))


def changed_paths(before: PathStates, after: PathStates) -> list[str]:
    """Return the paths whose states differ."""
    return [path for path in after if not are_equal(path, before[path], after[path])]


def change_kind(path: str, before: PathState, after: PathState) -> ChangeKind:
    """Return what happens to `path`."""
    if are_equal(path, before, after):
        return "unchanged"
    if before["kind"] == "absent":
        return "created"
    return "removed" if after["kind"] == "absent" else "changed"


def needs_daemon_reload(paths: t.Iterable[str]) -> bool:
    """Return whether systemd must reload its units after these paths have changed."""
    return any(path.startswith(UNIT_FOLDERS) for path in paths)


def diff(path: str, before: PathState, after: PathState, content: t.Callable[[str], bytes]) -> Diff:
    """Build the diff between two states. `content` returns the stored bytes for a digest."""
    sensitive, brief, seeds = (bool(before.get(flag) or after.get(flag)) for flag in DIFF_FLAGS)

    def render(state: PathState, label: str) -> str:
        if state["kind"] == "link":
            return f"link to {state['target']}\n"
        if state["kind"] == "checkout":
            note = ", with files of another commit" if state.get("mixed") and label == "current" else ""
            return f"{state['revision']} ({state['branch'] or 'detached'}){note}\n"
        if state["kind"] != "file":
            return ""
        if sensitive:
            return f"(sensitive, {label})\n"
        if seeds:
            from .._release.seed_edit import format_seed_lists

            return format_seed_lists(content(state["sha256"]))
        try:
            text = None if brief else content(state["sha256"]).decode("utf-8")
        except UnicodeDecodeError:
            text = None
        if text is None:
            return f"(sha256 {state['sha256']})\n"
        # In supervisord's configuration, `name=value` lines are settings rather than variables.
        return secrets.mask_text(text) if path.endswith("/supervisord.conf") else secrets.mask_assignments(text)

    texts = [render(before, "current"), render(after, "desired")]
    if texts[0] == texts[1] and before.get("sha256") != after.get("sha256"):
        texts[1] += "(only hidden values differ)\n"
    headers = [_header(path, state) for state in (before, after)]
    return {"before_header": headers[0], "after_header": headers[1], "before": texts[0], "after": texts[1]}


def _header(path: str, state: PathState) -> str:
    if state["kind"] == "file":
        return f"{path} (mode {state['mode']}, owner {state['uid']}:{state['gid']})"
    return f"{path} ({state['kind']})"


# Each file in `_CALL_ORDER` runs or reads those before it. The other files in this folder are written first, and files
# elsewhere last.
_MANAGED_FOLDER = "/etc/ringrift/"
_CALL_ORDER = ("keeper", "start", "on-start")
_UNDO_PROGRAM = "undo.pyz"


def in_safe_order(changes: PathStates) -> list[tuple[str, PathState]]:
    """Return changes in an order that leaves a node able to start after any of them, as after a power cut.

    A file is written before the files that refer to it, and removed after them. The undo program is removed last.
    """

    def position(change: tuple[str, PathState]) -> tuple[int, int]:
        path, state = change
        _prefix, is_managed, name = path.rpartition(_MANAGED_FOLDER)
        if state["kind"] == "checkout":
            # A checkout comes first, because it is the most likely to fail.
            return 0, 0
        if not is_managed:
            return (3, 0) if state["kind"] == "absent" else (2, 0)
        depth = -1 if name == _UNDO_PROGRAM else _CALL_ORDER.index(name) + 1 if name in _CALL_ORDER else 0
        return (4, -depth) if state["kind"] == "absent" else (1, depth)

    return sorted(changes.items(), key=position)
