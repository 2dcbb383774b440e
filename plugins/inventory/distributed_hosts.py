# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
name: distributed_hosts
author:
  - RingRift P2P contributors (@ringrift)
version_added: 1.0.0
short_description: The hosts of a RingRift cluster, from its distributed_hosts.yaml
description:
  - Reads the C(distributed_hosts.yaml) of a RingRift cluster as an inventory.
  - If the file has faults, no host is added, and all faults are reported with their key and line.
  - Text from the file is never rendered as a template.
  - The name of the configuration file must end in C(p2p.yml) or C(p2p.yaml). C(-i) also accepts a
    C(distributed_hosts.yaml), which is then read with the default options.
  - Other inventories are left to Ansible's own plugins, even if the Ansible configuration does not enable them.
options:
  plugin:
    description: The name of this plugin, V(ringrift.p2p.distributed_hosts).
    type: str
    required: true
    choices: [ringrift.p2p.distributed_hosts]
  source:
    description:
      - Path of the C(distributed_hosts.yaml).
      - A relative path is relative to the folder of the configuration file. One from the environment is relative to the
        current folder.
    type: str
    default: distributed_hosts.yaml
    env:
      - name: P2P_DISTRIBUTED_HOSTS
  address:
    description:
      - The address that Ansible connects to. If a node has no address of this kind, its SSH address is used.
      - V(ssh) is the node's C(ssh_host), through its C(ssh_proxy) if it has one.
      - V(public) is its public address and V(tailscale) its address in the overlay, both without a proxy.
    type: str
    default: ssh
    choices: [ssh, public, tailscale]
  providers:
    description:
      - Additional patterns of host names, as a mapping of a provider to a list of glob patterns.
      - They override the provider that follows from the start of a name. An entry's C(provider) and its ids, such as
        C(vast_instance_id), override them.
      - This option also sets the variable C(p2p_providers) of the roles. If that is set with C(-e) or in
        C(group_vars/all) beside the inventory, it overrides this option.
    type: dict
    default: {}
extends_documentation_fragment:
  - ansible.builtin.constructed
notes:
  - >-
    Each host is in the group of its provider: C(lambda), C(vast), C(hetzner), C(nebius), C(vultr), C(runpod), C(aws),
    C(mac), C(local) or C(other). Members of the cluster are in C(p2p), and in C(p2p_voters), C(p2p_gpu), C(p2p_nat) and
    C(p2p_relays) if these apply. All other hosts are in C(p2p_excluded). Hosts with a role are in C(role_<role>).
    Macs that are members are only in C(mac), because runs don't manage them; one that is named C(local-mac) is also in
    C(local).
  - >-
    Host variables are Ansible's connection variables and C(p2p_node_id), C(p2p_provider), C(p2p_role), C(p2p_status),
    C(p2p_port), C(p2p_public_address), C(p2p_tailscale_address), C(p2p_voter), C(p2p_nat_blocked), C(p2p_path),
    C(p2p_excluded_reason) and C(p2p_host), which is the entry as it is written.
  - >-
    SSH offers the C(ssh_key) of an entry, and no unlisted keys of an agent. It accepts the host key of a new node,
    and refuses one that has changed. It ignores C(RemoteCommand), C(RequestTTY) and port forwards in the SSH
    configuration. C(ssh_args) in the Ansible configuration and C(ansible_ssh_common_args) override all of this.
  - The group C(all) has the variables C(p2p_hosts_file), the absolute path of the file, and C(p2p_reports_directory).
  - >-
    A host is a member of the cluster unless C(p2p_enabled) or C(enabled) is V(false); its C(status) is V(offline),
    V(retired), V(terminated), V(destroyed), V(disabled), V(proxy_only), V(pending_setup), V(setup), V(needs_setup),
    V(needs_tailscale_auth), V(ssh_key_rejected), V(stopped), V(archived) or V(suspended); its C(role) is V(proxy);
    C(ringrift_path) is null; or it has no usable address. A status that means that the machine is gone, such as
    V(decommissioned) or V(sold), also excludes it, with a warning.
"""

EXAMPLES = r"""
# inventory/p2p.yml: reads distributed_hosts.yaml beside it, or the file that P2P_DISTRIBUTED_HOSTS names
plugin: ringrift.p2p.distributed_hosts

