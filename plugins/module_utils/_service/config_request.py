# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out one request to write or roll back the managed files, and describes the outcome."""

from __future__ import annotations

import typing as t

from .._generation.entries import GenerationError, PartialChangeError
from .._generation.reload import reload
from .._generation.store import GenerationResult, Store
from .._generation.trial_store import TrialStore
from .._node import firewall
from .._node.changes import with_kinds


def run(parameters: t.Mapping[str, t.Any], check_mode: bool) -> dict[str, t.Any]:
    """Return the result of the module `node_config`."""
    try:
        result = _apply(parameters, check_mode)
    except GenerationError as exc:
        failure = {"failed": True, "msg": "; ".join(exc.faults), "faults": exc.faults}
        return {**failure, "changed": True} if isinstance(exc, PartialChangeError) else failure
    if not check_mode and {"path": "/etc/ringrift/keeper", "action": "removed"} in result["files"]:
        result["done"] += _stop_keepers()
    return with_kinds(result)


def _apply(parameters: t.Mapping[str, t.Any], check_mode: bool) -> GenerationResult:
    store = TrialStore(parameters["state_dir"], finish=reload)
    generation, hosts_file = parameters["generation"], parameters["hosts_file"]
    operations = {
        "present": lambda: store.present(
            parameters["files"],
            parameters["remove"],
            generation,
            parameters["keep"],
            check_mode,
            parameters["situation"],
            parameters["writable_by"],
            parameters["run"],
            parameters["untested"],
        ),
        "proved": lambda: _proved(store, generation, check_mode),
        "rolled_back": lambda: store.rolled_back(
            generation, check_mode, parameters["run"], hosts_file, parameters["retain"], parameters["branch"]
        ),
        "withdrawn": lambda: store.withdrawn(generation, check_mode),
        "forward": lambda: store.forward(check_mode),
        "absent": lambda: store.absent(check_mode),
        "synchronized": lambda: store.synchronized(hosts_file, check_mode),
    }
    return operations[parameters["state"]]()


def _proved(store: Store, generation: str, check_mode: bool) -> GenerationResult:
    """Mark a generation as proved, and make its firewall rules permanent."""
    result = store.proved(generation, check_mode)
    if not check_mode and result["generation"] == generation:
        try:
            firewall.activate()
        except (OSError, TimeoutError) as exc:
            raise GenerationError(f"the firewall can't be kept: {exc.strerror or exc}") from exc
    return result


def _stop_keepers() -> list[str]:
    # Imported here, because they are slow to import and only a removal needs them.
    from . import leftovers
    from .manager import ServiceError

    try:
        return leftovers.stop_keepers()
    except (ServiceError, OSError) as exc:
        return [f"could not stop the keeper, which exits by itself within a minute: {exc}"]
