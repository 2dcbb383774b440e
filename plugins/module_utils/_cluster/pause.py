# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pause file on the voters, which prevents all runs from changing anything.

It is written to a quorum of the voters, so every run that reaches a quorum finds it. It is stored next to the
generations rather than next to the lease, because it must survive a reboot.
"""

from __future__ import annotations

import json
import os
import typing as t

from .._node import files, formats


class Pause(t.TypedDict):
    """Who has paused the runs, why, and since when."""

    who: str
    why: str
    # The time is in UTC, in ISO 8601 format.
    since: str


PATH = "/var/lib/ringrift-p2p/paused.json"
KEYS = ("who", "why", "since")
# A file in any format pauses runs, even one from a later release.
FORMAT = 1
MAX_FILE_SIZE = 64 * 1024
UNREADABLE: Pause = {"who": "somebody", "why": "the pause file is not valid", "since": ""}


def parse(content: bytes | str) -> Pause:
    """Parse the content of a pause file. An invalid file also pauses runs, because somebody created it on purpose."""
    try:
        stored = json.loads(content)
    except (ValueError, RecursionError):
        stored = None
    if not isinstance(stored, dict) or not all(isinstance(stored.get(key), str) for key in KEYS):
        return UNREADABLE.copy()
    return {"who": stored["who"], "why": stored["why"], "since": stored["since"]}


def read(path: str) -> Pause | None:
    """Read the pause in a file, or return None if there is no file. Raises OSError."""
    try:
        return parse(files.read(path, MAX_FILE_SIZE))
    except FileNotFoundError:
        return None


def write(path: str, pause: Pause) -> None:
    """Write the pause atomically. Raises OSError."""
    files.make_folders(os.path.dirname(path))
    content = json.dumps({**pause, formats.KEY: FORMAT}, indent=1, sort_keys=True)
    files.write(path, f"{content}\n".encode(), mode=0o644)


def remove(path: str) -> None:
    """Remove the pause file, and its folder if that is empty. Raises OSError."""
    files.remove(path)
    files.remove_empty_folder(os.path.dirname(path))
