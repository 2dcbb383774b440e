# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and validate `distributed_hosts.yaml`.

A *validation error*, such as an invalid port, makes the file unusable. All of them are raised as one exception. A
*contradiction*, such as a voter that is offline, becomes a finding. All functions are pure.
"""

import functools
import hashlib
import re
import typing as t

from .._base import _providers, _text
from .._base._host import Host, ProviderName
from . import _file_findings, _gpu_roles, _host_entry, _spelling, _values, _yaml_tree
from ._types import Cluster
from ._yaml_tree import ValidationError, YamlNode

# Host names are also used in the inventory, as arguments and in file names.
_HOST_NAME = re.compile(r"[^\W_](?:[\w.+@~-]{0,251}[\w+~])?\Z")
_RESERVED_NAMES = frozenset(("all", "ungrouped"))
_MAX_SHOWN_ERRORS = 50


class ClusterFileError(Exception):
    """The file has validation errors. The message shows the first ones, and `errors` has all of them."""

    def __init__(self, source: str, errors: t.Iterable[ValidationError]):
        self.errors = sorted(errors, key=lambda error: (error.line, error.column, error.path))
        count = _text.pluralize(len(self.errors), "error")
        lines = [f"{source} can't be used: {count}. Correct the file, then run again."]
        for error in self.errors[:_MAX_SHOWN_ERRORS]:
            prefix = f"{error.path}: " if error.path else ""
            lines.append(f"  line {error.line}, column {error.column}: {prefix}{error.message}")
        if len(self.errors) > _MAX_SHOWN_ERRORS:
            lines.append(f"  and {len(self.errors) - _MAX_SHOWN_ERRORS} more")
        super().__init__("\n".join(lines))


def parse(
    text: bytes | str,
    source: str,
    providers: dict[str, list[str]] | None = None,
    gpu_role: _gpu_roles.GpuRole = _gpu_roles.DEFAULT_ROLE,
) -> Cluster:
    """Parse the hosts file. `providers` and `gpu_role` are the settings `p2p_providers` and `p2p_gpu_role`.

    Each content is parsed only once. Ansible's workers inherit the result from the inventory plugin, which runs before
    they are forked. Raises ClusterFileError if the file is invalid, and ValueError for an invalid setting.
    """
    patterns, errors = _providers.parse_patterns(providers)
    errors = [*_gpu_roles.validate_gpu_role(gpu_role), *errors]
    if errors:
        raise ValueError("; ".join(errors))
    # Ansible's templates return subclasses of `str`, which the YAML parser rejects.
    content = "".join((text,)).encode("utf-8", "surrogatepass") if isinstance(text, str) else text
    roles = "".join((gpu_role,)) if isinstance(gpu_role, str) else tuple(gpu_role.items())
    cluster = _parse_cached(content, "".join((source,)), tuple(patterns), roles)
    # Callers add findings and change hosts, which must not reach the cache.
    hosts = {name: host.copy() for name, host in cluster["hosts"].items()}
    return {**cluster, "hosts": hosts, "voters": list(cluster["voters"]), "findings": list(cluster["findings"])}


@functools.lru_cache(maxsize=4)
def _parse_cached(
    content: bytes,
    source: str,
    patterns: tuple[tuple[re.Pattern[str], ProviderName], ...],
    roles: str | tuple[tuple[str | float, str], ...],
) -> Cluster:
    """Parse the file. `roles` is the setting `p2p_gpu_role` in a hashable form."""
    gpu_role = roles if isinstance(roles, str) else dict(roles)
    try:
        _yaml_tree.check_size(content)
        corrected_text, corrections, errors = _spelling.correct_text(_yaml_tree.decode(content)[0])
        tree = _yaml_tree.load(corrected_text)
    except _yaml_tree.YamlError as exc:
        raise ClusterFileError(source, exc.errors) from exc
    if tree.node is None or not isinstance(tree.root, dict):
        raise ClusterFileError(source, [ValidationError("", 1, 1, _root_error(tree.node))])
    reader = _Reader(tree.node)
    cluster, voter_lines = reader.cluster(source, hashlib.sha256(content).hexdigest(), patterns)
    # A misspelt key is reported once, and not also as missing.
    explained = {error.path for error in errors if not error.accepted}
    explained |= {"hosts"} if any("." not in path for path in explained) else set()
    duplicates = [error for error in tree.duplicates if "." not in error.path or error.path.startswith("hosts.")]
    errors += [error for error in duplicates + reader.errors if error.path not in explained]
    fatal = [error for error in errors if not error.accepted]
    if fatal:
        raise ClusterFileError(source, fatal)
    cluster["gpu_edits"] = _gpu_roles.edits(cluster["hosts"], gpu_role)
    findings = _file_findings.find(cluster, tree.node.lines, voter_lines, gpu_role)
    findings += _file_findings.misspelling_findings(corrections, source) + _file_findings.accepted_error_findings(
        errors, source
    )
    findings += _file_findings.repeated_names(reader.repeated, source)
    cluster["findings"] = sorted(findings, key=lambda finding: finding["line"])
    return cluster


def _root_error(root: YamlNode | None) -> str:
    """Explain why a file whose top level is not a mapping can't be used."""
    if root is None or root.data is None:
        return "the file is empty; expected a mapping with the key hosts"
    if root.text.startswith("$ANSIBLE_VAULT"):
        return "the file is encrypted; decrypt it, because the cluster's nodes read it, too"
    return f"expected a mapping with the key hosts, found {_values.describe_value(root)}"


