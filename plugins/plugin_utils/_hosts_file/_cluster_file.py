# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads `distributed_hosts.yaml`. Pure.

A *fault*, such as an invalid port, makes the file unusable: all faults are raised as one error. A *contradiction*, such
as a voter that is offline, becomes a finding.
"""

from __future__ import annotations

import functools
import hashlib
import re
import typing as t

from .._base import _providers, _text
from .._base._host import Host
from . import _file_findings, _gpu_roles, _host_entry, _spelling, _values, _yaml_lines
from ._shapes import Cluster
from ._yaml_lines import Fault, Node

# Host names are also used in the inventory, as arguments and in file names.
_HOST_NAME = re.compile(r"[^\W_](?:[\w.+@~-]{0,251}[\w+~])?\Z")
_RESERVED_NAMES = frozenset(("all", "ungrouped"))
_MAX_SHOWN_FAULTS = 50


class ClusterFileError(Exception):
    """The file has faults. The message shows the first ones, `faults` has all of them."""

    def __init__(self, source: str, faults: t.Iterable[Fault]):
        self.faults = sorted(faults, key=lambda fault: (fault.line, fault.column, fault.path))
        count = _text.count(len(self.faults), "fault")
        lines = [f"{source} can't be used: {count}. Correct the file, then run again."]
        for fault in self.faults[:_MAX_SHOWN_FAULTS]:
            place = f"{fault.path}: " if fault.path else ""
            lines.append(f"  line {fault.line}, column {fault.column}: {place}{fault.message}")
        if len(self.faults) > _MAX_SHOWN_FAULTS:
            lines.append(f"  and {len(self.faults) - _MAX_SHOWN_FAULTS} more")
        super().__init__("\n".join(lines))


def parse(
    text: bytes | str,
    source: str,
    providers: dict[str, list[str]] | None = None,
    gpu_role: _gpu_roles.GpuRole = _gpu_roles.DEFAULT_ROLE,
) -> Cluster:
    """Reads the file. `providers`, `gpu_role`: the settings `p2p_providers` and `p2p_gpu_role`.

    Each content is parsed once. Ansible's workers inherit the result from the inventory plugin, which runs before they
    are forked. Raises ClusterFileError if the file has faults, and ValueError for an invalid setting.
    """
    patterns, problems = _providers.patterns(providers)
    problems = [*_gpu_roles.role_faults(gpu_role), *problems]
    if problems:
        raise ValueError("; ".join(problems))
    # Ansible's templates return subclasses of `str`, which the parser refuses.
    content = "".join((text,)).encode("utf-8", "surrogatepass") if isinstance(text, str) else text
    roles = "".join((gpu_role,)) if isinstance(gpu_role, str) else tuple(gpu_role.items())
    cluster = _parsed(content, "".join((source,)), tuple(patterns), roles)
    # Callers add findings and change hosts, which must not reach the cache.
    hosts = {name: host.copy() for name, host in cluster["hosts"].items()}
    return {**cluster, "hosts": hosts, "voters": list(cluster["voters"]), "findings": list(cluster["findings"])}


@functools.lru_cache(maxsize=4)
def _parsed(
    content: bytes,
    source: str,
    patterns: tuple[tuple[re.Pattern[str], str], ...],
    roles: str | tuple[tuple[str | float, str], ...],
) -> Cluster:
    """Parse the file. `roles` is the setting `p2p_gpu_role` in a hashable form."""
    gpu_role = roles if isinstance(roles, str) else dict(roles)
    try:
        plain, misspelt, faults = _spelling.corrected(_yaml_lines.decode(content)[0])
        tree = _yaml_lines.load(plain)
    except _yaml_lines.YamlError as exc:
        raise ClusterFileError(source, exc.faults) from exc
    if tree.node is None or not isinstance(tree.root, dict):
        raise ClusterFileError(source, [Fault("", 1, 1, _root_fault(tree.node))])
    reader = _Reader(tree.node)
    cluster, voter_lines = reader.cluster(source, hashlib.sha256(content).hexdigest(), patterns)
    # A misspelt key is reported once, and not also as missing.
    explained = {fault.path for fault in faults if not fault.accepted}
    explained |= {"hosts"} if any("." not in path for path in explained) else set()
    duplicates = [fault for fault in tree.duplicates if "." not in fault.path or fault.path.startswith("hosts.")]
    faults += [fault for fault in duplicates + reader.faults if fault.path not in explained]
    refused = [fault for fault in faults if not fault.accepted]
    if refused:
        raise ClusterFileError(source, refused)
    cluster["gpu_edits"] = _gpu_roles.edits(cluster["hosts"], gpu_role)
    findings = _file_findings.find(cluster, tree.node.lines, voter_lines, gpu_role)
    findings += _file_findings.misspelt(misspelt, source) + _file_findings.accepted(faults, source)
    findings += _file_findings.repeated_names(reader.repeated, source)
    cluster["findings"] = sorted(findings, key=lambda finding: finding["line"])
    return cluster


def _root_fault(root: Node | None) -> str:
    """Why a file that is no mapping can't be used."""
    if root is None or root.data is None:
        return "the file is empty; expected a mapping with the key hosts"
    if root.text.startswith("$ANSIBLE_VAULT"):
        return "the file is encrypted; decrypt it, because the cluster's nodes read it, too"
    return f"expected a mapping with the key hosts, found {_values.described(root)}"


