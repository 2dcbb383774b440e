# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types of a node's desired state."""

import dataclasses
import typing as t

from ...module_utils._generation.entries import FileEntry
from ...module_utils._release.new_checkout import Installation
from ...module_utils._release.new_environment import Gpus


# Instances are compared by identity, so that the file that is rendered from one can be cached for all nodes.
@dataclasses.dataclass(frozen=True, eq=False)
class AllowedSources:
    """Who may reach the orchestrators' port."""

    # The networks for each IP version, 4 and 6.
    sources: dict[int, list[str]]
    # Members whose addresses are not known.
    unknown: list[str]


class ProviderPathUsage(t.NamedTuple):
    """How the nodes of one provider set --ringrift-path."""

    # How many of them set it, and how many set it to the orchestrator's own folder.
    total: int = 0
    with_own_folder: int = 0


class OriginalStartupSummary(t.TypedDict):
    """The parts of a node's original startup that affect what is added. The command itself stays on the node."""

    environment: dict[str, str]
    options: list[str]
    user: str | None
    directory: str | None
    ringrift_path: str | None
    # Each item is [section, key, value].
    unit_settings: list[list[str]]


class CodeUpdate(t.TypedDict):
    """The revision to which a node's checkout should be updated."""

    revision: str | None
    reference: str | None
    branch: str | None
    # The checkout has to be updated.
    due: bool
    # Why it can't be updated.
    refusal: str | None
    # The version text that the node needs, if it gets another one from git or runs with another one.
    version: str | None
    # The length of the ID in that text, if the leader demands its own text.
    id_length: int | None
    # The update replaces the environment of an earlier release, which no job may outlive.
    sets_environment_aside: t.NotRequired[bool]
    # Nobody has asked for an update. The checkout keeps its commit, and only gets the leader's text.
    is_repair: bool


class PlannedInstallation(Installation):
    """The installation of RingRift on an empty machine."""

    user: str
    # The other nodes have a credential for the repository, which is not copied.
    omits_credential: bool


class ProcessDependencies(t.TypedDict):
    """The values that a running process depends on. Their digest is the identity of a generation."""

    start: list[object]
    environment: dict[str, str]
    manager: list[object]
    limits: list[object]
    locks: list[str]
    secrets: list[list[str]]
    release: None
    hosts_file: str
    voters: list[str]


class RoleOptions(t.TypedDict):
    """The options of the role `orchestrator`, without their prefix, after defaults have been applied."""

    repository: str
    revision: str
    requirements_files: list[str]
    user: str
    path: str
    port: int
    python: str
    service_manager: t.Literal["systemd", "supervisord"]
    on_start_hooks: list[str]
    extra_args: list[str]
    environment: dict[str, object]
    consensus: t.Literal["bully", "hybrid", "raft"] | None
    autostart: bool | None
    reset_leader: bool
    cluster_token: str
    hosts_content: str | None
    keep_generations: int
    # With None, the node's unit keeps its own value.
    restart_seconds: int | None
    stop_seconds: int | None
    hang_seconds: int
    remote_healers: bool
    sandbox: bool | None
    firewall: bool
    firewall_sources: list[str]
    stale_lock_paths: list[str]
    restart: bool
    disable_rivals: bool | None


class NodeSettings(RoleOptions):
    """The options of a node, and the values that are derived from them."""

    # The options that the operator changed.
    asked: set[str]
    # The operator has changed the user of the node's original unit.
    user_given: bool
    # The host's `ssh_user`, and whether it has a `ringrift_path`.
    login_user: str | None
    has_configured_path: bool
    # The options that the operator sets, and that the running process doesn't have yet.
    unmet: list[str]
    # RingRift's policy for the node keeps self-play from the GPU, which a declared training has.
    is_reserved: bool
    # None if no update is requested.
    update_to: CodeUpdate | None
    # Who may reach the orchestrator's port, if `firewall` is on.
    allowed: AllowedSources | None
    neighbours: ProviderPathUsage


class DesiredFiles(t.TypedDict):
    """The desired state that the diagnosis compares with the node."""

    # The digest of each path.
    files: dict[str, str]
    # The most permissive mode that each path may have.
    modes: dict[str, str]
    generation: str
    # The revision that its checkout should have. None accepts any revision.
    revision: str | None
    # The version text that it has yet to get.
    version: t.NotRequired[str | None]


class Generation(t.TypedDict):
    """All files of a node."""

    # Its identity: a digest of everything that the running process depends on.
    generation: str
    files: list[FileEntry]
    # The paths of files that hold secrets. Their content is only rendered in the task for their node.
    secrets: list[str]
    remove: list[str]
    target: DesiredFiles


class CheckoutArguments(t.TypedDict):
    """Arguments of the module `orchestrator_checkout`."""

    path: str
    revision: str | None
    reference: str | None
    branch: str | None
    id_length: int | None
    interpreter: str
    requirements: list[str]
    import_folders: list[str]
    user_base: str | None
    gpus: t.NotRequired[Gpus]


class LockArguments(t.TypedDict, total=False):
    """Arguments of the module `stale_locks`."""

    coordination_dir: str
    logs_dir: str
    port: int
    quarantine_dir: str
    paths: list[str]
