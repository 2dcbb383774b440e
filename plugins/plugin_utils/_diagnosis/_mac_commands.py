# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the commands that an operator pastes into a terminal on an unmanaged Mac. They work in zsh and bash. Pure."""

from __future__ import annotations

import shlex
import typing as t

from ...module_utils._node.address import join_host_port
from ...module_utils._starts.invocation import DEFAULT_PORT
from ...module_utils._starts.mechanisms import COORDINATOR_VARIABLE
from ...module_utils._starts.tokens import VARIABLE as TOKEN_VARIABLE
from .._base import _providers
from .._base._command import Command
from .._hosts_file._types import Cluster
from .._observation import _tokens
from .._observation._facts import Observations

# RingRift's two installers name the orchestrator's agent com.ringrift.p2p and com.ringrift.p2p-orchestrator. The agent
# com.ringrift.resilience starts an orchestrator of its own when none responds. The paths end up in "$@".
_SELECT_AGENTS = "cd ~/Library/LaunchAgents && set -- $(ls | grep -E '^com.ringrift.(p2p.*|resilience).plist$')"
STOP = Command(f'({_SELECT_AGENTS} && launchctl unload "$@")', "changes")
# This leaves a running orchestrator alone.
START = Command(f'({_SELECT_AGENTS} && launchctl load "$@")', "changes")
# An agent that is not loaded can't be unloaded.
_RELOAD_AGENTS = '{ launchctl unload "$@"; launchctl load "$@"; }'
RESTART = Command(f"({_SELECT_AGENTS} && {_RELOAD_AGENTS})", "changes")


def is_mac(name: str, cluster: Cluster) -> bool:
    """Return whether a node is a Mac, by its entry in the hosts file or else by its name."""
    host = cluster["hosts"].get(name)
    return (host["provider"] if host else _providers.from_host_name(name)) == "mac"


def set_leader(name: str, leader: str, cluster: Cluster, observations: Observations) -> str:
    """Return the command that makes the Mac `name` follow `leader`, or lead if it is `leader` itself."""
    # With an empty value, the Mac's role in the hosts file still keeps heavy work off it.
    value = "true" if leader == name else "''"
    steps = [
        _SELECT_AGENTS,
        *_replace_hosts_file(name, leader, cluster, observations),
        f'plutil -replace EnvironmentVariables.{COORDINATOR_VARIABLE} -string {value} "$@"',
        _RELOAD_AGENTS,
    ]
    if leader != name:
        token_file = _agent_value(f"EnvironmentVariables.{TOKEN_VARIABLE}_FILE")
        steps.append(reset_command(name, cluster, observations, f"$(cat {token_file})"))
    return f"({' && '.join(steps)})"


def set_variables(names: t.Iterable[str], value: str) -> str:
    """Return the command that sets variables in the Mac's agents. They take effect when the agents are next loaded."""
    steps = (f'plutil -replace EnvironmentVariables.{name} -string {shlex.quote(value)} "$@"' for name in names)
    return f"({' && '.join([_SELECT_AGENTS, *steps])})"


def reset_command(name: str, cluster: Cluster, observations: Observations, token: str) -> str:
    """Return the command that clears the forced-leader flag as soon as the restarted orchestrator responds."""
    host, tokens = cluster["hosts"].get(name), _tokens.tokens_in_use(observations)
    relevant = [tokens[name]] if name in tokens else tokens.values()
    url = f"http://127.0.0.1:{host['port'] if host else DEFAULT_PORT}/election/reset"
    curl = "curl -fsS --retry 60 --retry-delay 2 --retry-all-errors -d '{}'"
    if all(value == _tokens.NO_TOKEN for value in relevant):
        return f"{curl} {url}"
    # `ps` would show an argument of curl, but not one of the shell's own printf.
    return f"printf 'Authorization: Bearer %s' \"{token}\" | {curl} -H @- {url}"


def _agent_value(key: str) -> str:
    return f'"$(plutil -extract {key} raw "$1")"'


def _replace_hosts_file(name: str, leader: str, cluster: Cluster, observations: Observations) -> list[str]:
    """Return the steps that give the Mac the cluster's hosts file, with `leader` as the preferred leader.

    The file keeps the modification time of its source, so gossip never spreads it. If it can't be fetched, the Mac's
    own file is edited, and stays older than the cluster's.
    """
    folder = folder_of(name, cluster) or _agent_value("WorkingDirectory")
    own_copy, fetch = 'cp -p "$f" "$f.new"', _fetch_command(cluster, observations)
    expression = shlex.quote(f"s/^preferred_leader:.*/preferred_leader: {leader}/")
    return [
        f"f={folder}/config/distributed_hosts.yaml",
        'cp -p "$f" "$f.bak"',
        f"{{ {fetch} || {own_copy}; }}" if fetch else own_copy,
        f'sed {expression} "$f.new" >"$f.tmp"',
        'touch -r "$f.new" "$f.tmp"',
        'mv -f "$f.tmp" "$f"',
        'rm -f "$f.new"',
    ]


def _fetch_command(cluster: Cluster, observations: Observations) -> str | None:
    """Return the command that fetches a node's hosts file, with the SSH settings that RingRift uses for that node."""
    copies = {
        name: observation["hosts_file"]
        for name, observation in observations.items()
        if observation["hosts_file"]["exists"] and name in cluster["hosts"] and cluster["hosts"][name]["ssh_host"]
    }

    def merits(name: str) -> tuple[bool, bool, float]:
        is_current = copies[name]["sha256"] == cluster["digest"]
        return is_current, not cluster["hosts"][name]["ssh_proxy"], copies[name]["modified"] or 0.0

    source = max(copies, key=merits, default=None)
    if source is None:
        return None
    host = cluster["hosts"][source]
    address = join_host_port(str(host["ssh_host"]), host["ssh_port"]).rpartition(":")[0]
    words = ["scp -p -o ConnectTimeout=10 -o StrictHostKeyChecking=accept-new"]
    words += [f"-P {host['ssh_port']}"] if host["ssh_port"] != 22 else []
    words += [f"-i {_path(host['ssh_key'])}"] if host["ssh_key"] else []
    words += [shlex.quote(f"{host['ssh_user'] or 'root'}@{address}:{copies[source]['path']}"), '"$f.new"']
    return " ".join(words)


def folder_of(name: str, cluster: Cluster) -> str | None:
    """Return the orchestrator's folder on a node as a shell word, or None if the hosts file lacks it."""
    path = cluster["hosts"][name]["path"] if name in cluster["hosts"] else None
    return _path(path.rstrip("/").removesuffix("/ai-service") + "/ai-service") if path else None


def _path(path: str) -> str:
    return "~/" + shlex.quote(path[2:]) if path.startswith("~/") else shlex.quote(path)
