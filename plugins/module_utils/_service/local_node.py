# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that a restart needs from the node, in one object that tests can replace."""

from __future__ import annotations

import os
import types
import typing as t

from .._cluster import http
from .._generation.entries import GenerationError
from .._generation.reload import reload
from .._generation.store import Store
from .._starts.pausing import Rivals, WatchdogError
from . import local_processes
from .manager import ServiceError
from .on_start import OnStart
from .operation import ServiceParameters
from .original_startup import OriginalStartup
from .supervisord import Supervisord
from .systemd import Systemd
from .voters import Clock
from .watchdogs import Watchdogs

Manager = t.Union[Systemd, OnStart, Supervisord]
# What a call on the node may raise. TimeoutError is an OSError.
NODE_ERRORS = (ServiceError, WatchdogError, GenerationError, OSError)


class LocalNode(t.NamedTuple):
    """The node on which a restart runs."""

    manager: Manager
    watchdogs: Watchdogs
    original: OriginalStartup
    # None if the collection has never written files on this node.
    store: Store | None
    # These have the functions of the modules `local_processes` and `http`.
    processes: types.ModuleType = local_processes
    web: types.ModuleType = http
    clock: type[Clock] = Clock


def local_node(parameters: ServiceParameters) -> LocalNode:
    """Return the real node. Its records are stored beside the folder of its generations."""
    name, generations = parameters["name"], parameters["state_dir"]
    folder = os.path.dirname(generations.rstrip("/"))
    manager: Manager = OnStart()
    if parameters["manager"] == "systemd":
        manager = Systemd(name)
    elif parameters["manager"] == "supervisord":
        manager = Supervisord(name, parameters["supervisor_command"], parameters["supervisor_start_command"])
    return LocalNode(
        manager,
        Watchdogs(name, Rivals(os.path.join(folder, "rivals"))),
        OriginalStartup(folder, name),
        Store(generations, finish=reload) if os.path.isdir(generations) else None,
    )
