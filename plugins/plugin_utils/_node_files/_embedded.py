# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node with the embedded orchestrator should have. Pure, except that it reads the collection's own roles."""

from __future__ import annotations

import functools

from ...module_utils._observation.shapes import Observation
from ...module_utils._release.installed import SCRIPT
from .._base._node_plan import NodePlan
from .._observation._facts import file_digest
from . import _adopted, _bundle, _paths, _rendering, _wanted
from ._shapes import Dependencies, NodeSettings, ReleaseArguments, Start
from ._source_tree import Packed

# Most nodes have the same Python and machine.
_planned = functools.lru_cache(maxsize=None)(_bundle.plan)


class EmbeddedNode(_wanted.Node):
    """Where it differs from a node with RingRift's own software."""

    embedded = True
    variables_path = _paths.NODE_CONF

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
        super().__init__(name, settings, plan, observation, hosts_content, deployment, rewrite)
        self.bundled = _planned("embedded", observation["python"]["version"], observation["machine"])
        # systemd reads them as root.
        self.hidden_owner = "root" if self.systemd else settings["user"]
        self.adopted = _adopted.nothing_adopted()

    def start(self) -> Start:
        """See `_wanted.Node`."""
        given, path = self.settings["extra_args"], self.settings["path"]
        planned = _adopted.planned_arguments(given, self.plan["advertise_port"], zombie_check=True)
        return {"folder": path, "script": SCRIPT, "ringrift_path": path, "arguments": [*planned, *given]}

    def written_paths(self) -> list[str]:
        """See `_wanted.Node`."""
        return self.data_folders()

    def environment(self) -> dict[str, str]:
        """See `_wanted.Node`."""
        ours = {
            "RINGRIFT_NODE_ID": self.name,
            "PYTHONPATH": f"{self.current}:{self.current}/lib",
            "RINGRIFT_PREFER_PUBLIC_IP": "1" if self.plan["prefer_public"] else None,
            "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": _paths.TOKEN if self.settings["cluster_token"] else None,
            "RINGRIFT_P2P_ELECTION_PASSWORD_FILE": _paths.PASSWORD,
            "PYTHONUNBUFFERED": "1",
        }
        found = {**{name: value for name, value in ours.items() if value}, **self.settings["environment"]}
        return {name: str(value) for name, value in found.items() if name not in self.hidden_environment}

    def release(self, others_stay: bool) -> str:
        """It changes with the collection. If all other files stay, it stays, too, unless an update is asked for."""
        stays = others_stay and not self.settings["update"] and self.software["kind"] == "embedded"
        return (self.software["release"] if stays else None) or self.bundled.release

    def releases_to_install(self) -> list[ReleaseArguments]:
        """See `_wanted.Node`."""
        root, release = self.settings["path"], self.bundled.release
        installed = file_digest(self.observation, f"{root}/current/RELEASE.json")
        is_there = release == self.software["release"] or installed == _rendering.digest(self.bundled.manifest)
        if self.files_stay or is_there:
            return []
        # Root owns it, so that the orchestrator's user can't change it.
        return [{"root": root, "release": release, "launcher": True, "owner": "root"}]

    def shared_secrets(self) -> dict[str, str | None]:
        """See `_wanted.Node`."""
        return {**super().shared_secrets(), _paths.PASSWORD: self.settings["election_password"]}

    def files_with_seeds(self) -> list[str]:
        """See `_wanted.Node`."""
        return [*super().files_with_seeds(), f"{self.settings['path']}/{SCRIPT}"]

    def depends_on(self, release: str | None) -> Dependencies:
        """See `_wanted.Node`. A changed hosts file is read without a restart, so its voters are no part."""
        values = super().depends_on(release)
        return {**values, "start": [self.settings["python"], *values["start"][1:]], "voters": []}

    def refusals(self) -> list[str]:
        """See `_wanted.Node`."""
        found, settings = super().refusals(), self.settings
        python = str(self.observation["python"]["version"] or "")
        if python.startswith("3.8."):
            found.append(f"the embedded orchestrator needs Python 3.9 or later, and the node has {python}: install one")
        if not settings["election_password"]:
            found.append(
                "the embedded orchestrator needs a password among its voters: give orchestrator_election_password, "
                "or the file of the run that made it (p2p_secrets_file); for a new cluster, a run without --limit "
                "makes one"
            )
        insecure = {"--insecure-public", "--host"} & {str(word).partition("=")[0] for word in settings["extra_args"]}
        insecure |= {"RINGRIFT_P2P_INSECURE_PUBLIC"} & set(settings["environment"])
        if not settings["cluster_token"] and not insecure:
            found.append(
                "the embedded orchestrator does not listen to others without a token: give orchestrator_cluster_token, "
                "or --insecure-public in orchestrator_extra_args"
            )
        obstacle = _bundle.obstacle(self.bundled, settings["cache_dir"]) if self.releases_to_install() else None
        return [*found, obstacle] if obstacle else found
