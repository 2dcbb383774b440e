# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remembers when a run or the operator last stopped or restarted the orchestrator.

Like systemd's counter of restarts, the crashes in the keeper's journal only count from then on. The time of a
run's last restart is also kept separately, because anything that calls `systemctl restart` looks like the operator.
"""

from __future__ import annotations

import contextlib
import json
import os
import time

from .._generation.managed_files import RECORDS_FOLDER
from .._node import files, formats

FORMAT = 1
FILE, RUN_FILE = "requested.json", "requested-by-run.json"


def note(folder: str = RECORDS_FOLDER, by_run: bool = False) -> None:
    """Store the current time. Without the record, a diagnosis only reports earlier crashes for longer."""
    with contextlib.suppress(OSError):
        if os.path.isdir(folder):
            content = json.dumps({formats.KEY: FORMAT, "time": time.time()})
            for name in (FILE, RUN_FILE) if by_run else (FILE,):
                files.write(os.path.join(folder, name), content.encode(), 0o644)


def last(folder: str = RECORDS_FOLDER, by_run: bool = False) -> float | None:
    """Return the stored time, or None if there is none."""
    with contextlib.suppress(OSError, ValueError, KeyError, TypeError, AttributeError):
        stored = json.loads(files.read(os.path.join(folder, RUN_FILE if by_run else FILE)))
        formats.check_version(stored, FORMAT)
        return float(stored["time"])
    return None
