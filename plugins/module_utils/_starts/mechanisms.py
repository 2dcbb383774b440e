# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes the mechanisms that start orchestrators on a node, and decides which of them takes precedence."""

from __future__ import annotations

import typing as t

from .command_actions import StartCommand
from .environment_files import is_true

if t.TYPE_CHECKING:
    from .supervisord import ConfiguredProgram, SupervisordSocket

MechanismKind = t.Literal["unit", "drop_in", "environment_file", "supervisord", "cron", "on_start", "process"]
WatchdogKind = t.Literal["cron", "file", "unit", "process", "pipeline"]
_RANK: dict[MechanismKind, int] = {"unit": 0, "supervisord": 1, "on_start": 2, "cron": 3}


class Mechanism(t.NamedTuple):
    """Something that starts an orchestrator or sets its environment. Its secrets are not masked yet."""

    kind: MechanismKind
    location: str
    name: str | None = None
    line: int | None = None
    # This is the command as it is written in the file.
    command: str | None = None
    environment: t.Mapping[str, str] = {}
    active: bool = False
    # This is None if it runs as the service manager's own user, which is root.
    user: str | None = None
    # This is the command with which it starts the orchestrator, as far as that can be determined statically.
    start: StartCommand | None = None
    log_file: str | None = None
    group: str | None = None
    # This is true if it only runs when none of the managed files are left, so that it can't conflict with them.
    alone: bool = False


class CoordinatorEntry(t.NamedTuple):
    """A line that sets the coordinator variable, as it was read."""

    location: str
    line: int | None
    value: str
    # This identifies the mechanism that reads the line. It is `dotenv` for `.env` files, which apply to every
    # mechanism.
    scope: str | None
    # This is true if that mechanism is active.
    active: bool


class CoordinatorSetting(t.TypedDict):
    """A line that sets the coordinator variable, as it is reported."""

    location: str
    line: int | None
    value: str | None
    # This is true if the line makes the node a coordinator at its next start.
    effective: bool


class SelfUpdate(t.TypedDict):
    """A command that updates the orchestrator's code."""

    location: str
    line: int | None
    command: str


class StartupConfiguration:
    """Everything that `discovery` has found out about how a node starts its orchestrator."""

    def __init__(self) -> None:
        self.mechanisms: list[Mechanism] = []
        self.coordinator: list[CoordinatorEntry] = []
        self.self_updates: list[SelfUpdate] = []
        self.programs: list[ConfiguredProgram] = []
        # This maps each supervisord configuration file to its socket.
        self.sockets: dict[str, SupervisordSocket] = {}
        self.errors: list[str] = []


def coordinator_settings(entries: t.Sequence[CoordinatorEntry]) -> list[CoordinatorSetting]:
    """Determine which lines make the node a coordinator at its next start.

    Of the lines that a mechanism reads, the last one wins. A mechanism overrides the `.env` files.
    """
    last_values = {entry.scope: is_true(entry.value) for entry in entries if entry.scope and entry.active}
    mechanism_values = [value for scope, value in last_values.items() if scope not in ("dotenv", "process")]
    if mechanism_values and not any(mechanism_values):
        last_values["dotenv"] = False
    settings: dict[tuple[str, int | None], CoordinatorSetting] = {}
    for location, line, value, scope, active in entries:
        # One line can be read in two ways, such as a line in a .env.local that the unit reads as well.
        new: CoordinatorSetting = {"location": location, "line": line, "value": value, "effective": False}
        setting = settings.setdefault((location, line), new)
        setting["effective"] |= active and is_true(value) and last_values.get(scope or "", False)
    return list(settings.values())


def controlling_user(kind: MechanismKind | None, location: str | None, user: str | None) -> str:
    """Return who can change what a mechanism starts. `user` is the one as whom it starts the orchestrator."""
    path = location or ""
    if kind == "cron" and not path.startswith("/etc/"):
        return path.rpartition("/")[2]
    is_users_own = kind == "process" or (kind == "supervisord" and not path.startswith("/etc/"))
    return user if user and is_users_own else "root"


def precedence(kind: MechanismKind, name: str | None, active: bool, service: str) -> tuple[bool, bool, int]:
    """Return a sort key for mechanisms: active ones first, then the managed service, then by kind."""
    return not active, name not in (service, f"{service}.service"), _RANK.get(kind, 9)


def primary_mechanism(mechanisms: t.Iterable[Mechanism], service: str) -> Mechanism | None:
    """Return the mechanism that would start the next orchestrator, or None if there is none."""
    starting = [mechanism for mechanism in mechanisms if mechanism.start]
    return min(
        starting,
        key=lambda mechanism: precedence(mechanism.kind, mechanism.name, mechanism.active, service),
        default=None,
    )
