# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute what a run does on a node before it writes files: install code, and clear stale locks."""

from __future__ import annotations

import typing as t

from . import _paths
from ._types import CheckoutArguments, LockArguments, ReleaseArguments

if t.TYPE_CHECKING:
    from ._desired_state import DesiredNode


def missing_releases(node: DesiredNode) -> list[ReleaseArguments]:
    """Return the arguments of `orchestrator_release` for each release that the node lacks."""
    settings, deployment = node.settings, node.deployment
    if node.files_are_current or not deployment or node.software["release"] == deployment["release"]:
        return []
    return [
        {
            "root": settings["path"],
            "release": deployment["release"],
            "bundle": deployment["path"],
            "sha256": deployment["sha256"],
            "launcher": False,
            "owner": settings["user"],
            "shared": list(settings["shared_paths"]),
            "interpreter": settings["python"],
            "requirements": list(settings["requirements_files"]),
            "import_folders": node.software["imports"]["folders"],
            "user_base": node.software["imports"]["user_base"],
        }
    ]


def checkout_update(node: DesiredNode) -> CheckoutArguments | None:
    """Return the arguments of `orchestrator_checkout`, or None if the checkout is not updated."""
    if not (node.code_update and node.update_due):
        return None
    return {
        "path": node.settings["path"],
        "revision": node.code_update["revision"],
        "reference": node.code_update["reference"],
        "interpreter": node.settings["python"],
        "requirements": list(node.settings["requirements_files"]),
        "import_folders": node.software["imports"]["folders"],
        "user_base": node.software["imports"]["user_base"],
    }


def stale_locks(node: DesiredNode) -> LockArguments | None:
    """Return the arguments of `stale_locks`, or None if no lock is stale."""
    if not any(lock["verdict"] == "stale" for lock in node.observation["locks"]):
        return None
    settings = node.settings
    arguments: LockArguments = {
        "coordination_dir": f"{settings['path']}/data/coordination",
        "logs_dir": f"{settings['path']}/logs",
        "port": int(settings["port"]),
        "quarantine_dir": _paths.QUARANTINE,
    }
    if settings["stale_lock_paths"]:
        arguments["paths"] = list(settings["stale_lock_paths"])
    return arguments