def _entry_error(name: YamlNode, entry: YamlNode) -> str | None:
    """Return why a host's name or entry is invalid, or None if both are valid."""
    if name.tag != "str":
        return "YAML does not read this name as text; put it in quotes"
    if not _HOST_NAME.match(name.text):
        allowed = "letters, digits and - _ . + ~ @, and start with a letter or digit"
        return f"{name.text!r} can't be a host's name; use {allowed}"
    if name.text in _RESERVED_NAMES:
        return "Ansible reserves this name for a group; give the host another one"
    if not isinstance(entry.data, dict):
        return f"expected a mapping with at least ssh_host, found {_values.describe_value(entry)}"
    return None


class _Reader:
    """A reader for the sections of the file, which collects validation errors."""

    def __init__(self, root: YamlNode) -> None:
        self.root = root
        self.errors: list[ValidationError] = []
        # {path of a list: the names that it repeats, with the line of the repetition}
        self.repeated: dict[str, dict[str, int]] = {}

    def add_error(self, path: str, line: int, message: str) -> None:
        self.errors.append(ValidationError(path, line, 1, message))

    def cluster(
        self, source: str, digest: str, patterns: t.Sequence[tuple[re.Pattern[str], ProviderName]]
    ) -> tuple[Cluster, dict[str, int]]:
        """Return the cluster, still without corrections and findings, and the line number of each voter."""
        preferred_leader = self.host_name("preferred_leader")
        self.value("elo_sync", dict, "a mapping")
        listed = [preferred_leader, *self.host_names("coordinator_nodes"), self.host_name("elo_sync.coordinator")]
        coordinators = list(dict.fromkeys(name for name in listed if name))
        voter_lines = self.host_names("p2p_voters")
        if "hosts" not in self.root.members:
            message = "the key is missing; expected a mapping of each host's name to its entry (or `hosts: {}`)"
            self.add_error("hosts", 1, message)
        hosts = self.hosts(patterns, voter_lines, coordinators)
        protocols = self.value("protocols", dict, "a mapping")
        cluster: Cluster = {
            "source": source,
            "digest": digest,
            "hosts": hosts,
            "voters": list(voter_lines),
            "coordinators": coordinators,
            "declared_coordinators": list(dict.fromkeys(name for name in listed[1:] if name)),
            "preferred_leader": preferred_leader,
            "protocols": protocols.data if protocols else {},
            "gpu_edits": {},
            "findings": [],
        }
        return cluster, voter_lines

    def value(self, path: str, kind: type, expected: str) -> YamlNode | None:
        """Return the value at a path such as `elo_sync.coordinator`, or None if it is missing or invalid."""
        line, node = 1, self.root
        for name in path.split("."):
            if name not in node.members:
                return None
            key, node = node.members[name]
            line = key.line
        if node.data is None or isinstance(node.data, kind):
            return node if node.data else None
        self.add_error(path, line, f"expected {expected}, found {_values.describe_value(node)}")
        return None

    def host_name(self, path: str) -> str | None:
        node = self.value(path, str, "a host name")
        return node.text.strip() or None if node else None

    def host_names(self, path: str) -> dict[str, int]:
        """Return the host names in a list, with their line numbers."""
        node = self.value(path, list, "a list of host names")
        names: dict[str, int] = {}
        for index, item in enumerate(node.items if node else ()):
            if isinstance(item.data, str) and item.data.strip():
                if item.data.strip() in names:
                    self.repeated.setdefault(path, {})[item.data.strip()] = item.line
                names.setdefault(item.data.strip(), item.line)
            else:
                message = f"expected a host name, found {_values.describe_value(item)}"
                self.add_error(f"{path}[{index}]", item.line, message)
        return names

    def hosts(
        self,
        patterns: t.Sequence[tuple[re.Pattern[str], ProviderName]],
        voter_lines: dict[str, int],
        coordinators: t.Container[str],
    ) -> dict[str, Host]:
        """Return the hosts, and add those with `p2p_voter` in their entry to `voter_lines`."""
        hosts: dict[str, Host] = {}
        section = self.value("hosts", dict, "a mapping")
        for name, (key, content) in section.members.items() if section else ():
            error = _entry_error(key, content)
            if error:
                self.add_error(f"hosts.{name}", key.line, error)
                continue
            entry = _host_entry.Entry(name, key.line, content, patterns)
            if entry.values.get("p2p_voter"):
                voter_lines.setdefault(name, content.lines["p2p_voter"])
            hosts[name] = entry.host(name in voter_lines, name in coordinators)
            self.errors += entry.errors
        for name, host in hosts.items():
            if host["ssh_proxy"] is not None and host["belongs"]:
                try:
                    proxy_chain(hosts, name)
                except ValueError as exc:
                    self.add_error(f"hosts.{name}.ssh_proxy", host["lines"]["ssh_proxy"], str(exc))
        return hosts


def proxy_chain(hosts: t.Mapping[str, Host], name: str) -> list[str]:
    """Return the jump hosts on the way to a host, the first hop first. Raises ValueError if the chain is invalid."""
    chain: list[str] = []
    seen = {name}
    proxy = hosts[name]["ssh_proxy"]
    while proxy is not None:
        if proxy not in hosts:
            raise ValueError(f"{proxy!r} is not in this file; name a host that is, or remove the key")
        if proxy in seen:
            cycle = " -> ".join([name, *reversed(chain), proxy])
            raise ValueError(f"the proxies form a cycle: {cycle}; name a proxy that is reached directly")
        if hosts[proxy]["ssh_host"] is None:
            raise ValueError(f"the proxy {proxy!r} has no usable ssh_host; give it one, or name another proxy")
        seen.add(proxy)
        chain.insert(0, proxy)
        proxy = hosts[proxy]["ssh_proxy"]
    return chain
