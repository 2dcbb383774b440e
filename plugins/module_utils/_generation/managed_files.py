# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defines the paths of the managed files, and reads the state in which the last generation left them.

This module is separate because every observation needs it, but none of the code that changes files. A node has to
compile all the code that it imports.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._node import files

if t.TYPE_CHECKING:
    from .path_states import PathStates

STATE_FOLDER = "/var/lib/ringrift-p2p/generations"
MAX_FILE_SIZE = 64 * 1024 * 1024
# These files hold the node's original command (see `original_command`) and the managed variables for it.
COMMAND_FILE = "/etc/ringrift/command"
SETTINGS = "/etc/ringrift/p2p.conf"
SECRET_SETTINGS = "/etc/ringrift/secrets.conf"
# Releases that wrote the whole command kept their variables here.
NODE_CONF = "/etc/ringrift/node.conf"
DROP_IN = "zz-ringrift-p2p.conf"
# The first release kept its history in this subfolder (see `legacy_history`).
LEGACY_RECORDS_FOLDER = "records"


def read_current_generation(folder: str) -> tuple[str | None, PathStates]:
    """Return the current generation, or None, and the state in which the generations have left each path.

    This changes nothing. Raises OSError and ValueError.
    """
    records = []
    if os.path.isdir(os.path.join(folder, LEGACY_RECORDS_FOLDER)):
        from . import legacy_history

        records += (legacy_history.read(folder) or {"records": []})["records"]
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        records += json.loads(files.read(os.path.join(folder, "history.json"), MAX_FILE_SIZE))["records"]
    applied = [record for record in records if record["status"] == "applied"]
    path_states = {path: state for record in applied for path, state in record["after"].items()}
    return applied[-1]["generation"] if applied else None, path_states
