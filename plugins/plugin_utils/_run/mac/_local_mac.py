# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prove that the controller is a Mac of the hosts file, and observe its orchestrator and its checkout."""

import contextlib
import ipaddress
import os
import re
import time
import typing as t

from ....module_utils._cluster import api, http
from ....module_utils._cluster.view import Json, as_mapping
from ....module_utils._node import command, secrets
from ....module_utils._node.address import join_host_port
from ....module_utils._release import checksums
from ....module_utils._service.busy import HarmedWork
from ....module_utils._starts import invocation
from ..._base import _resolver
from ..._base._host import Host
from ..._facts._version_text import DEFAULT_BRANCH as DEFAULT_BRANCH
from . import _local_agents, _local_processes
from ._local_agents import Agent

GIT_TIMEOUT, REQUEST_TIMEOUT = 120.0, 10.0
# The reflog has this for each move of the checkout that a run has made.
REFLOG_ACTION = "ringrift.p2p"
# Where the checkout is, compared with a commit. It is `unknown` until that commit has been fetched.
Position = t.Literal["same", "behind", "ahead", "diverged", "unknown"]


class Elsewhere(Exception):
    """The controller is not proven to be this Mac. The argument says why."""


class NoAgent(Elsewhere):
    """The controller has the Mac's address, but no agent for its orchestrator."""


class Checkout(t.NamedTuple):
    """The operator's working copy."""

    folder: str
    head: str
    # It is empty if HEAD is detached.
    branch: str
    requested_branch: str
    has_edits: bool
    position: Position
    # When HEAD has last moved.
    moved_at: float = 0.0
    # A remote has all its commits, and a run has made its last move.
    is_pushed: bool = False
    is_where_run_left_it: bool = False
    # The two commits have other checksums of networks.
    has_other_checksums: bool = False

    @property
    def may_go_back(self) -> bool:
        """Whether a run may take commits off its branch. They stay in the remote's."""
        return self.is_pushed and self.is_where_run_left_it and not self.has_edits


class LocalMac(t.NamedTuple):
    """The state of the Mac that is the controller."""

    pid: int | None
    jobs: list[HarmedWork]
    # The orchestrators of the same node that its agent has not started.
    strays: list[int]
    # Its process has started with the commit that is checked out. Only an update checks that.
    runs_checkout: bool
    # Its own hosts file has changed since its process has started.
    has_newer_hosts_file: bool
    checkout: Checkout | None
    # The checkout's other programs that have started before it got its commit.
    outdated_programs: t.Sequence[str] = ()
    # What else it lacks to run the commit, and the command that installs the packages among that.
    needs: t.Sequence[str] = ()
    install: str = ""
    # Git's name for the commit with which its process has started. Without a process, that is the checkout's.
    running_commit: str = "HEAD"


def observe(host: Host, commit: str | None, revision: str) -> LocalMac:
    """Return the Mac's state. Its checkout is only compared if there is a `commit`. Raises Elsewhere and OSError."""
    try:
        agent = agent_of(host["name"])
    except Elsewhere as exc:
        if _has_own_address(host, counts_loopback=False):
            raise NoAgent(*exc.args) from None
        raise
    require_own_address(host)
    status, processes = agent.service.status(), _local_processes.listing()
    agents_pid = status and status.pid
    own = [] if _local_processes.is_waiting(agents_pid, processes) else _local_processes.family(agents_pid, processes)
    strays = [
        process.pid
        for process in processes
        if process not in own and command.is_listed_orchestrator(process.line)
        if _competes(invocation.parse_options(process.line.split()), host)
    ]
    pid, started_at = (own[0].pid, time.time() - own[0].seconds) if own else (None, None)
    checkout = read_checkout(agent.service_folder, commit, revision) if commit else None
    running = _running_commit(agent, host["port"], checkout, started_at) if checkout and started_at else None
    return LocalMac(
        pid,
        _local_processes.jobs([pid] if pid else [], processes),
        strays,
        bool(checkout and running and checkout.head.startswith(running)),
        bool(started_at and _has_changed(hosts_file_of(agent), started_at)),
        checkout,
        _outdated_programs(checkout, [process for process in processes if process not in own]) if checkout else (),
        running_commit=running or "HEAD",
    )


def _outdated_programs(checkout: Checkout, processes: t.Sequence[_local_processes.Process]) -> list[str]:
    """Return the name and PID of each process that runs a Python file of the checkout from before its last move."""
    found = {}
    for process in processes:
        script = _local_processes.script_of(process, checkout.folder)
        if script and process.seconds > time.time() - checkout.moved_at:
            found[process] = f"{os.path.basename(script)} (PID {process.pid})"
    pids = {process.pid for process in found}
    # A child ends with its parent.
    return [text for process, text in found.items() if process.parent not in pids]


def _competes(options: invocation.OrchestratorOptions, host: Host) -> bool:
    """Return whether an orchestrator has the entry's name. Without one on its command line, the port decides."""
    if options["node_id"]:
        return options["node_id"] == host["name"]
    return (options["port"] or command.DEFAULT_PORT) == host["port"]


def _running_commit(agent: Agent, port: int, checkout: Checkout, started_at: float) -> str:
    """Return the commit that the process reports. If it reports none, the reflog has the one at its start."""
    described = as_mapping((request(agent, port, api.status) or {}).get("self"))
    if reported := re.fullmatch(r"(?:.*@)?([0-9a-f]{7,64})", str(described.get("version"))):
        return reported[1]
    return checkout.head if checkout.moved_at <= started_at else f"HEAD@{{{int(started_at)}}}"