def _entry_fault(name: Node, entry: Node) -> str | None:
    """Why a host can't have this name or this entry."""
    if name.tag != "str":
        return "YAML does not read this name as text; put it in quotes"
    if not _HOST_NAME.match(name.text):
        allowed = "letters, digits and - _ . + ~ @, and start with a letter or digit"
        return f"{name.text!r} can't be a host's name; use {allowed}"
    if name.text in _RESERVED_NAMES:
        return "Ansible reserves this name for a group; give the host another one"
    if not isinstance(entry.data, dict):
        return f"expected a mapping with at least ssh_host, found {_values.described(entry)}"
    return None


class _Reader:
    """Reads the sections of the file, and collects the faults."""

    def __init__(self, root: Node) -> None:
        self.root = root
        self.faults: list[Fault] = []
        # {path of a list: the names that it repeats, with the line of the repetition}
        self.repeated: dict[str, dict[str, int]] = {}

    def add_fault(self, path: str, line: int, message: str) -> None:
        self.faults.append(Fault(path, line, 1, message))

    def cluster(
        self, source: str, digest: str, patterns: t.Sequence[tuple[re.Pattern[str], str]]
    ) -> tuple[Cluster, dict[str, int]]:
        """The content, without corrections and findings, and the line of each voter."""
        preferred_leader = self.host_name("preferred_leader")
        self.value("elo_sync", dict, "a mapping")
        named = [preferred_leader, *self.host_names("coordinator_nodes"), self.host_name("elo_sync.coordinator")]
        coordinators = list(dict.fromkeys(name for name in named if name))
        voter_lines = self.host_names("p2p_voters")
        if "hosts" not in self.root.members:
            message = "the key is missing; expected a mapping of each host's name to its entry (or `hosts: {}`)"
            self.add_fault("hosts", 1, message)
        hosts = self.hosts(patterns, voter_lines, coordinators)
        protocols = self.value("protocols", dict, "a mapping")
        cluster: Cluster = {
            "source": source,
            "digest": digest,
            "hosts": hosts,
            "voters": list(voter_lines),
            "coordinators": coordinators,
            "declared_coordinators": list(dict.fromkeys(name for name in named[1:] if name)),
            "preferred_leader": preferred_leader,
            "protocols": protocols.data if protocols else {},
            "gpu_edits": {},
            "findings": [],
        }
        return cluster, voter_lines

    def value(self, path: str, kind: type, expected: str) -> Node | None:
        """The value at a path such as `elo_sync.coordinator`. None if it is missing or faulty."""
        line, node = 1, self.root
        for name in path.split("."):
            if name not in node.members:
                return None
            key, node = node.members[name]
            line = key.line
        if node.data is None or isinstance(node.data, kind):
            return node if node.data else None
        self.add_fault(path, line, f"expected {expected}, found {_values.described(node)}")
        return None

    def host_name(self, path: str) -> str | None:
        node = self.value(path, str, "a host name")
        return node.text.strip() or None if node else None

    def host_names(self, path: str) -> dict[str, int]:
        """The host names in a list, with their lines."""
        node = self.value(path, list, "a list of host names")
        names: dict[str, int] = {}
        for index, item in enumerate(node.items if node else ()):
            if isinstance(item.data, str) and item.data.strip():
                if item.data.strip() in names:
                    self.repeated.setdefault(path, {})[item.data.strip()] = item.line
                names.setdefault(item.data.strip(), item.line)
            else:
                message = f"expected a host name, found {_values.described(item)}"
                self.add_fault(f"{path}[{index}]", item.line, message)
        return names

    def hosts(
        self,
        patterns: t.Sequence[tuple[re.Pattern[str], str]],
        voter_lines: dict[str, int],
        coordinators: t.Container[str],
    ) -> dict[str, Host]:
        """The hosts. Adds those to `voter_lines` that are voters by their entry."""
        hosts: dict[str, Host] = {}
        section = self.value("hosts", dict, "a mapping")
        for name, (key, content) in section.members.items() if section else ():
            fault = _entry_fault(key, content)
            if fault:
                self.add_fault(f"hosts.{name}", key.line, fault)
                continue
            entry = _host_entry.Entry(name, key.line, content, patterns)
            if entry.values.get("p2p_voter"):
                voter_lines.setdefault(name, content.lines["p2p_voter"])
            hosts[name] = entry.host(name in voter_lines, name in coordinators)
            self.faults += entry.faults
        for name, host in hosts.items():
            if host["ssh_proxy"] is not None and host["belongs"]:
                try:
                    proxy_chain(hosts, name)
                except ValueError as exc:
                    self.add_fault(f"hosts.{name}.ssh_proxy", host["lines"]["ssh_proxy"], str(exc))
        return hosts


def proxy_chain(hosts: t.Mapping[str, Host], name: str) -> list[str]:
    """The hosts to jump through on the way to a host, first hop first. Raises ValueError if there is no way."""
    chain: list[str] = []
    seen = {name}
    proxy = hosts[name]["ssh_proxy"]
    while proxy is not None:
        if proxy not in hosts:
            raise ValueError(f"{proxy!r} is not in this file; name a host that is, or remove the key")
        if proxy in seen:
            circle = " -> ".join([name, *reversed(chain), proxy])
            raise ValueError(f"the proxies form a circle: {circle}; name a proxy that is reached directly")
        if hosts[proxy]["ssh_host"] is None:
            raise ValueError(f"the proxy {proxy!r} has no usable ssh_host; give it one, or name another proxy")
        seen.add(proxy)
        chain.insert(0, proxy)
        proxy = hosts[proxy]["ssh_proxy"]
    return chain
