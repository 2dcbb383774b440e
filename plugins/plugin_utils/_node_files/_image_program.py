# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A container whose own supervisord runs the orchestrator as one of its programs. Pure.

This program stays, and our supervisord is not installed. We add lines at the end of the file that defines the program,
so that it starts our way. supervisord uses the last value of each setting, so all others stay the operator's.
"""

from __future__ import annotations

import functools
import shlex

from ...module_utils._generation.entries import Entry
from ...module_utils._observation.shapes import Observation, StartMechanism
from .._base._node_plan import NodePlan
from . import _paths, _wanted
from ._shapes import Generation, NodeSettings, Service
from ._source_tree import Packed

_USED = """\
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
_NOT_USED = "[program:{name}]\nautostart=false\n"


def programs(observation: Observation) -> list[StartMechanism]:
    """The programs of the image's supervisord that would start an orchestrator."""
    return [
        item
        for item in observation["start_mechanisms"]
        if item["kind"] == "supervisord" and item["active"] and item["location"] != _paths.SUPERVISORD
    ]


class ImageNode(_wanted.Node):
    """What a node with such a program should have."""

    def __init__(
        self,
        name: str,
        settings: NodeSettings,
        plan: NodePlan,
        observation: Observation,
        hosts_content: str,
        deployment: Packed | None = None,
        rewrite: bool = False,
    ) -> None:
        """See `_wanted.Node`."""
        # If an earlier release has replaced the program by a supervisord of ours, it stays replaced.
        has_ours = any(
            item["location"] in (_paths.SUPERVISORD, _paths.ON_START) and item["active"]
            for item in observation["start_mechanisms"]
        )
        self.uses_program = not self.embedded and not has_ours
        if self.uses_program:
            settings = {**settings, "on_start_hooks": []}
        super().__init__(name, settings, plan, observation, hosts_content, deployment, rewrite)

    def service(self) -> Service:
        """See `_wanted.Node`."""
        found = super().service()
        if self.uses_program:
            program = self.observation["service"]
            found.update({"name": program["name"], "manager": "supervisord", "supervisor_command": program["control"]})
        return found

    def refusals(self) -> list[str]:
        """See `_wanted.Node`."""
        found = super().refusals()
        # After a failed probe, the missing command says nothing about the configuration.
        probed = "service" not in (self.observation["errors"])
        if self.uses_program and probed and not self.observation["service"]["control"]:
            found.append(
                "its orchestrator is a program of a supervisord that can't be told to restart it: give that the "
                "sections unix_http_server, rpcinterface:supervisor and supervisorctl, no group to the program, and "
                "start it as root"
            )
        return found

    def _rendered(self) -> list[Entry]:
        return [item for item in super()._rendered() if not (self.uses_program and item["path"] == _paths.ON_START)]

    @functools.cached_property
    def generation(self) -> Generation:
        """See `_wanted.Node`."""
        found: Generation = super().generation
        # {configuration file: the lines at its end}
        ends: dict[str, str] = {}
        # Jobs outlive a restart below the keeper.
        words = [_paths.START] if self.looks_like_job else [self.python(), "-I", _paths.KEEPER, _paths.START]
        for item in programs(self.observation):
            is_used = self.uses_program and self.observation["service"]["name"] == item["name"]
            end = (_USED if is_used else _NOT_USED).format(
                name=item["name"],
                start=shlex.join(words).replace("%", "%%"),
                user=self.settings["user"],
                stop_seconds=self.settings["stop_seconds"],
            )
            path = str(item["location"])
            ends[path] = ends.get(path, "") + end
        # Variables that are set in these files don't reach our start, so they need no other edit.
        files = [item for item in found["files"] if item["path"] not in ends]
        files += [{"path": path, "at_end": end} for path, end in sorted(ends.items())]
        return {**found, "files": files}
