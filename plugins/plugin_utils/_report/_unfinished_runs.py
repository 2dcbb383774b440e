# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a file for each run that may change the cluster until it has a report, so that a killed run is noticed."""

import contextlib
import json
import os
import pathlib
import time
import typing as t

from ...module_utils._cluster.lease import identity
from ...module_utils._node import files, formats
from .record import _last_day, _record

FORMAT = 1
PREFIX = ".unfinished-"


def process_identity(pid: int) -> list[object]:
    """Return what distinguishes a process from any later one with the same PID."""
    holder = identity(pid)
    return [holder["boot_id"], holder["pid_start"]]


def mark(directory: str, playbook: str, pid: int) -> None:
    """Record that the process `pid` runs a playbook. A run does not depend on this, so errors are ignored."""
    record = {
        formats.KEY: FORMAT,
        "playbook": playbook,
        "started": time.time(),
        "pid": pid,
        "process": process_identity(pid),
    }
    with contextlib.suppress(OSError):
        os.makedirs(directory, exist_ok=True)
        files.write(os.path.join(directory, f"{PREFIX}{pid}.json"), json.dumps(record).encode())


class _RunningPlaybook(t.NamedTuple):
    name: str
    started: float
    pid: int


def _running(directory: str) -> list[_RunningPlaybook]:
    playbooks = []
    for path in sorted(pathlib.Path(directory).glob(f"{PREFIX}*.json")):
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            record = json.loads(path.read_bytes())
            if record["process"] == process_identity(record["pid"]):
                playbooks.append(_RunningPlaybook(str(record["playbook"]), float(record["started"]), record["pid"]))
    return playbooks


def age_of_running(directory: str, playbooks: t.Container[str]) -> float | None:
    """Return for how many seconds one of these playbooks has been running, or None if none is."""
    return max((time.time() - run.started for run in _running(directory) if run.name in playbooks), default=None)


def describe_running(directory: str, own_pid: int) -> str | None:
    """Describe another run that may still change the cluster, if there is one. It need not hold a lease."""
    for run in _running(directory):
        if run.pid != own_pid:
            return f"the {run.name} of {_last_day.clock(run.started, time.time())} (PID {run.pid})"
    return None


def describe(directory: str, own_pid: int, *, forget: bool, continues: bool = False) -> list[str]:
    """Describe the other runs without a report, and remove this run's own file unless the run `continues`.

    With `forget`, the runs that have ended are not described again. A check must leave them to the next repair.
    """
    sentences, now = [], time.time()
    for path in sorted(pathlib.Path(directory).glob(f"{PREFIX}*.json")):
        with contextlib.suppress(OSError, ValueError, LookupError, TypeError):
            record = json.loads(path.read_bytes())
            if record[formats.KEY] != FORMAT:
                continue
            is_running = record["process"] == process_identity(record["pid"])
            run = f"The {record['playbook']} of {_last_day.clock(record['started'], now)}"
            if not is_running:
                sentences.append(f"{run} was killed or failed before its report. Its work may be unfinished.")
            elif record["pid"] != own_pid:
                sentences.append(f"{run} is still running (PID {record['pid']}).")
            is_obsolete = forget or now - record["started"] > _record.KEPT_SECONDS
            is_own_and_over = record["pid"] == own_pid and not continues
            if is_own_and_over or (is_obsolete and not is_running):
                path.unlink()
    return sentences
