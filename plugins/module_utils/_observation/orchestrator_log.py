# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search the orchestrator's log, which is in a file or in systemd's journal."""

from __future__ import annotations

import contextlib
import functools
import os
import re
import stat
import time
import typing as t

from .._node import command, procfs
from .._ringrift.layout import USUAL_LOGS
from .observed_node import ObservedNode

# This many bytes at the end of a log file are searched.
LOG_BYTES = 2 * 1024 * 1024
JOURNAL_TIMEOUT = 3.0
_TIMESTAMP = re.compile(r"(\d{4})-(\d\d)-(\d\d)[ T](\d\d):(\d\d):(\d\d)")


def open_files(node: ObservedNode) -> list[str]:
    """Return the files to which the running orchestrator writes its output. A deleted one has its path in `/proc`."""
    outputs = [f"/proc/{node.main['pid']}/fd/{number}" for number in (2, 1)] if node.main else []
    deleted = [path for path in _deleted_logs(node) if path in outputs]
    return [*_existing(node, map(node.files.link, outputs)), *deleted]


def _existing(node: ObservedNode, paths: t.Iterable[str | None]) -> list[str]:
    return [path for path in dict.fromkeys(paths) if path and path.startswith("/") and node.files.is_file(path)]


@functools.lru_cache(maxsize=1)
def _deleted_logs(node: ObservedNode) -> list[str]:
    """Return a descriptor for each deleted log that the running orchestrator still writes to."""
    if not node.main:
        return []
    folder = f"/proc/{node.main['pid']}/fd"
    logs: dict[str, str] = {}
    for number in node.files.names(folder):
        path = f"{folder}/{number}"
        target = node.files.link(path) or ""
        if target.endswith(" (deleted)" if number in ("1", "2") else ".log (deleted)"):
            with contextlib.suppress(OSError):
                # The link is only writable if the process has opened the file for writing.
                if os.lstat(node.files.real(path)).st_mode & stat.S_IWUSR and os.path.isfile(node.files.real(path)):
                    logs.setdefault(target, path)
    return list(logs.values())


def _deleted_tail(node: ObservedNode, path: str, containing: str) -> list[str]:
    """Return the last lines of a deleted log. `Files` resolves each link by name, so it can't reach one."""
    with contextlib.suppress(OSError), open(os.open(node.files.real(path), os.O_RDONLY | os.O_NONBLOCK), "rb") as log:
        status = os.fstat(log.fileno())
        if stat.S_ISREG(status.st_mode) and not status.st_nlink:
            log.seek(max(0, status.st_size - LOG_BYTES))
            return [line for line in log.read(LOG_BYTES).decode("utf-8", "replace").splitlines() if containing in line]
    return []


def search(node: ObservedNode, text: str, max_age: float) -> list[str]:
    """Return the recent lines that contain a text, without masking them. Raises TimeoutError.

    A line without a readable time counts as recent.
    """
    lines = [line for log in _file_logs(node, text) for line in log]
    oldest = time.time() - max_age
    lines = [line for line in lines if (time_of(line) or oldest) >= oldest]
    if not (lines or open_files(node)):
        lines = [line for line in from_systemd(node, f"--since=-{max_age:.0f}s", f"--grep={text}") if text in line]
    return list(dict.fromkeys(lines))


def recent_logs(node: ObservedNode, pattern: str, max_age: float) -> list[list[str]]:
    """Return the last lines of each log, without masking them. Raises TimeoutError.

    If the process writes to no file, these include the recent lines of systemd's journal that match the pattern.
    """
    journal = [] if open_files(node) else from_systemd(node, f"--since=-{max_age:.0f}s", f"--grep={pattern}")
    return [*_file_logs(node), journal]


def _file_logs(node: ObservedNode, containing: str = "") -> list[list[str]]:
    others = [mechanism.log_file for mechanism in node.startup.mechanisms]
    paths = _existing(node, [*open_files(node), *others, *(f"{node.path}/{name}" for name in USUAL_LOGS)])
    deleted = [_deleted_tail(node, path, containing) for path in _deleted_logs(node)]
    return [*(node.files.tail(path, LOG_BYTES, LOG_BYTES, containing) for path in paths), *deleted]


def adopt_time_zone(node: ObservedNode) -> None:
    """Make `time_of` use the orchestrator's time zone. It logs local times, and may have a `TZ` that SSH lacks."""
    zone = node.environment.get("TZ")
    if node.environment and zone != os.environ.get("TZ"):
        os.environ.pop("TZ", None)
        os.environ.update({} if zone is None else {"TZ": zone})
        time.tzset()


def time_of(line: str) -> float | None:
    """Return the time in a log line, or None if it has none."""
    match = _TIMESTAMP.search(line)
    with contextlib.suppress(OverflowError, ValueError):
        if match:
            year, month, day, hour, minute, second = map(int, match.groups())
            return time.mktime((year, month, day, hour, minute, second, 0, 0, -1))
    return None


def from_systemd(node: ObservedNode, *filters: str) -> list[str]:
    """Return lines of the orchestrator's unit in systemd's journal. Raises TimeoutError."""
    unit = (procfs.unit_of(node.main.get("cgroup")) if node.main else None) or node.service
    argv = ["journalctl", f"--unit={unit}", *filters, "--output=cat", "--no-pager", "--quiet"]
    try:
        return command.run(argv, JOURNAL_TIMEOUT).output.splitlines() if node.systemd else []
    except TimeoutError:
        raise
    except OSError:
        return []