---
# Connect over the overlay, treat hosts named gpu-* as Hetzner's, and group by GPU
plugin: ringrift.p2p.distributed_hosts
source: ../config/distributed_hosts.yaml
address: tailscale
providers:
  hetzner: ["gpu-*"]
keyed_groups:
  - key: p2p_host.gpu | default('none')
    prefix: gpu
"""

import errno
import os
import shlex
import typing as t

import ansible.template
from ansible import constants as C
from ansible import context
from ansible.errors import AnsibleError, AnsibleParserError
from ansible.module_utils.common.text.converters import to_native
from ansible.plugins.inventory import BaseInventoryPlugin, Constructable
from ansible.plugins.loader import inventory_loader
from ansible.vars.plugins import get_vars_from_inventory_sources

from ..plugin_utils._report import _reports_directory
from ..plugin_utils._run.request import _versions
from ..plugin_utils._run.work import _exit_alert

# This plugin arms the alert of a scheduled check, so it must load even if the rest of the collection does not.
IMPORT_ERROR: Exception | None = None
try:
    if _versions.problem() is None:
        from ..module_utils._node import address as addresses
        from ..plugin_utils._base import _bytecode, _macos, _providers, _regular_file, _settings
        from ..plugin_utils._base._host import Host
        from ..plugin_utils._base._name_matching import NameMatcher
        from ..plugin_utils._base._ssh import NOT_INTERACTIVE
        from ..plugin_utils._hosts_file import _file_findings, _host_entry, _parser, _yaml_tree
        from ..plugin_utils._hosts_file._types import Cluster
except Exception as exc:
    IMPORT_ERROR = exc

# No other keys of an agent are offered.
ONLY_GIVEN_KEY = ["-o", "IdentitiesOnly=yes"]
# Accepts the host key of a new node, but not one that has changed.
ACCEPT_NEW_HOSTS = ["-o", "StrictHostKeyChecking=accept-new"]
CLUSTER_GROUPS = ("p2p", "p2p_excluded", "p2p_voters", "p2p_gpu", "p2p_nat", "p2p_relays")

Hosts = t.Mapping[str, "Host"]


# The variables of a host, and what they hold of its entry.
VARIABLES = {
    "p2p_node_id": "name",
    "p2p_provider": "provider",
    "p2p_role": "role",
    "p2p_status": "status",
    "p2p_port": "port",
    "p2p_public_address": "public_address",
    "p2p_tailscale_address": "tailscale_address",
    "p2p_voter": "voter",
    "p2p_nat_blocked": "nat_blocked",
    "p2p_path": "path",
    "p2p_excluded_reason": "excluded_reason",
    "p2p_host": "entry",
}


class Connection(t.TypedDict, total=False):
    """Ansible's variables for the connection to a host. Empty if it has no address."""

    ansible_host: str
    ansible_connection: str
    ansible_user: str
    ansible_port: int
    ansible_ssh_private_key_file: str
    ansible_ssh_common_args: str


