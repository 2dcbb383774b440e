# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compute the desired state of a node with the embedded orchestrator. Pure, except that it reads the roles."""

from __future__ import annotations

import functools

from ...module_utils._node.records import empty_record
from ...module_utils._release.installed import SCRIPT
from .._observation._facts import file_digest
from . import _bundle, _desired_state, _original_startup, _paths, _rendering
from ._types import OriginalStartupSummary, ProcessDependencies, ReleaseArguments, StartOptions

# Most nodes have the same Python and machine.
_plan_bundle = functools.lru_cache(maxsize=None)(_bundle.plan)


class EmbeddedNode(_desired_state.DesiredNode):
    """The desired state of a node with the embedded orchestrator instead of RingRift's."""

    embedded = True
    variables_path = _paths.NODE_CONF

    def __post_init__(self) -> None:
        super().__post_init__()
        self.bundled = _plan_bundle("embedded", self.observation["python"]["version"], self.observation["machine"])
        # systemd reads the secret variables as root.
        self.secret_owner = "root" if self.systemd else self.settings["user"]
        self.original_startup = empty_record(OriginalStartupSummary)

    def start(self) -> StartOptions:
        """Return the folder, script and arguments with which the installed release starts."""
        extra_args, path = self.settings["extra_args"], self.settings["path"]
        planned = _original_startup.planned_arguments(extra_args, self.plan["advertise_port"], zombie_check=True)
        return {"folder": path, "script": SCRIPT, "ringrift_path": path, "arguments": [*planned, *extra_args]}

    def written_paths(self) -> list[str]:
        """Return the folders that the orchestrator writes to."""
        return self.data_folders()

    def environment(self) -> dict[str, str]:
        """Return the managed variables and the operator's, without seeds and secrets."""
        managed = {
            "RINGRIFT_NODE_ID": self.name,
            "PYTHONPATH": f"{self.current}:{self.current}/lib",
            "RINGRIFT_PREFER_PUBLIC_IP": "1" if self.plan["prefer_public"] else None,
            "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": _paths.TOKEN if self.settings["cluster_token"] else None,
            "RINGRIFT_P2P_ELECTION_PASSWORD_FILE": _paths.PASSWORD,
            "PYTHONUNBUFFERED": "1",
        }
        variables = {**{name: value for name, value in managed.items() if value}, **self.settings["environment"]}
        return {name: str(value) for name, value in variables.items() if name not in self.secret_environment}

    def release(self, keeps_other_files: bool) -> str:
        """Return the release to run.

        The bundled release changes with the collection. If all other files are kept, the installed release is kept too,
        unless an update is requested.
        """
        keeps_release = keeps_other_files and not self.settings["update"] and self.software["kind"] == "embedded"
        return (self.software["release"] if keeps_release else None) or self.bundled.release

    def releases_to_install(self) -> list[ReleaseArguments]:
        """Return the bundled release, unless it is installed or the node keeps its files."""
        root, release = self.settings["path"], self.bundled.release
        installed = file_digest(self.observation, f"{root}/current/RELEASE.json")
        is_installed = release == self.software["release"] or installed == _rendering.digest(self.bundled.manifest)
        if self.files_are_current or is_installed:
            return []
        # Root owns it, so that the orchestrator's user can't change it.
        return [{"root": root, "release": release, "launcher": True, "owner": "root"}]

    def shared_secrets(self) -> dict[str, str | None]:
        """Return the secrets that all nodes share, including the election password."""
        return {**super().shared_secrets(), _paths.PASSWORD: self.settings["election_password"]}

    def files_with_seeds(self) -> list[str]:
        """Return the source files with editable seed lists, including the launcher."""
        return [*super().files_with_seeds(), f"{self.settings['path']}/{SCRIPT}"]

    def depends_on(self, release: str | None) -> ProcessDependencies:
        """Return what the process depends on. Voters are excluded, because it reads them without a restart."""
        values = super().depends_on(release)
        return {**values, "start": [self.settings["python"], *values["start"][1:]], "voters": []}

    def refusals(self) -> list[str]:
        """Return why the node is skipped, including unmet requirements of the embedded orchestrator."""
        reasons, settings = super().refusals(), self.settings
        python = str(self.observation["python"]["version"] or "")
        if python.startswith("3.8."):
            reasons.append(
                f"the embedded orchestrator needs Python 3.9 or later, and the node has {python}: install one"
            )
        if not settings["election_password"]:
            reasons.append(
                "the embedded orchestrator needs an election password: set orchestrator_election_password, or set "
                "p2p_secrets_file to the file with the generated one. For a new cluster, a run without --limit "
                "generates one"
            )
        insecure = {"--insecure-public", "--host"} & {str(word).partition("=")[0] for word in settings["extra_args"]}
        insecure |= {"RINGRIFT_P2P_INSECURE_PUBLIC"} & set(settings["environment"])
        if not settings["cluster_token"] and not insecure:
            reasons.append(
                "the embedded orchestrator does not accept connections from other nodes without a token: set "
                "orchestrator_cluster_token, or add --insecure-public to orchestrator_extra_args"
            )
        build_problem = (
            _bundle.why_unbuildable(self.bundled, settings["cache_dir"]) if self.releases_to_install() else None
        )
        return [*reasons, build_problem] if build_problem else reasons
