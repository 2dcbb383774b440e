# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the file systems that hold the orchestrator's code and data."""

from __future__ import annotations

import contextlib
import functools
import os
import shutil
import time

from .._node.records import empty_record
from .._ringrift.layout import DATA_FOLDERS, GROWING_FOLDERS, HALT_FILES
from . import declared_training
from .observed_node import ObservedNode
from .schema import Disk, FolderSize

FOLDER_TIMEOUT = 4.0
# From this percentage of its disk, RingRift's orchestrator reports itself as unhealthy, and is sent no jobs.
NO_JOBS_PERCENT = 70.0
SIZE_SECONDS = 0.5
TIMEOUT = FOLDER_TIMEOUT * (len(DATA_FOLDERS) + 3)


def disk(node: ObservedNode) -> Disk:
    """Return the usage of the fullest file system. A folder that can't be read is recorded as the probe's error."""
    path = checkout = node.path or node.files.expand(str(node.parameters.get("path") or "/"))
    while path not in ("", "/") and _is_absent(node.files.real(path)):
        path = path.rpartition("/")[0]
    usages, failures = [], []
    for folder in (path or "/", *(f"{path}/{name}" for name in DATA_FOLDERS)):
        # A network mount may hang, or fail at once. Neither means that the folder is absent.
        usage = node.run_with_timeout("disk", functools.partial(_usage, node, folder), None, FOLDER_TIMEOUT)
        usages += [usage] if usage else []
        failures += [f"{folder}: {node.errors.pop('disk')}"] if "disk" in node.errors else []
    if failures:
        node.errors["disk"] = "; ".join(failures)
    fullest = max(usages, key=lambda usage: usage["used_percent"] or 0.0, default=empty_record(Disk))
    # The code itself may be read-only on purpose.
    read_only = [folder for usage in usages for folder in usage["read_only"] if folder != (path or "/")]
    folders: dict[str, FolderSize] = {}
    if not failures and (fullest["used_percent"] or 0.0) >= NO_JOBS_PERCENT:
        # A training loop's folder is named if it is on the same disk.
        loops = filter(None, (service["work"] for service in node.observation["services"]))
        used = fullest["used_percent"] or 0.0
        growing = {name: f"{path}/{name}" for name in GROWING_FOLDERS}
        growing |= {work["path"]: work["path"] for work in loops if abs((work["disk_percent"] or 0.0) - used) <= 0.1}
        node.run_with_timeout("disk", functools.partial(_add_sizes, node, growing, folders), None, FOLDER_TIMEOUT)
        # The sizes are only evidence, so the probe is complete without them.
        node.errors.pop("disk", None)
    has_environment = not failures and declared_training.has_environment(node.files, checkout)
    return {**fullest, "read_only": read_only, "folders": dict(folders), "has_training_environment": has_environment}


def _add_sizes(node: ObservedNode, paths: dict[str, str], sizes: dict[str, FolderSize]) -> None:
    for name, path in paths.items():
        if node.files.is_directory(path):
            sizes[name] = _size(node.files.real(path))


def _size(folder: str) -> FolderSize:
    """Add up the blocks of the files below a folder, without following links."""
    total, deadline = 0, time.monotonic() + SIZE_SECONDS
    for parent, _folders, names in os.walk(folder):
        for name in names:
            if time.monotonic() >= deadline:
                return {"bytes": total, "is_complete": False}
            with contextlib.suppress(OSError):
                total += os.lstat(os.path.join(parent, name)).st_blocks * 512
    return {"bytes": total, "is_complete": True}


def _is_absent(real_path: str) -> bool:
    """Return whether a folder does not exist or is hidden. One on a failed mount, or a link to nothing, does exist."""
    try:
        os.lstat(real_path)
    except OSError as error:
        return isinstance(error, (FileNotFoundError, NotADirectoryError, PermissionError))
    return False


def _usage(node: ObservedNode, path: str) -> Disk | None:
    """Return the usage of a folder's file system. As in `df`, `used_percent` excludes the space reserved for root."""
    real_path = node.files.real(path)
    try:
        os.stat(real_path)
    except PermissionError:
        return None
    except (FileNotFoundError, NotADirectoryError):
        if _is_absent(real_path):
            return None
        raise OSError(f"it links to {os.readlink(real_path)}, which does not exist") from None
    total, used, free = shutil.disk_usage(real_path)
    statistics = os.statvfs(real_path)
    return {
        "path": path,
        "free_bytes": free,
        "total_bytes": total,
        "used_percent": round(100.0 * used / (used + free), 2) if used + free else None,
        # This is relative to the total size, as in the first release.
        "free_percent": round(100.0 * free / total, 2) if total else None,
        "used_inodes_percent": round(100.0 * (1 - statistics.f_ffree / statistics.f_files), 2)
        if statistics.f_files
        else None,
        "read_only": [path] if statistics.f_flag & os.ST_RDONLY else [],
        "folders": {},
        "has_training_environment": False,
    }


def halted(node: ObservedNode) -> bool:
    """Return whether RingRift's emergency halt is set."""
    if "disk" in node.errors:
        return False
    return any(node.files.exists(os.path.join(node.path or "/", name)) for name in HALT_FILES)
