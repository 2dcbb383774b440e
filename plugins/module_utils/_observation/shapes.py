# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shape of an observation: what `node_info` reports about one node.

The controller checks every observation against these types, so a new fact needs a line here. Times are epoch seconds,
durations are seconds, addresses are `host:port`. None means that the value could not be found out.
"""

from __future__ import annotations

import typing as t

from .._cluster.pause import Pause
from .._cluster.view import View
from .._locks.judgement import Lock
from .._node.files import FileState
from .._release.installed import Engines, Installer, Torch
from .._release.seeds import SeedList
from .._service.processes import ShownProcess
from .._service.reported import Service
from .._starts.found import CoordinatorSetting, SelfUpdate
from .._starts.identity import Identity


class Python(t.TypedDict):
    """The Python that runs the modules."""

    version: str
    # A name that outlasts an upgrade of the distribution, if there is one.
    executable: str | None
    # The name that our files on the node have for it.
    in_use: str | None


class Tools(t.TypedDict):
    """Which programs are installed."""

    lsof: bool
    git: bool
    tailscale: bool


class Overlay(t.TypedDict):
    """The overlay network (Tailscale)."""

    installed: bool
    daemon: bool
    state: str | None
    addresses: list[str]
    userspace: bool | None
    expired: bool
    # When its key expires, in epoch seconds. None: never.
    expires: float | None
    # Whether it is connected to its coordination server, and the problems that it reports.
    online: bool | None
    health: list[str]


class MappedPort(t.TypedDict):
    """The public port that the provider maps to the orchestrator's port."""

    port: int | None
    source: str | None


class Resources(t.TypedDict):
    memory_kills: list[str]
    descriptors: int | None
    descriptors_limit: int | None
    zombies: int
    # Above `_cluster.probe.STARVED`, the node answers late, and hears others late.
    load_per_core: float | None
    # The lines of the last day in which the orchestrator's cleaner reports that it has killed a job.
    killed_jobs: list[str]


class Disk(t.TypedDict):
    path: str | None
    free_bytes: int | None
    total_bytes: int | None
    used_percent: float | None
    free_percent: float | None
    # None if the file system has no fixed number of them.
    used_inodes_percent: float | None


class Gpu(t.TypedDict):
    """A GPU, as NVIDIA's driver describes it."""

    index: int
    name: str
    used_mib: int | None
    # What would bring it back, such as `Reset` or `Reboot`. None if it works.
    needs: str | None
    # The error that the driver prints in place of a value, such as `GPU is lost`.
    error: str | None
    # The remaining values are None if the driver or the GPU does not report them.
    driver: str | None
    compute_capability: str | None
    compute_mode: str | None
    fabric_state: str | None
    fabric_status: str | None
    # None if MIG is disabled.
    mig_instances: int | None


class Gpus(t.TypedDict):
    """The node's NVIDIA GPUs."""

    # What the kernel shows. The driver is only asked if there is one.
    present: bool
    found: list[Gpu]
    # What else the driver said, or why it said nothing.
    error: str | None
    # How many GPUs the driver reports as lost, or has attached without listing them.
    lost: int
    # The newest driver library of an installed CUDA forward compatibility package.
    compat_driver: str | None


class PortOwner(t.TypedDict):
    """A program other than the orchestrator that listens on the orchestrator's port."""

    port: int
    pid: int
    command: str
    unit: str | None


class Rival(t.TypedDict):
    """Another program that starts or kills orchestrators on the node."""

    kind: str
    name: str | None
    location: str | None
    line: int | None
    active: bool
    # Paused by a run, or still paused by a run that died.
    held: bool
    # A unit that ours takes the place of.
    replaced: bool


class StartMechanism(t.TypedDict):
    """Something that starts an orchestrator, or sets its environment."""

    kind: str
    location: str | None
    name: str | None
    line: int | None
    command: str | None
    environment: dict[str, str]
    active: bool
    arguments: list[str] | None
    interpreter: str | None
    directory: str | None
    user: str | None
    group: str | None
    unit_settings: list[list[str]]
    # Whether it only runs where none of our files are left.
    alone: bool


class NextStart(t.TypedDict):
    """What would start the orchestrator next."""

    kind: str | None
    location: str | None
    name: str | None
    user: str | None
    directory: str | None
    ringrift_path: str | None


class Modes(t.TypedDict):
    """How the orchestrator finds its peers and its leader."""

    consensus: str | None
    membership: str | None
    swim: str | None
    raft: str | None


class Imports(t.TypedDict):
    """Whether the orchestrator's imports worked at its last start."""

    ok: bool | None
    error: str | None
    missing: str | None
    # Whether the missing module is the software's own: it is in its folder, or should be. None if it is a package.
    own: t.Literal["there", "gone"] | None
    pythonpath: str | None