def host_variables(host: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    return {variable: host[field] for variable, field in VARIABLES.items()}


def connection_variables(hosts: Hosts, name: str, address: str = "ssh") -> Connection:
    """The connection to a host. `address`: the option with this name."""
    host = hosts[name]
    wanted = {"public": host["public_address"], "tailscale": host["tailscale_address"]}.get(address)
    target = wanted or host["ssh_host"] or host["tailscale_address"] or host["public_address"]
    if target is None:
        return {}
    direct = target != host["ssh_host"]
    kind = addresses.kind(target)
    if kind == addresses.LOOPBACK and host["ssh_proxy"] is None and "ssh_port" not in host["entry"]:
        return {"ansible_host": target, "ansible_connection": "local"}
    variables: Connection = {"ansible_host": target}
    if host["ssh_user"]:
        variables["ansible_user"] = host["ssh_user"]
    # A name without a dot may be an alias in the operator's SSH configuration, which also sets the port.
    alias = kind == addresses.PRIVATE and "." not in target and ":" not in target
    if direct and host["provider"] in _providers.CONTAINER_PROVIDERS:
        # The port in the file is the gateway's.
        variables["ansible_port"] = _host_entry.DEFAULT_SSH_PORT
    elif "ssh_port" in host["entry"] or host["ssh_port"] != _host_entry.DEFAULT_SSH_PORT or not alias:
        variables["ansible_port"] = host["ssh_port"]
    if host["ssh_key"]:
        variables["ansible_ssh_private_key_file"] = host["ssh_key"]
    if host["ssh_proxy"] is not None and not direct and host["belongs"]:
        variables["ansible_ssh_common_args"] = proxy_arguments(hosts, _parser.proxy_chain(hosts, name))
    return variables


def ssh_options(connection: Connection) -> dict[str, str]:
    """Ansible's variables with the collection's SSH options.

    Ansible puts these extra arguments after all others, and SSH uses the first value of an option. So options that the
    operator sets override them.
    """
    if "ansible_host" not in connection or connection.get("ansible_connection") == "local":
        return {}
    options = [*ACCEPT_NEW_HOSTS, *NOT_INTERACTIVE]
    if "ansible_ssh_private_key_file" in connection:
        options = [*ONLY_GIVEN_KEY, *options]
    return {f"ansible_{program}_extra_args": shlex.join(options) for program in ("ssh", "sftp", "scp")}


def proxy_arguments(hosts: Hosts, chain: t.Sequence[str]) -> str:
    """The SSH option for a connection through these hosts, first hop first.

    ProxyJump can't use a key for each hop, and refuses a jump host that this controller meets for the first time.
    """
    command = ""
    for hop in (hosts[name] for name in chain):
        words = ["ssh"]
        if hop["ssh_key"]:
            words += ["-i", hop["ssh_key"]]
        words += ["-p", str(hop["ssh_port"])]
        if hop["ssh_user"]:
            words += ["-l", hop["ssh_user"]]
        if command:
            # SSH replaces %% by % at each level.
            words += ["-o", "ProxyCommand=" + command.replace("%", "%%")]
        words += [*(ONLY_GIVEN_KEY if hop["ssh_key"] else ()), *ACCEPT_NEW_HOSTS, *NOT_INTERACTIVE]
        # The brackets are for IPv6.
        command = shlex.join([*words, "-W", "[%h]:%p", hop["ssh_host"] or ""])
    return "-o " + shlex.quote("ProxyCommand=" + command)


def groups_of(host: Host, relays: t.Container[str]) -> list[str]:
    """The groups of a host. `relays`: the hosts that others use as relays."""
    groups: list[str] = [host["provider"]]
    if host["provider"] == "mac" and host["name"].lower().startswith("local"):
        # Release 1.0.0 took the name's first word.
        groups.append("local")
    if host["belongs"] and host["provider"] in _providers.UNMANAGED:
        # Playbooks would work on it if it were in another group of the cluster.
        return groups
    if host["belongs"]:
        conditions = {
            "p2p": True,
            "p2p_voters": host["voter"],
            "p2p_gpu": host["discrete_gpu"],
            "p2p_nat": host["nat_blocked"],
            "p2p_relays": host["relay_capable"] or host["name"] in relays,
        }
        groups += [group for group, holds in conditions.items() if holds]
    else:
        groups.append("p2p_excluded")
    if host["role"]:
        groups.append("role_" + host["role"])
    return groups


# Ansible's plugins for other files, in its order.
OTHER_PLUGINS = ("script", "auto", "yaml", "ini", "toml")


def _is_configuration(path: str) -> bool:
    return path.lower().endswith(("p2p.yml", "p2p.yaml"))


def _is_hosts_file(path: str) -> bool:
    """Whether this is the cluster's hosts file itself, and not a configuration file for this plugin."""
    return os.path.basename(path).startswith("distributed_hosts") and path.lower().endswith((".yml", ".yaml"))


def _belongs_to_configuration(path: str) -> bool:
    """Whether the folder of a hosts file was given to `-i`, and has a configuration that says which file is read."""
    folder = os.path.dirname(os.path.abspath(path))
    given = context.CLIARGS.get("inventory") or C.DEFAULT_HOST_LIST
    return folder in map(os.path.abspath, given) and any(map(_is_configuration, os.listdir(folder)))


class HostsFileError(AnsibleParserError):
    """An error that Ansible shows once.

    If `obj` is set, Ansible shows the message a second time, with the place in the inventory file.
    """

    @property
    def obj(self) -> None:
        return None

    @obj.setter
    def obj(self, value: object) -> None:
        pass


def _check_yaml(path: str) -> None:
    """Raises HostsFileError, with the line and the cause, if a file is not valid YAML."""
    try:
        _yaml_tree.check_syntax(_regular_file.read(path))
    except _yaml_tree.YamlError as exc:
        raise HostsFileError(to_native(_parser.ClusterFileError(path, exc.errors))) from None


def _check_variables(folder: str, owners: t.Container[str]) -> None:
    """Checks the variables of these hosts and groups, which lie beside the inventory.

    Ansible would name neither the file nor the line of a fault.
    """
    for kind in ("group_vars", "host_vars"):
        top = os.path.join(folder, kind)
        for place, _folders, names in os.walk(top):
            for path in [os.path.join(place, name) for name in sorted(names) if not name.startswith(".")]:
                owner = os.path.relpath(path, top).split(os.sep)[0]
                used = owner in owners or os.path.splitext(owner)[0] in owners
                if used and os.path.splitext(path)[1] in ("", ".yml", ".yaml", ".json") and os.path.isfile(path):
                    _check_yaml(path)


class InventoryModule(BaseInventoryPlugin, Constructable):
    """Adds the hosts of the cluster's hosts file to Ansible's inventory."""

    NAME = "ringrift.p2p.distributed_hosts"

    def verify_file(self, path: str) -> bool:
        """Accepts all files if no other plugin is enabled for them.

        Each enabled plugin would say why it can't read a hosts file with faults.
        """
        ours = _is_configuration(path) or _is_hosts_file(path)
        return super().verify_file(path) and (ours or not {*OTHER_PLUGINS} & {*C.INVENTORY_ENABLED})

    def set_options(
        self, task_keys: object = None, var_options: object = None, direct: dict[str, t.Any] | None = None
    ) -> None:
        """Refuses misspelt options. Ansible would ignore them, and use another cluster's file, for example."""
        known, given = NameMatcher(self.option_definitions), direct or {}
        meant = {name: known.missing(str(name), given) for name in given if name not in known.known}
        faults = [f"{name} is not an option; {found[0]} is probably meant" for name, found in meant.items() if found]
        if faults:
            raise HostsFileError("\n  ".join(["The inventory file can't be used:", *faults]))
        address = given.get("address")
        if isinstance(address, str):
            direct = {**given, "address": NameMatcher(("ssh", "public", "tailscale")).match(address).name or address}
        super().set_options(task_keys, var_options, direct)

    def parse(self, inventory: object, loader: object, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        if _exit_alert.is_diagnose_run():
            self._alert_unless_reported(path)
        _versions.require()
        if IMPORT_ERROR:
            raise SystemExit(
                f"Nothing was changed. The collection can't be loaded: {type(IMPORT_ERROR).__name__}: {IMPORT_ERROR}\n"
                "Install the collection or its environment again."
            )
        # Ansible loads the other plugins after the inventory, and these import most of the code.
        _bytecode.enable_cache()
        if not (_is_configuration(path) or _is_hosts_file(path)):
            self._parse_other(inventory, loader, path, cache)
            return
        try:
            self._read(path)
        except HostsFileError:
            if "p2p_notify" in self._vars and not context.CLIARGS.get("check"):
                self._alert_unless_reported(path)
            raise

    def _alert_unless_reported(self, path: str) -> None:
        """Arrange an alert for a run that ends without a report. If Ansible stops early, no other plugin runs."""

        def render(name: str) -> object:
            variables = self._variables(path)
            return ansible.template.Templar(loader=self.loader, variables=variables).template(variables.get(name))

        _exit_alert.register(path, self._vars, render)

    def _read(self, path: str) -> None:
        if _is_hosts_file(path):
            if _belongs_to_configuration(path):
                return
            config = {"plugin": self.NAME, "source": os.path.abspath(path)}
            self.set_options(direct=config)
        else:
            _check_yaml(path)
            config = self._read_config_data(path)
        _check_variables(os.path.dirname(os.path.abspath(path)), ["all"])
        source = self._source(path, config)
        try:
            content = _regular_file.read(source, _yaml_tree.MAX_BYTES)
        except OSError as exc:
            if exc.errno == errno.EFBIG:
                raise HostsFileError(f"{source} has {exc.strerror}. Check that it is the hosts file.") from None
            link = "ln -sf" if os.path.islink(source) else "ln -s"
            raise HostsFileError(
                f"The cluster's hosts file can't be read: {source}: {exc.strerror}. Link your cluster's "
                f"distributed_hosts.yaml there with `{link}`, or give its path with `source:` in "
                f"{path} or with P2P_DISTRIBUTED_HOSTS=/path/to/distributed_hosts.yaml. For a new file, copy "
                "docs/distributed_hosts.example.yaml of the collection."
            ) from None
        try:
            cluster = _parser.parse(content, source, self._providers(path))
        except (_parser.ClusterFileError, ValueError) as exc:
            raise HostsFileError(to_native(exc)) from None
        # This plugin runs in Ansible's main process, before that starts its workers.
        workers = min(context.CLIARGS.get("forks") or 1, len(cluster["hosts"]))
        for warning in filter(None, [*_file_findings.warnings(cluster), _macos.raise_open_file_limit(workers)]):
            self.display.warning(warning)
        self.inventory.set_variable("all", "p2p_reports_directory", _reports_directory.default_directory(path))
        self._populate(cluster)
        _check_variables(os.path.dirname(os.path.abspath(path)), {*self.inventory.groups, *self.inventory.hosts})

    @staticmethod
    def _parse_other(inventory: t.Any, loader: object, path: str, cache: bool) -> None:
        """Leaves a file to the first of Ansible's plugins that can read it."""
        faults = []
        for name in OTHER_PLUGINS:
            plugin = inventory_loader.get(name)
            if plugin.verify_file(path):
                try:
                    # As in Ansible's own plugin `auto`.
                    inventory._target_plugin = plugin
                    plugin.parse(inventory, loader, path, cache=cache)
                    return
                except AnsibleError as exc:
                    faults.append(f"{name}: {to_native(exc)}")
        raise HostsFileError("\n  ".join([f"No plugin can read {path}:", *faults]))

    def _providers(self, path: str) -> t.Any:
        """The patterns of `p2p_providers` or, if that is not set, of the option, which then sets the variable, too."""
        settings = self._variables(path)
        if settings.get("p2p_providers"):
            return _settings.to_builtin(settings["p2p_providers"])
        providers = self.get_option("providers")
        if providers:
            self.inventory.set_variable("all", "p2p_providers", providers)
        return providers

    def _variables(self, path: str) -> dict[str, t.Any]:
        """The variables for all hosts beside the inventory and in the command, not rendered."""
        group = self.inventory.groups["all"]
        return {**get_vars_from_inventory_sources(self.loader, [path], [group], "all"), **self._vars}

    def _source(self, path: str, config: t.Mapping[str, t.Any]) -> str:
        """The path of the hosts file."""
        # An empty variable counts as none.
        source = os.path.expanduser(to_native(self.get_option("source")) or "distributed_hosts.yaml")
        from_environment = "source" not in config and os.environ.get("P2P_DISTRIBUTED_HOSTS")
        base = os.getcwd() if from_environment else os.path.dirname(os.path.abspath(path))
        return os.path.normpath(os.path.join(base, source))

    def _populate(self, cluster: Cluster) -> None:
        inventory, address = self.inventory, self.get_option("address")
        inventory.set_variable("all", "p2p_hosts_file", cluster["source"])
        for group in (*_providers.PROVIDERS, *CLUSTER_GROUPS):
            inventory.add_group(group)
        relays = frozenset(relay for host in cluster["hosts"].values() for relay in host["relays"])
        for name, host in cluster["hosts"].items():
            connection = connection_variables(cluster["hosts"], name, address)
            variables = {**connection, **host_variables(host)}
            # Only these are templates. Text from the file is never rendered.
            for key, value in ssh_options(connection).items():
                variables[key] = ansible.template.trust_as_template(value)
            for group in groups_of(host, relays):
                inventory.add_host(name, group=inventory.add_group(self._sanitize_group_name(group)))
            entity = inventory.hosts[name]
            for key, value in variables.items():
                # `inventory.set_variable` would set it for a group of the same name.
                entity.set_variable(key, value)
            self._construct(name, entity.get_vars())

    def _construct(self, name: str, variables: dict[str, t.Any]) -> None:
        """Applies the options `compose`, `groups` and `keyed_groups`."""
        strict = self.get_option("strict")
        try:
            self._set_composite_vars(self.get_option("compose"), variables, name, strict=strict)
            self._add_host_to_composed_groups(self.get_option("groups"), variables, name, strict=strict)
            self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, name, strict=strict)
        except AnsibleError as exc:
            raise AnsibleParserError(f"`compose`, `groups` or `keyed_groups` failed: {to_native(exc)}") from exc
