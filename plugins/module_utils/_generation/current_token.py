# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a rollback from writing an earlier cluster token, which the operator may have replaced after a leak."""

from __future__ import annotations

import re

from .._node import secrets
from .._ringrift.launch import TOKEN_VARIABLE
from .path_states import PathStates
from .storage import Storage

# The pattern matches a token in a unit, a script or a file of variables. A reference to a variable is no token.
_ASSIGNED = re.compile(rf"""((?:\b{TOKEN_VARIABLE}=|--auth-token[= ]+)["']?)([^\s"'$`;\\][^\s"';]*)""".encode())


def kept(restored: PathStates, storage: Storage) -> PathStates:
    """Return the states to restore, with the token that the node has now in place of any earlier one."""
    states = dict(restored)
    for path, state in restored.items():
        if state["kind"] != "file":
            continue
        try:
            earlier = storage.content(state["sha256"])
        except OSError:
            # The check of the restored states reports a missing copy.
            continue
        if path.endswith(secrets.TOKEN_FILES):
            # An earlier release reads the token from another file, which may have to be created.
            token = b"" if _content(path, storage) else _token_file(restored, storage)
            if token:
                states[path] = {**state, "sha256": storage.remember(token + b"\n")}
            else:
                del states[path]
        elif _ASSIGNED.search(earlier):
            assigned = _ASSIGNED.search(_content(path, storage))
            token = assigned[2] if assigned else _token_file(restored, storage)
            if token:
                states[path] = {**state, "sha256": storage.remember(_with_token(earlier, token))}
    return states


def _with_token(content: bytes, token: bytes) -> bytes:
    return _ASSIGNED.sub(lambda match: match[1] + token, content)


def _content(path: str, storage: Storage) -> bytes:
    state = storage.state_of(path)
    return storage.content(state["sha256"]) if state["kind"] == "file" else b""


def _token_file(restored: PathStates, storage: Storage) -> bytes:
    """Return the token in the node's token file. That lies in the same folder as the managed files."""
    folder = secrets.TOKEN_FILES[0].rpartition("/")[0]
    root = next((path.rpartition(folder)[0] for path in restored if f"{folder}/" in path), "")
    return next(filter(None, (_content(f"{root}{path}", storage).strip() for path in secrets.TOKEN_FILES)), b"")