class Software(t.TypedDict):
    """The orchestrator's code on the node."""

    path: str | None
    # Where it runs from: `path`, or a release below it.
    folder: str | None
    present: bool
    kind: t.Literal["embedded", "field"] | None
    release: str | None
    revision: str | None
    revision_time: float | None
    # The revision that the running process was started from.
    running_revision: str | None
    dirty: bool | None
    changes: list[str]
    self_updating: list[SelfUpdate]
    interpreter: str | None
    modes: Modes
    imports: Imports
    engines: Engines
    torch: Torch
    installer: Installer


class Offered(t.TypedDict):
    """The commit that the checkout's remote has under the requested name."""

    name: str
    reference: str | None
    revision: str | None
    error: str | None


class Seeds(t.TypedDict):
    command_line: list[str]
    environment: dict[str, str]
    literals: list[SeedList]
    effective: list[str]


class Written(t.TypedDict):
    """What the newest generation wrote: the digest of each file, and the settings of our unit."""

    generation: str | None
    files: dict[str, str | None]
    unit: dict[str, str | None]
    # The variables that we added to the node's own start.
    environment: dict[str, str | None]
    # Whether an earlier release has saved our own options as part of the node's command.
    command_has_our_options: bool | None


class Running(t.TypedDict):
    """How the running orchestrator was started."""

    pid: int | None
    generation: str | None
    started_at: float | None
    argv: list[str]
    environment: dict[str, str]
    user: str | None
    directory: str | None
    ringrift_path: str | None


class Health(t.TypedDict):
    node_id: str | None
    role: str | None
    leader_id: str | None
    healthy: bool | None
    version: str | None
    # Whether it signs its messages. The embedded orchestrator of the first release did not.
    signs: bool


class Candidate(t.TypedDict):
    """Whether a possible seed or relay answers this node."""

    tcp: bool
    # Each attempt was refused, or there is no route.
    refused: bool
    health: bool
    node_id: str | None
    milliseconds: float | None
    tries: int
    error: str | None


class HostsFile(t.TypedDict):
    """The hosts file that the orchestrator reads."""

    path: str | None
    sha256: str | None
    # The digest of what matters to this node (`_node/hosts_text.py`).
    own_sha256: str | None
    preferred_leader: str | None
    exists: bool
    modified: float | None
    looked_at: list[str]


class Token(t.TypedDict):
    configured: bool
    # The first 16 hexadecimal digits of the SHA-256 of "ringrift-p2p:" and the token.
    fingerprint: str | None


class Hang(t.TypedDict):
    """What the keeper saved before it killed a hung orchestrator."""

    time: float
    # As `ps` prints it, such as T for a stopped process.
    state: str
    wait_channel: str
    silent_seconds: int
    log: list[str]


class Protection(t.TypedDict):
    # Whether a keeper that detects hangs runs the orchestrator, or a watcher watches one that it did not start.
    keeper: bool
    watcher: bool
    # The limit in the start script. None if the node has none.
    hang_seconds: int | None
    last_hang: Hang | None


class Observation(t.TypedDict):
    node_id: str
    time: float
    hostname: str
    boot_id: str | None
    pid_namespace: str | None
    machine: str
    python: Python
    init: t.Literal["systemd", "supervisord", "none"]
    identity: Identity
    addresses: list[str]
    pause: Pause | None
    tools: Tools
    firewall: bool | None
    # Tables of its firewall that drop whatever they don't allow.
    closed_by: list[str]
    overlay: Overlay
    mapped_port: MappedPort
    resources: Resources
    disk: Disk
    gpus: Gpus | None
    locks: list[Lock]
    processes: list[ShownProcess]
    rivals: list[Rival]
    service: Service
    protection: Protection | None
    start_mechanisms: list[StartMechanism]
    next_start: NextStart
    orchestrator: Software
    offered: Offered | None
    seeds: Seeds
    # The files that were asked for, and the places where a hosts file is looked for.
    files: dict[str, FileState]
    written: Written
    running: Running
    view: View | None
    # The views of nodes that could not be observed themselves, asked from this one.
    others: dict[str, View | None]
    health: Health | None
    health_error: str | None
    # Why `/status` could not be read although `/health` could.
    status_error: str | None
    port_owner: PortOwner | None
    # {kind of `_service/job_processes.KINDS`: how many run here that a restart of the orchestrator may end}
    jobs: dict[str, int | None]
    forced_leader: bool | None
    # {living peer that the run did not expect: its address}
    unexpected: dict[str, str]
    candidates: dict[str, Candidate]
    coordinator_environment: list[CoordinatorSetting]
    hosts_file: HostsFile
    token: Token
    # How far this node's clock is ahead of the peers that answered.
    clock_offset: float | None
    errors: dict[str, str]
