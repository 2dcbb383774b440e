# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a worker from claiming new work, so that it becomes free for its restart.

RingRift's worker claims nothing, and its leader pushes nothing to it, while any process has `train_` in its command
line. A cordon is such a process. It only sleeps, so it ends by itself if the controller does not renew it. It is no
Python process, so neither the orchestrator's cleaners nor the job check take it for a job.
"""

from __future__ import annotations

import shutil
import signal
import subprocess
import typing as t

from .._node import procfs

# A program that combines several tools, such as BusyBox, chooses one by the last part of this name.
NAME = "ringrift-p2p-train_cordon/sleep"
#: A cordon ends this long after the controller has last renewed it.
LIFETIME_SECONDS = 900


def processes(proc_root: str = "/proc") -> list[int]:
    """Return the PIDs of this node's cordons."""
    return [pid for pid in procfs.pids(proc_root) if (procfs.arguments(pid, proc_root) or [""])[0] == NAME]


def start() -> None:
    """Start a cordon that outlives the connection. Raises OSError."""
    subprocess.Popen(
        [NAME, str(LIFETIME_SECONDS)],
        executable=shutil.which("sleep") or "/bin/sleep",
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
        cwd="/",
        start_new_session=True,
    )


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_cordon`."""
    earlier, is_desired = {pid: procfs.start_ticks(pid) for pid in processes()}, parameters["state"] == "present"
    try:
        # The new process starts first, so that a renewal leaves no gap.
        if is_desired and not check_mode:
            start()
        for pid, ticks in earlier.items():
            if ticks is not None and not check_mode:
                procfs.signal_process(pid, ticks, signal.SIGKILL)
    except OSError as error:
        return {"changed": False, "failed": True, "msg": f"The cordon could not be changed: {error}."}
    return {"changed": is_desired != bool(earlier)}
