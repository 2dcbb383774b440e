# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts and stops a systemd unit."""

from __future__ import annotations

import contextlib
import os
import typing as t

from .._node import files
from .._node.files import Files
from .._starts import discovery, systemctl, unit_commands
from .._starts.mechanisms import primary_mechanism
from . import keeper, service_status
from .job_scopes import CGROUP_KILL_MODES
from .manager import LOG_LINES, Run, ServiceError, ServiceState, output_of, run

_PROPERTIES = ",".join(
    "LoadState ActiveState SubState Result ExecMainStatus NRestarts UnitFileState NeedDaemonReload KillMode Job".split()
    + [*keeper.PROPERTIES]
)


def successor(
    service: str,
    tree: Files | None = None,
    show: t.Callable[[list[str]], dict[str, systemctl.UnitProperties]] = systemctl.systemd_units,
) -> str | None:
    """Return the unit that would start an orchestrator at boot, or None. Raises OSError."""
    tree = tree or Files()
    units = show(discovery.unit_names(tree, service))
    startup = discovery.discover(tree, service, False, units, {})
    chosen = primary_mechanism(startup.mechanisms, service)
    return chosen.name if chosen and chosen.kind == "unit" and chosen.active else None


def _unit(name: str) -> str:
    return name if name.endswith(".service") else f"{name}.service"


class Systemd:
    """A systemd unit. `find` returns the unit to start if this one is gone. See `with_keeper` for `planned`."""

    def __init__(
        self,
        name: str,
        runner: Run = run,
        find: t.Callable[[str], str | None] = successor,
        planned: t.Mapping[str, str] | None = None,
    ) -> None:
        self._planned = planned or {}
        self.name = _unit(name)
        self._run = runner
        self._find = find

    def _systemctl(self, *arguments: str, timeout: float = 30.0) -> str:
        return output_of(self._run, ["systemctl", *arguments], timeout)

    def _properties(self) -> systemctl.UnitProperties:
        return systemctl.properties(self._systemctl("show", self.name, f"--property={_PROPERTIES}"))

    def state(self) -> ServiceState:
        """Return the state of the unit."""
        properties = self._properties()
        pid, restarts = int(properties.get("MainPID") or 0) or None, properties.get("NRestarts", "")
        status = properties.get("ExecMainStatus")
        return ServiceState(
            text=f"{properties.get('ActiveState', 'unknown')} ({properties.get('SubState', 'unknown')})",
            # With a queued job, it will start soon. It waits for the lock guard.
            active=properties.get("ActiveState") in ("active", "activating", "reloading", "deactivating")
            or properties.get("Job", "0") not in ("", "0"),
            restarting=properties.get("SubState") == "auto-restart",
            restarts=int(restarts) if restarts.isdigit() else None,
            pid=pid,
            exit_status=None if status is None else f"{properties.get('Result')}, {status}",
            # A unit that is `enabled-runtime` does not start after a reboot.
            enabled=properties.get("UnitFileState") == "enabled",
            ends_jobs=properties.get("KillMode") in CGROUP_KILL_MODES,
        ).with_keeper(keeper.of_unit(properties), self._planned)

    def prepare(self) -> None:
        """Make systemd read the unit's files again if they have changed."""
        properties = self._properties()
        if properties.get("NeedDaemonReload") == "yes" or properties.get("LoadState") == "not-found":
            self._systemctl("daemon-reload")

    def find_successor(self) -> None:
        """Switch to the node's earlier unit if a rollback has removed the collection's."""
        if self._properties().get("LoadState") == "not-found":
            self.name = _unit(self._find(self.name[: -len(".service")]) or self.name)

    def stop(self, timeout: float) -> None:
        """Stop the unit and wait until it is inactive. Raises ServiceError after `timeout` seconds."""
        self._filter_stop_commands()
        self._systemctl("stop", self.name, timeout=timeout)

    def _filter_stop_commands(self) -> None:
        """Keep the unit's harmful stop commands from running until its next start, or the next boot."""
        properties, tree = self._properties(), Files()
        paths = [properties.get("FragmentPath", ""), *properties.get("DropInPaths", "").split()]
        texts = [tree.text(path) or "" for path in paths if path]
        filtered = unit_commands.filtered_stop_commands(texts, self.name[: -len(".service")], tree.text)
        if filtered:
            lines = [f"{key}={command}\n" for key, commands in filtered.items() for command in ("", *commands)]
            files.make_folders(os.path.dirname(unit_commands.stop_drop_in(self.name)))
            files.write(unit_commands.stop_drop_in(self.name), "".join(["[Service]\n", *lines]).encode(), 0o644)
        if filtered or properties.get("NeedDaemonReload") == "yes":
            self._systemctl("daemon-reload")

    def reload(self) -> None:
        """Make the keeper restart the orchestrator, without waiting for it."""
        self._systemctl("reload", self.name)
        keeper.resume()

    def start(self) -> None:
        """Start the unit without waiting. Clear earlier failures first, because they could prevent the start."""
        with contextlib.suppress(ServiceError):
            self._systemctl("reset-failed", self.name)
        with contextlib.suppress(ServiceError, OSError):
            if os.path.exists(unit_commands.stop_drop_in(self.name)):
                files.remove(unit_commands.stop_drop_in(self.name))
                files.remove_empty_folder(os.path.dirname(unit_commands.stop_drop_in(self.name)))
                self._systemctl("daemon-reload")
        self._systemctl("start", "--no-block", self.name)

    def enable(self) -> None:
        """Enable the unit, so that it starts at every boot."""
        self._systemctl("enable", self.name)

    def log(self, count: int = LOG_LINES) -> list[str]:
        """Return the last lines of the unit's journal and of its log file."""
        log_file = None
        with contextlib.suppress(ServiceError):
            log_file = discovery.log_file_of_unit(self._systemctl("cat", self.name))
        return service_status.unit_log(self.name, log_file, Files(), 15.0, count)
