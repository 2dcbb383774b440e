# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute what a run does on a node before it writes files: fetch code, and clear stale locks."""

from ...module_utils._observation.schema import Observation
from . import _paths
from ._types import CheckoutArguments, LockArguments, NodeSettings


def checkout_update(settings: NodeSettings, observation: Observation) -> CheckoutArguments | None:
    """Return the arguments of `orchestrator_checkout`, or None if the checkout is not updated."""
    update, software = settings["update_to"], observation["orchestrator"]
    if not (update and update["due"]):
        return None
    return {
        "path": settings["path"],
        "revision": update["revision"],
        "reference": update["reference"],
        "branch": update["branch"],
        "id_length": update["id_length"],
        "interpreter": settings["python"],
        "requirements": list(settings["requirements_files"]),
        "import_folders": software["imports"]["folders"],
        "user_base": software["imports"]["user_base"],
    }


def stale_locks(settings: NodeSettings, observation: Observation) -> LockArguments | None:
    """Return the arguments of `stale_locks`, or None if no lock is stale."""
    if not any(lock["verdict"] == "stale" for lock in observation["locks"]):
        return None
    arguments: LockArguments = {
        "coordination_dir": f"{settings['path']}/data/coordination",
        "logs_dir": f"{settings['path']}/logs",
        "port": int(settings["port"]),
        "quarantine_dir": _paths.QUARANTINE,
    }
    if settings["stale_lock_paths"]:
        arguments["paths"] = list(settings["stale_lock_paths"])
    return arguments
