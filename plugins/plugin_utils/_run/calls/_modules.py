# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The modules that a node's steps call, with the types of their arguments and results. The modules document both."""

import dataclasses
import typing as t

from ....module_utils._generation.entries import FileEntry
from ....module_utils._generation.history import Situation
from ....module_utils._generation.restored_state import HostsFileRequest, Retained
from ....module_utils._generation.store import WritableBy
from ....module_utils._generation.untested import UntestedOptions
from ....module_utils._service import operation
from ....module_utils._service.busy import BusyPolicy
from ..._base._task_results import (
    AliveResult,
    BusyResult,
    CheckoutResult,
    ConfigResult,
    RestartResult,
    TaskResult,
    WatchdogsResult,
)
from ..._desired._types import CheckoutArguments


@dataclasses.dataclass(frozen=True)
class Call[Result: TaskResult]:
    """A module's name with its arguments."""

    module: str
    arguments: t.Mapping[str, object]


@dataclasses.dataclass
class Module[Arguments: t.Mapping[str, object], Result: TaskResult]:
    """A module. Calling it only prepares the call, and omits arguments that are None or empty strings."""

    name: str

    def __call__(self, arguments: Arguments) -> Call[Result]:
        return Call(self.name, {name: value for name, value in arguments.items() if value not in (None, "")})


class ServiceOperation(t.TypedDict, total=False):
    """The arguments that describe one restart or rollback."""

    state: operation.DesiredState
    expected_generation: str | None
    end_duplicates: bool
    restore: operation.RestoreOptions
    on_failure: operation.FailurePolicy


class ServiceArguments(operation.ServiceOptions, ServiceOperation):
    busy_waited: float


class AliveArguments(operation.ServiceLocation, operation.ProcessIdentity):
    """The service, and the process to check."""

    check_response: bool


class BusyArguments(operation.ServiceLocation):
    """The service, and how a run would restart it."""

    busy: BusyPolicy
    urgent: bool
    service_files: dict[str, str]


class CordonArguments(t.TypedDict):
    state: t.Literal["present", "absent"]


class MaintenanceArguments(t.TypedDict, total=False):
    maintenance: t.Literal["present", "absent"]
    reason: str


class ConfigArguments(t.TypedDict, total=False):
    state: t.Literal["rolled_back", "withdrawn", "forward"]
    generation: str | None
    files: list[FileEntry]
    remove: list[str]
    writable_by: WritableBy
    keep: int
    situation: Situation
    untested: UntestedOptions | None
    run: str | None
    hosts_file: HostsFileRequest | None
    retain: list[Retained]
    branch: str | None


class WatchdogsArguments(t.TypedDict, total=False):
    state: t.Literal["paused", "disabled"]
    run: str
    kinds: list[t.Literal["cron", "file"]]
    leave: list[str]


class CommandArguments(t.TypedDict):
    argv: list[str]


command = Module[CommandArguments, TaskResult]("ansible.builtin.command")
maintenance = Module[MaintenanceArguments, TaskResult]("orchestrator_watch")
node_config = Module[ConfigArguments, ConfigResult]("node_config")
orchestrator_alive = Module[AliveArguments, AliveResult]("orchestrator_alive")
orchestrator_busy = Module[BusyArguments, BusyResult]("orchestrator_busy")
orchestrator_checkout = Module[CheckoutArguments, CheckoutResult]("orchestrator_checkout")
orchestrator_cordon = Module[CordonArguments, TaskResult]("orchestrator_cordon")
orchestrator_service = Module[ServiceArguments, RestartResult]("orchestrator_service")
orchestrator_watch = Module[operation.ServiceLocation, TaskResult]("orchestrator_watch")
rival_managers = Module[WatchdogsArguments, WatchdogsResult]("rival_managers")
