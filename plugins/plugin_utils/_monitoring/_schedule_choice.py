# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the controller has of a scheduled check. If the operator has removed or declined it, no run adds one."""

import contextlib
import os
import typing as t
from pathlib import Path

from .._base import _ownership
from . import _schedule, _schedule_job, _schedulers
from ._schedule import Controller

_AGENT = f"~/Library/LaunchAgents/{_schedule.LABEL}.plist"


class Schedule(t.NamedTuple):
    """The state of the scheduled check."""

    exists: bool = False
    # The controller has never had one, and the operator has not declined it.
    is_open: bool = False
    # Why the collection's own job can't run.
    faults: t.Sequence[str] = ()
    is_outdated: bool = False
    is_added_by_run: bool = False
    is_mac: bool = False


def _marker() -> Path:
    """Return the empty file that records the choice. It lies beside the controller's identity."""
    return Path(_ownership.IDENTITY_FILE).expanduser().with_name("schedule-chosen")


def is_scheduled() -> bool:
    """Return whether this controller has a scheduled check."""
    if os.path.exists(os.path.expanduser(_AGENT)):
        return True
    with contextlib.suppress(OSError):
        return _schedule.has_check(_schedulers.read_crontab())
    return False


def inspect(this: Controller) -> Schedule:
    """Return the state of the scheduled check."""
    if job := _schedule_job.read(this):
        return Schedule(True, False, _schedule_job.faults(job), job.origin is None, job.origin == "run", this.is_mac)
    exists = is_scheduled()
    return Schedule(exists, is_open=not (exists or _marker().exists()), is_mac=this.is_mac)


def chosen_at() -> float:
    """Return when the check was last scheduled, or 0 if that is unknown."""
    for path in (_marker(), Path(_AGENT).expanduser()):
        with contextlib.suppress(OSError):
            return path.stat().st_mtime
    return 0.0


def record() -> None:
    """Record that the operator has chosen. Raises OSError."""
    _marker().parent.mkdir(parents=True, exist_ok=True)
    _marker().touch()


def forget() -> None:
    """Let the next training schedule the check again. Raises OSError."""
    _marker().unlink(missing_ok=True)