def _has_changed(path: str, since: float) -> bool:
    return os.path.exists(path) and os.path.getmtime(path) > since


def agent_of(name: str) -> Agent:
    """Return the agent that runs the node's orchestrator. Raises Elsewhere and OSError."""
    agents, error = _local_agents.read(os.path.expanduser("~"))
    matching = [agent for agent in agents if agent.node == name]
    if not matching:
        if error:
            # That file may be the node's agent.
            raise OSError(error)
        raise Elsewhere(f"no agent in ~/{_local_agents.FOLDER} runs an orchestrator with that name")
    if len(matching) > 1:
        # RingRift's two installers write different files.
        loaded = [agent for agent in matching if agent.service.status()]
        if len(loaded) != 1:
            paths = " and ".join(agent.service.path for agent in matching)
            raise OSError(f"{paths} both run its orchestrator. Remove the one that you don't use")
        return loaded[0]
    return matching[0]


def require_own_address(host: Host) -> None:
    """Raise Elsewhere unless an address of the entry belongs to this machine. An agent may have been copied."""
    if not _has_own_address(host, counts_loopback=True):
        names = ", ".join(_names_of(host))
        raise Elsewhere(
            f"it has no address of that entry ({names}). If it is that Mac, start Tailscale or correct the entry"
        )


def is_on_tailscale(host: Host) -> bool:
    """Return whether this machine has the Tailscale address of the entry."""
    addresses = _resolver.addresses_of(host["tailscale_address"]) if host["tailscale_address"] else []
    return any(http.is_own(join_host_port(address, host["port"])) for address in addresses)


def _names_of(host: Host) -> list[str]:
    return list(dict.fromkeys(filter(None, (host["tailscale_address"], host["ssh_host"]))))


def _has_own_address(host: Host, counts_loopback: bool) -> bool:
    addresses = [address for name in _names_of(host) for address in _resolver.addresses_of(name)]
    # Every machine has a loopback address, so that only counts if the entry has no other.
    telling = [address for address in addresses if not ipaddress.ip_address(address).is_loopback]
    candidates = telling or (addresses if counts_loopback else [])
    return any(http.is_own(join_host_port(address, host["port"])) for address in candidates)


def hosts_file_of(agent: Agent) -> str:
    """Return the hosts file that the agent's orchestrator reads."""
    return os.path.realpath(os.path.join(agent.service_folder, "config", "distributed_hosts.yaml"))


def address_of(agent: Agent, default_port: int) -> str:
    """Return the address at which this machine reaches the agent's orchestrator."""
    port = invocation.parse_options(agent.words)["port"] or default_port
    addresses = _resolver.addresses_of(command.listening_host(agent.words))
    return join_host_port(next(iter(addresses), command.LOOPBACK), port)


def request(agent: Agent, default_port: int, route: t.Callable[[str, float], http.HttpResponse]) -> Json | None:
    """Return the response of the agent's orchestrator, or None if it gives none."""
    body = route(address_of(agent, default_port), REQUEST_TIMEOUT)[1]
    return body if body and body.get("node_id") == agent.node else None


def git(folder: str, *arguments: str) -> str:
    """Run git, and return its output. Raises OSError."""
    # Without the optional locks, `status` does not write the index.
    environment = {
        **os.environ,
        "GIT_TERMINAL_PROMPT": "0",
        "GIT_OPTIONAL_LOCKS": "0",
        "GIT_REFLOG_ACTION": REFLOG_ACTION,
    }
    result = command.run(["git", "-C", folder, *arguments], GIT_TIMEOUT, environment=environment)
    if result.status:
        raise OSError(f"`git {arguments[0]}` failed in {folder}: {secrets.mask_text(' '.join(result.errors.split()))}")
    return result.output.strip()


def read_checkout(folder: str, commit: str, revision: str) -> Checkout:
    """Compare the checkout with `commit`. A `revision` that is no branch belongs to the default one. Raises OSError."""
    head = git(folder, "rev-parse", "HEAD")
    is_branch = git(folder, "for-each-ref", f"refs/heads/{revision}", f"refs/remotes/*/{revision}")
    position: Position = "unknown"
    is_ahead = False
    with contextlib.suppress(OSError):
        counts = git(folder, "rev-list", "--left-right", "--count", f"{head}...{commit}", "--")
        is_ahead, is_behind = (count != "0" for count in counts.split())
        position = ("diverged" if is_behind else "ahead") if is_ahead else "behind" if is_behind else "same"
    reflog = os.path.join(folder, git(folder, "rev-parse", "--git-path", "logs/HEAD"))
    return Checkout(
        folder,
        head,
        git(folder, "branch", "--show-current"),
        revision if is_branch else DEFAULT_BRANCH,
        bool(git(folder, "status", "--porcelain", "--untracked-files=no", "--", checksums.WITHOUT)),
        position,
        os.path.getmtime(reflog) if os.path.exists(reflog) else 0.0,
        not git(folder, "rev-list", "--max-count=1", "HEAD", "--not", "--remotes"),
        git(folder, "log", "-1", "--walk-reflogs", "--format=%gs", "HEAD").startswith(REFLOG_ACTION),
        is_ahead and bool(git(folder, "diff", "--name-only", commit, head, "--", checksums.ONLY)),
    )
