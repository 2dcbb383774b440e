# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the desired state of a container whose image runs the orchestrator under supervisord. Pure.

The image's supervisord program is kept. Settings are appended to the file that defines it, so that it runs the start
script. supervisord uses the last value of each setting, so the operator's other settings still apply.
"""

import functools
import shlex

from ...module_utils._generation.entries import FileEntry
from ...module_utils._observation.schema import Observation, StartMechanism
from ...module_utils._service.operation import ServiceControl
from . import _desired_state, _paths
from ._types import Generation

_ENABLED_PROGRAM = """\
[program:{name}]
command={start}
user={user}
autostart=true
autorestart=true
startretries=1000000
stopwaitsecs={stop_seconds}
stopasgroup=false
killasgroup=false
"""
_DISABLED_PROGRAM = "[program:{name}]\nautostart=false\n"


def programs(observation: Observation) -> list[StartMechanism]:
    """Return the programs of the image's supervisord that would start an orchestrator."""
    return [
        mechanism
        for mechanism in observation["start_mechanisms"]
        if mechanism["kind"] == "supervisord" and mechanism["active"] and mechanism["location"] != _paths.SUPERVISORD
    ]


class ImageNode(_desired_state.DesiredNode):
    """The desired state of a node whose orchestrator is a program of its image's supervisord."""

    def __post_init__(self) -> None:
        # If an earlier release has replaced the program with a managed startup, it stays replaced.
        is_replaced = any(
            mechanism["location"] in (_paths.SUPERVISORD, _paths.ON_START) and mechanism["active"]
            for mechanism in self.observation["start_mechanisms"]
        )
        self.uses_program = not is_replaced
        if self.uses_program:
            self.settings = {**self.settings, "on_start_hooks": []}
        super().__post_init__()

    def service(self) -> ServiceControl:
        """Return how the service is controlled, which is through the image's supervisord if its program is used."""
        service = super().service()
        if self.uses_program:
            program = self.observation["service"]
            service.update(
                {"name": program["name"], "manager": "supervisord", "supervisor_command": program["control"]}
            )
        return service

    def refusals(self) -> list[str]:
        """Return why the node is skipped, including a supervisord that can't be controlled."""
        reasons = super().refusals()
        # After a failed probe, the missing command proves nothing about the configuration.
        probed = "service" not in (self.observation["errors"])
        if self.uses_program and probed and not self.observation["service"]["control"]:
            reasons.append(
                "its orchestrator runs under a supervisord that can't be controlled: add the sections "
                "unix_http_server, rpcinterface:supervisor and supervisorctl to its configuration, remove the "
                "program from any group, and start supervisord as root"
            )
        return reasons

    def rendered(self) -> list[FileEntry]:
        return [entry for entry in super().rendered() if not (self.uses_program and entry["path"] == _paths.ON_START)]

    @functools.cached_property
    def generation(self) -> Generation:
        """All files of the node, including the settings that are appended to supervisord's configuration."""
        generation: Generation = super().generation
        # The text to append to each configuration file.
        appended: dict[str, str] = {}
        # Under the keeper, jobs survive a restart.
        command = [_paths.START] if self.looks_like_job else [self.python(), "-I", _paths.KEEPER, _paths.START]
        for program in programs(self.observation):
            is_used = self.uses_program and self.observation["service"]["name"] == program["name"]
            section = (_ENABLED_PROGRAM if is_used else _DISABLED_PROGRAM).format(
                name=program["name"],
                start=shlex.join(command).replace("%", "%%"),
                user=self.settings["user"],
                stop_seconds=self.settings["stop_seconds"],
            )
            path = str(program["location"])
            appended[path] = appended.get(path, "") + section
        # Variables that are set in these files don't reach the start script, so the files need no other edit.
        files = [entry for entry in generation["files"] if entry["path"] not in appended]
        files += [{"path": path, "at_end": section} for path, section in sorted(appended.items())]
        return {**generation, "files": files}
