# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node's original startup method: how its orchestrator ran before the first repair, and how to start it again."""

from __future__ import annotations

import errno
import json
import os
import subprocess
import typing as t

from .._node import files, formats, launch
from .._node.files import Files
from .._release.layout import BASE_PYTHON, ENVIRONMENT
from .._starts import discovery, systemctl
from .._starts.mechanisms import Mechanism, primary_mechanism

FORMAT = 1
FILE_NAME = "startup.json"


class OriginalStartup:
    """Records and repeats the start of an orchestrator outside any service manager. All methods may raise OSError."""

    def __init__(self, folder: str, service: str) -> None:
        self._path, self._service = os.path.join(folder, FILE_NAME), service

    def record(self, orchestrator: launch.Launch | None) -> None:
        """Store how the orchestrator runs now. None means that a service manager runs it."""
        if orchestrator is None:
            self.forget()
            return
        content = json.dumps({formats.KEY: FORMAT, "orchestrator": orchestrator}, indent=2, sort_keys=True)
        files.write(self._path, content.encode("ascii"), 0o600)

    def forget(self) -> None:
        """Remove the record, if there is one."""
        if os.path.lexists(self._path):
            files.remove(self._path)

    def recorded(self) -> launch.Launch | None:
        """Return the recorded launch, or None if there is none that can be repeated."""
        try:
            stored = json.loads(files.read(self._path))
            formats.check_version(stored, FORMAT)
            orchestrator: launch.Launch = stored["orchestrator"]
            # A machine that a run has installed has no original command. The leader's auto-deployer has started this.
            is_installed = os.path.exists(os.path.join(orchestrator["cwd"] or "/", ENVIRONMENT, BASE_PYTHON))
            return orchestrator if not is_installed and self.can_launch(orchestrator) else None
        except (FileNotFoundError, ValueError, KeyError, TypeError, AttributeError):
            return None

    def find_mechanism(self) -> Mechanism | None:
        """Return the unit, on-start script or cron job that would start an orchestrator with the current files."""
        tree = Files("/", "/root")
        units = None
        if tree.is_directory("/run/systemd/system"):
            units = systemctl.systemd_units(discovery.unit_names(tree, self._service))
        mechanism = primary_mechanism(
            discovery.discover(tree, self._service, True, units, {}).mechanisms, self._service
        )
        # A unit that is not enabled can still be started.
        return mechanism if mechanism and (mechanism.active or mechanism.kind == "unit") else None

    def capture(self, pid: int) -> launch.Launch | None:
        """Return how a running orchestrator was started."""
        return launch.capture(pid)

    def can_launch(self, orchestrator: launch.Launch) -> bool:
        """Return whether the interpreter and the script of a launch exist."""
        return launch.why_not_restartable(orchestrator) is None

    def launch_directly(self, orchestrator: launch.Launch) -> None:
        """Start an orchestrator as a child of this process, without its log files, limits or a systemd scope.

        This is the last resort if `launch` fails. It needs no helper program, so it has no timeout either.
        """
        identity: dict[str, t.Any] = {}
        if os.geteuid() == 0:
            identity = {
                "user": orchestrator["uid"],
                "group": orchestrator["gid"],
                "extra_groups": orchestrator["groups"],
            }
        try:
            subprocess.Popen(
                launch.arguments(orchestrator),
                cwd=orchestrator["cwd"],
                env=launch.environment(orchestrator),
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                start_new_session=True,
                **identity,
            )
        except (ValueError, OverflowError) as error:
            raise OSError(errno.EPERM, f"it can't run as user {orchestrator['uid']}") from error

    def launch(self, orchestrator: launch.Launch) -> None:
        """Start an orchestrator outside any service manager."""
        launch.start(orchestrator)

    def run_script(self, path: str) -> None:
        """Run an on-start script in a session of its own, without waiting for it."""
        null: t.Final = subprocess.DEVNULL
        argv = [path] if os.access(path, os.X_OK) else ["bash", path]
        subprocess.Popen(argv, stdin=null, stdout=null, stderr=null, start_new_session=True)
