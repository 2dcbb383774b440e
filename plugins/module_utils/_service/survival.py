# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether the keeper can hold jobs during a restart. `busy` decides what that means for each job. Pure.

It can if it restarts the orchestrator, and can stay itself.
"""

from __future__ import annotations

import os
import typing as t

from .._generation.service_digests import NO_EFFECT
from .._release.layout import ORIGINAL


class KeeperState(t.TypedDict):
    """The keeper that a service runs."""

    # These are digests of the service's files (see `service_digests`), as the keeper got them and as they are now. A
    # digest is None if the file has changed in an unknown way.
    files_at_start: dict[str, str | None]
    files_now: dict[str, str]
    # These are the revisions of the running program and of the one on disk. 0 is the first keeper, without adopters.
    revision: int
    installed_revision: int


def can_stay(keeper: KeeperState, planned: t.Mapping[str, str]) -> bool:
    """Return whether the keeper was started with the settings that the service has once `planned` files are written.

    These include `ORIGINAL` if that environment is set aside. The keeper's jobs would then see other packages.
    """
    if ORIGINAL in planned:
        return False
    known = {*keeper["files_at_start"], *keeper["files_now"]}
    drop_in_folders = {f"{os.path.basename(path)}.d" for path in known}
    files = dict(keeper["files_now"])
    for path, digest in planned.items():
        if path in known or os.path.basename(os.path.dirname(path)) in drop_in_folders:
            files[path] = digest
    at_start = keeper["files_at_start"]
    return all(at_start.get(path, NO_EFFECT) == files.get(path, NO_EFFECT) for path in {*known, *files})


def runs_all(keeper_pid: int | None, keepers: t.Iterable[int | None]) -> bool:
    """Return whether one keeper runs all orchestrators. `keepers` has the keeper of each, or None if it has none."""
    return keeper_pid is not None and all(pid == keeper_pid for pid in keepers)


def replaces_keeper(keeper: KeeperState, has_jobs: bool) -> bool:
    """Return whether a restart also replaces an outdated keeper. Jobs only outlive a keeper that has adopters."""
    return keeper["revision"] < keeper["installed_revision"] and (keeper["revision"] > 0 or not has_jobs)
