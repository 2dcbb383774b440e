# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Alert once a day that checks can't start or store their reports. This needs none of the other alerts' code."""

from __future__ import annotations

import contextlib
import mmap
import os
import pathlib
import time

from .._report import _reports_directory
from . import _webhook

# The file is empty. Its date is that of the last message.
STAMP = ".startup-alert"
INTERVAL = 24 * 3600.0
# One byte that is shared with Ansible's forked workers. It is set once this run has decided on its notification.
_HANDLED = mmap.mmap(-1, 1)


def mark_handled() -> None:
    """Record that this run needs no alert at its exit."""
    _HANDLED[0] = 1


def is_handled() -> bool:
    """Return whether this run has decided on its notification."""
    return bool(_HANDLED[0])


def prepare(directory: str) -> None:
    """Create the stamp while there is room for it. A full disk then still lets its date be changed."""
    stamp = pathlib.Path(directory, STAMP)
    with contextlib.suppress(OSError):
        stamp.touch(exist_ok=False)
        os.utime(stamp, (0, 0))


def send(directory: str, webhook_url: str, text: str) -> str:
    """Send the message unless one was delivered within a day, and return what has happened.

    `directory` is the folder of all reports. If it is unusable, every check sends the message.
    """
    stamp = pathlib.Path(directory, STAMP)
    with contextlib.suppress(OSError):
        if abs(time.time() - stamp.stat().st_mtime) < INTERVAL:
            return "none sent, because the chat was notified within the last day"
    try:
        _webhook.send(webhook_url, text)
    except OSError as exc:
        return f"not sent; the next check tries again: {exc}"
    _reports_directory.prepare(directory)
    with contextlib.suppress(OSError):
        stamp.touch()
        os.utime(stamp, (time.time(),) * 2)
    return "sent"
