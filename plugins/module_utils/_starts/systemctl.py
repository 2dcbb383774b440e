# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries systemd for the properties of units."""

from __future__ import annotations

import re
import typing as t

from .._node import command

PROPERTIES = (
    "Id,LoadState,ActiveState,SubState,MainPID,NRestarts,ExecMainStatus,ExecMainStartTimestampMonotonic,UnitFileState,"
    "FragmentPath,DropInPaths,Environment,EnvironmentFiles,UnsetEnvironment,ExecStart,User,Group,WorkingDirectory,Type,"
    "NotifyAccess,WatchdogUSec,Result"
)
# Seconds for `systemctl show`, which is slow on an overloaded machine.
SHOW_TIMEOUT = 30.0
UnitState = t.Literal["active", "activating", "reloading", "deactivating", "inactive", "failed"]
RUNNING_STATES: tuple[UnitState, ...] = ("active", "activating", "reloading")


class UnitProperties(t.TypedDict, total=False):
    """The properties of a unit. Each `Literal` has the values that the collection looks for; systemd has more."""

    Id: str
    LoadState: t.Literal["loaded", "masked", "not-found"]
    LoadError: str
    ActiveState: UnitState
    SubState: t.Literal["auto-restart"]
    UnitFileState: t.Literal["enabled", "enabled-runtime", "static", "generated"]
    NeedDaemonReload: t.Literal["yes", "no"]
    Job: str
    Result: str
    MainPID: str
    NRestarts: str
    ExecMainStatus: str
    ExecMainStartTimestampMonotonic: str
    FragmentPath: str
    DropInPaths: str
    Environment: str
    EnvironmentFiles: str
    UnsetEnvironment: str
    ExecStart: str
    User: str
    Group: str
    WorkingDirectory: str
    Type: str
    KillMode: str
    NotifyAccess: str
    WatchdogUSec: str


def properties(output: str) -> UnitProperties:
    """Parse the output of `systemctl show` for one unit. The values of a repeated property are joined with spaces."""
    values: dict[str, str] = {}
    for name, equals, value in (line.partition("=") for line in output.splitlines()):
        if equals:
            values[name] = f"{values[name]} {value}" if name in values else value
    return t.cast(UnitProperties, values)


def parse_systemctl(output: str) -> dict[str, UnitProperties]:
    """Return the properties of each unit in the output of `systemctl show`."""
    units: dict[str, UnitProperties] = {}
    for block in re.split(r"\n\s*\n", output):
        values = properties(block)
        if values.get("Id"):
            units[values["Id"]] = values
    return units


def runs_or_starts(values: UnitProperties) -> bool:
    """Return whether systemd runs this unit or would start it at boot."""
    return values.get("ActiveState") in RUNNING_STATES or values.get("UnitFileState") in ("enabled", "enabled-runtime")


def systemd_units(names: t.Sequence[str]) -> dict[str, UnitProperties]:
    """Read the properties of these units in one call. Raises OSError or TimeoutError."""
    result = command.run(["systemctl", "show", "--no-pager", f"--property={PROPERTIES}", "--", *names], SHOW_TIMEOUT)
    if result.status and not result.output.strip():
        messages = result.errors.strip().splitlines() or [f"exit status {result.status}"]
        raise OSError(result.status, f"systemctl: {messages[-1]}")
    return parse_systemctl(result.output)
