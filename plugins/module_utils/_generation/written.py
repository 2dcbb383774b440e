# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where our files are, and what the last generation has left there.

Each look at a node needs this, and none of the code that changes files. A node compiles all that it is sent.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .._node import files

if t.TYPE_CHECKING:
    from .states import States

STATE_FOLDER = "/var/lib/ringrift-p2p/generations"
LARGEST_FILE = 64 * 1024 * 1024
# The node's own command, see `own_command`, and our variables for it.
COMMAND = "/etc/ringrift/command"
SETTINGS = "/etc/ringrift/p2p.conf"
SECRET_SETTINGS = "/etc/ringrift/secrets.conf"
# The variables of releases that wrote the whole command.
NODE_CONF = "/etc/ringrift/node.conf"
DROP_IN = "zz-ringrift-p2p.conf"
# Where the first release kept its history, see `first_format`.
FIRST_RECORDS = "records"


def written(folder: str) -> tuple[str | None, States]:
    """The current generation, or None, and the state in which it left each path. Changes nothing.

    Raises OSError, ValueError.
    """
    records = []
    if os.path.isdir(os.path.join(folder, FIRST_RECORDS)):
        from . import first_format

        records += (first_format.read(folder) or {"records": []})["records"]
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        records += json.loads(files.read(os.path.join(folder, "history.json"), LARGEST_FILE))["records"]
    applied = [record for record in records if record["status"] == "applied"]
    left = {path: state for record in applied for path, state in record["after"].items()}
    return applied[-1]["generation"] if applied else None, left
