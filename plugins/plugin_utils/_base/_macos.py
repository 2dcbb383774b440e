# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Handle the differences between a controller that runs macOS and one that runs Linux."""

from __future__ import annotations

import contextlib
import resource

# The highest soft limit that macOS accepts, although it reports an unlimited hard limit.
_DESIRED_OPEN_FILES = 10240
# Ansible keeps pipes and semaphores open for each worker process, and macOS counts both as open files.
_OPEN_FILES_PER_WORKER, _OPEN_FILES_OF_ANSIBLE = 7, 32


def is_metadata(path: str) -> bool:
    """Return whether a relative path is something that Finder, `tar` or `zip` add on macOS."""
    return any(part in (".DS_Store", "__MACOSX") or part.startswith("._") for part in path.split("/"))


def raise_open_file_limit(workers: int) -> str | None:
    """Raise this process's limit on open files, which macOS sets to 256. Return a warning if it stays too low."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    needed = _OPEN_FILES_OF_ANSIBLE + _OPEN_FILES_PER_WORKER * workers
    if soft == resource.RLIM_INFINITY or soft >= needed:
        return None
    desired = max(needed, _DESIRED_OPEN_FILES)
    with contextlib.suppress(OSError, ValueError):
        resource.setrlimit(
            resource.RLIMIT_NOFILE, (desired if hard == resource.RLIM_INFINITY else min(desired, hard), hard)
        )
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[0]
    if limit >= needed:
        return None
    max_workers = max(1, (limit - _OPEN_FILES_OF_ANSIBLE) // _OPEN_FILES_PER_WORKER)
    return (
        f"This process may open only {limit} files, and {workers} parallel workers can need {needed}. "
        f"Raise the hard limit (ulimit -Hn), or run with --forks {max_workers}."
    )
