# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parse and validate one host's entry in the hosts file.

All functions are pure.
"""

import re
import typing as t

from ...module_utils._node import address as addresses
from .._base import _booleans, _providers
from .._base._host import Host, HostRole, ProviderName
from . import _gpu_roles, _values
from ._yaml_tree import ValidationError, YamlNode

DEFAULT_PORT = 8770
DEFAULT_SSH_PORT = 22
_SSH_USER = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.@\\$-]*\Z")


class _SshTarget(t.NamedTuple):
    # None if it is missing or a placeholder.
    host: str | None
    user: str | None
    port: int | None
    kind: addresses.Kind


class EntryValues(t.TypedDict, total=False):
    """The keys of an entry that `_values.KINDS` converts. A value that is empty or invalid is None."""

    tailscale_ip: str | None
    p2p_public_host: str | None
    ssh_host: str | None
    ssh_user: str | None
    ssh_key: str | None
    ringrift_path: str | None
    ssh_proxy: str | None
    role: str | None
    status: str | None
    venv_activate: str | None
    provider: str | None
    relay_primary: str | None
    relay_secondary: str | None
    relay_tertiary: str | None
    relay_quaternary: str | None
    gpu: str | None
    p2p_enabled: bool | None
    enabled: bool | None
    p2p_voter: bool | None
    p2p_voter_lost: bool | None
    selfplay_enabled: bool | None
    training_enabled: bool | None
    is_container: bool | None
    is_ephemeral: bool | None
    nat_blocked: bool | None
    force_relay_mode: bool | None
    relay_capable: bool | None
    needs_userspace_tailscale: bool | None
    ssh_port: int | None
    p2p_port: int | None
    p2p_public_port: int | None
    gpu_vram_gb: float | None
    p2p_maintenance: bool | str | None


class Entry:
    """An entry with converted values. Invalid values are reported in `errors` and count as missing."""

    def __init__(
        self, name: str, line: int, node: YamlNode, patterns: t.Iterable[tuple[re.Pattern[str], ProviderName]]
    ) -> None:
        self.name, self.line, self.node = name, line, node
        self.errors: list[ValidationError] = []
        values = dict(node.data)
        for key, (_key, value) in node.members.items():
            if key in _values.KINDS:
                try:
                    values[key] = _values.read(_values.KINDS[key], value)
                except ValueError as exc:
                    values[key] = None
                    self._add_error(key, str(exc))
        self.values = t.cast(EntryValues, values)
        # RingRift compares roles in lower case.
        self.role = t.cast(HostRole | None, (self.values.get("role") or "").lower() or None)
        self.provider, self.provider_evidence = _providers.detect(name, values, patterns)

    def _add_error(self, key: str, message: str, line_of: str | None = None, accepted: bool = False) -> None:
        """Record a validation error. Pass `line_of` if the invalid value is under a key other than `key`."""
        line = self.node.lines.get(line_of or key, self.line)
        self.errors.append(ValidationError(f"hosts.{self.name}.{key}", line, 1, message, accepted))

    def host(self, voter: bool, coordinator: bool) -> Host:
        """Build the host. `voter` and `coordinator` are true if any part of the file gives it that role."""
        values = self.values
        ssh = self._ssh_target()
        self._check_paths()
        tailscale = values.get("tailscale_ip")
        if tailscale is None or addresses.kind(tailscale) != addresses.TAILSCALE:
            tailscale = ssh.host if ssh.kind == addresses.TAILSCALE else None
        behind_gateway = self.provider in _providers.CONTAINER_PROVIDERS or ssh.kind == addresses.GATEWAY
        public = self._public_address(ssh, behind_gateway)
        port, container = values.get("p2p_port") or DEFAULT_PORT, values.get("is_container")
        relays = [values.get(key) for key in _values.RELAY_KEYS]
        excluded, lacks_address = self._excluded_reason(), False
        if excluded is None and not (ssh.host or tailscale or public):
            lacks_address = values.get("ssh_host") is None
            excluded = (
                "it has no address: ssh_host is missing"
                if lacks_address
                else f"its address is a placeholder: ssh_host is {values['ssh_host']!r}"
            )
        return {
            "name": self.name,
            "line": self.line,
            "provider": self.provider,
            "provider_evidence": self.provider_evidence,
            "role": self.role,
            "status": values.get("status"),
            "belongs": excluded is None,
            "excluded_reason": excluded,
            "lacks_address": lacks_address,
            "port": port,
            "public_address": public,
            "public_port": values.get("p2p_public_port") or port,
            "tailscale_address": tailscale,
            "overlay": tailscale is not None,
            "ssh_host": ssh.host,
            "ssh_user": ssh.user or _providers.DEFAULT_USERS.get(self.provider),
            "ssh_port": ssh.port or DEFAULT_SSH_PORT,
            "ssh_key": values.get("ssh_key"),
            "ssh_proxy": values.get("ssh_proxy"),
            "voter": voter,
            "nat_blocked": bool(values.get("nat_blocked")),
            "gateway_only": behind_gateway and public is None and tailscale is None,
            "force_relay": bool(values.get("force_relay_mode")),
            "relays": list(dict.fromkeys(relay for relay in relays if relay and isinstance(relay, str))),
            "relay_capable": values.get("relay_capable"),
            "ephemeral": bool(values.get("is_ephemeral")),
            "container": self.provider in _providers.CONTAINER_PROVIDERS if container is None else container,
            "gpu": values.get("gpu"),
            "gpu_vram_gb": values.get("gpu_vram_gb"),
            "discrete_gpu": _gpu_roles.is_discrete(values.get("gpu"), values.get("gpu_vram_gb")),
            "training_enabled": values.get("training_enabled"),
            "selfplay_enabled": values.get("selfplay_enabled"),
            "coordinator": coordinator,
            "path": values.get("ringrift_path"),
            "venv_activate": values.get("venv_activate"),
            "userspace_tailscale": bool(values.get("needs_userspace_tailscale")),
            "tailscale_only": False,
            "maintenance": _booleans.enabled_reason("p2p_maintenance", values.get("p2p_maintenance")),
            "entry": self.node.data,
            "lines": self.node.lines,
        }

    def _ssh_target(self) -> _SshTarget:
        """Return the SSH destination. `ssh_host` may include a user and a port, which their own keys override."""
        host, user, port = self.values.get("ssh_host"), self.values.get("ssh_user"), self.values.get("ssh_port")
        kind: addresses.Kind = addresses.PLACEHOLDER
        if host is not None and re.match(r"\s*ssh\s", host):
            keys = "ssh_user, ssh_port, ssh_key and ssh_proxy"
            self._add_error("ssh_host", f"{host!r} is more than an address; write the rest as {keys}")
            host = None
        if host is not None:
            host = re.sub(r"\Assh://(.*?)/?\Z", r"\1", host)
            if "@" in host or ":" in host:
                user_in_host, host, port_in_host = addresses.split_ssh_target(host)
                user, port = user or user_in_host, port or port_in_host
                if port_in_host is not None and not 0 < port_in_host < 65536:
                    self._add_error("ssh_host", f"the port {port_in_host} is not a number from 1 to 65535")
            kind = addresses.kind(host)
            if kind == addresses.INVALID:
                octal = "; SSH reads a part with a leading 0 as an octal number" if re.search(r"\b0\d", host) else ""
                self._add_error("ssh_host", f"{host!r} is neither an address nor a host name{octal}")
        if user is not None and not _SSH_USER.match(user):
            line_of = "ssh_user" if self.values.get("ssh_user") else "ssh_host"
            self._add_error("ssh_user", f"{user!r} is not a valid user name", line_of)
        return _SshTarget(None if kind == addresses.PLACEHOLDER else host, user, port, kind)

    def _check_paths(self) -> None:
        ssh_key = self.values.get("ssh_key")
        if ssh_key and not ssh_key.isprintable():
            self._add_error("ssh_key", "a path can't contain control characters")
        elif ssh_key and re.search(r"\A-|\Assh-\S+ |\.(pub|ppk)\Z", ssh_key):
            # With a public key, SSH needs an agent that has the private one.
            message = "expected the path of a private key in OpenSSH's format"
            self._add_error("ssh_key", message, accepted=not ssh_key.startswith("-"))
        path = self.values.get("ringrift_path")
        if path and re.match(r"[\w.-][\w./-]*\Z", path):
            # As with SSH, a relative path starts in the user's home directory.
            self.values["ringrift_path"] = path = f"~/{path}"
        error = validate_path(path)
        if error:
            self._add_error("ringrift_path", error)

    def _public_address(self, ssh: _SshTarget, behind_gateway: bool) -> str | None:
        """Return the address at which every node can reach this one: `p2p_public_host`, or a public SSH address."""
        address = self.values.get("p2p_public_host")
        kind = None if address is None else addresses.kind(address)
        if kind == addresses.INVALID:
            message = f"{address!r} is neither an address nor a host name"
            self._add_error("p2p_public_host", message, accepted=" " not in str(address))
        if kind == addresses.PUBLIC:
            return address
        return ssh.host if ssh.kind == addresses.PUBLIC and not behind_gateway else None

    def _excluded_reason(self) -> str | None:
        """Return why a key of the entry excludes the host from the cluster, or None if none does."""
        values = self.values
        if values.get("p2p_enabled") is False:
            return "p2p_enabled is false"
        if values.get("enabled") is False:
            return "enabled is false"
        status = values.get("status")
        if status is not None and status.lower() in _values.EXCLUDING_STATUS:
            return f"status {status}: the node {_values.EXCLUDING_STATUS[status.lower()]}"
        if status is not None and status.lower() in _values.GONE_STATUS:
            return f"status {status}: the machine is gone"
        if self.role == "proxy":
            return "role proxy: no orchestrator runs there"
        if "ringrift_path" in values and values["ringrift_path"] is None:
            return "ringrift_path is null: the software is not on this machine"
        return None


def validate_path(path: str | None) -> str | None:
    """Return why a path can't be used in units, shell scripts and command lines, or None if it can."""
    if path is None:
        return None
    if not path.isprintable():
        return "a path can't contain a newline or another control character"
    if ".." in path.split("/"):
        return f"{path!r} contains '..'; write the path that it leads to"
    if not re.match(r"[/~$]", path):
        return f"{path!r} is not a path that begins with / or ~"
    special = sorted(set(re.sub(r"\A\$(HOME\b|\{HOME\})", "", path)) & set("%$\"'`\\"))
    if special:
        return (
            f"{path!r} contains {' '.join(special)}, which has a special meaning in units and shells; rename the folder"
        )
    return None
