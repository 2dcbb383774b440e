# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remember that the operator has had a scheduled check, or has declined one. No run then adds one by itself."""

import contextlib
import os
from pathlib import Path

from .._base import _ownership
from . import _schedule, _schedulers


def _marker() -> Path:
    """Return the empty file that records the choice. It lies beside the controller's identity."""
    return Path(_ownership.IDENTITY_FILE).expanduser().with_name("schedule-chosen")


def is_scheduled() -> bool:
    """Return whether this controller has a scheduled check."""
    if os.path.exists(os.path.expanduser(f"~/Library/LaunchAgents/{_schedule.LABEL}.plist")):
        return True
    with contextlib.suppress(OSError):
        return _schedule.has_check(_schedulers.read_crontab())
    return False


def is_open() -> bool:
    """Return whether this controller has never had a scheduled check, and has not declined one."""
    return not (_marker().exists() or is_scheduled())


def record() -> None:
    """Record that the operator has chosen. Raises OSError."""
    _marker().parent.mkdir(parents=True, exist_ok=True)
    _marker().touch()


def forget() -> None:
    """Let the next training schedule the check again. Raises OSError."""
    _marker().unlink(missing_ok=True)
