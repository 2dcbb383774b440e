# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import os
import pathlib
import shlex
import shutil
import subprocess
import sys

import pytest
from ansible import constants
from ansible_collections.ringrift.p2p.plugins.inventory import distributed_hosts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser

SSH_OPTIONS = "-o StrictHostKeyChecking=accept-new -o RemoteCommand=none -o RequestTTY=no -o ClearAllForwardings=yes"
ROOT = pathlib.Path(__file__).parents[4]

HOSTS = """\
p2p_voters: [hetzner-1]
hosts:
  hetzner-1:
    ssh_host: 203.0.113.1
    role: coordinator
    gpu: none
    tailscale_ip: 100.64.0.1
    ssh_key: ~/.ssh/id
    relay_capable: true
    note: "{{ lookup('pipe', 'touch rendered') }}{{ 1 + 1 }}"
  vast-1:
    ssh_host: ssh5.vast.ai
    ssh_port: '14000'
    gpu: RTX 4090
    vast_instance_id: '1'
  lambda-1:
    ssh_host: ubuntu@10.0.0.1
    ssh_proxy: hetzner-1
    nat_blocked: true
    relay_primary: hetzner-1
    role: gpu/selfplay
    gpu: GH200
  local:
    ssh_host: localhost
    status: retired
"""


def hosts(text=HOSTS):
    return _parser.parse(text, "hosts.yaml")["hosts"]


def ansible(folder, *arguments, **environment):
    """Runs one of Ansible's commands as an operator does."""
    return subprocess.run(
        [sys.executable, "-m", "ansible", *arguments],
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=900,
        check=False,
        env={
            **{key: value for key, value in os.environ.items() if not key.startswith(("ANSIBLE_", "P2P_"))},
            "ANSIBLE_CONFIG": str(folder / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(ROOT / "playbooks" / "collections"),
            "ANSIBLE_NOCOLOR": "1",
            "COLUMNS": "400",
            "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "true",
            "ANSIBLE_HOME": str(folder / "ansible"),
            **environment,
        },
    )


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "distributed_hosts.yaml").write_text(HOSTS)
    (tmp_path / "p2p.yml").write_text("plugin: ringrift.p2p.distributed_hosts\n")
    (tmp_path / "ansible.cfg").write_text("[defaults]\n")
    return tmp_path


def listed(folder, **environment):
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list", **environment)
    assert done.returncode == 0, done.stderr
    return untagged(json.loads(done.stdout))


def untagged(value):
    """The data without the marks on text that must not be rendered."""
    if isinstance(value, dict):
        return (
            value["__ansible_unsafe"]
            if set(value) == {"__ansible_unsafe"}
            else {key: untagged(item) for key, item in value.items()}
        )
    return [untagged(item) for item in value] if isinstance(value, list) else value


class TestConnection:
    @pytest.mark.parametrize(
        "name, address, expected",
        [
            (
                "hetzner-1",
                "ssh",
                {
                    "ansible_host": "203.0.113.1",
                    "ansible_user": "root",
                    "ansible_port": 22,
                    "ansible_ssh_private_key_file": "~/.ssh/id",
                },
            ),
            (
                "hetzner-1",
                "public",
                {
                    "ansible_host": "203.0.113.1",
                    "ansible_user": "root",
                    "ansible_port": 22,
                    "ansible_ssh_private_key_file": "~/.ssh/id",
                },
            ),
            (
                "hetzner-1",
                "tailscale",
                {
                    "ansible_host": "100.64.0.1",
                    "ansible_user": "root",
                    "ansible_port": 22,
                    "ansible_ssh_private_key_file": "~/.ssh/id",
                },
            ),
            ("vast-1", "ssh", {"ansible_host": "ssh5.vast.ai", "ansible_user": "root", "ansible_port": 14000}),
            ("vast-1", "public", {"ansible_host": "ssh5.vast.ai", "ansible_user": "root", "ansible_port": 14000}),
            ("local", "ssh", {"ansible_host": "localhost", "ansible_connection": "local"}),
        ],
    )
    def test_each_address_option_gives_its_connection(self, name, address, expected):
        assert distributed_hosts.connection_variables(hosts(), name, address) == expected

    @pytest.mark.parametrize(
        "entry, address, expected",
        [
            ("tailscale_ip: 100.64.0.9", "ssh", {"ansible_host": "100.64.0.9", "ansible_port": 22}),
            ("ssh_host: <public-ip>", "ssh", {}),
            ("ssh_host: gpu-box", "ssh", {"ansible_host": "gpu-box"}),
            ("ssh_host: gpu-box, ssh_port: 22", "ssh", {"ansible_host": "gpu-box", "ansible_port": 22}),
            (
                "ssh_host: a@localhost, ssh_port: 2222",
                "ssh",
                {"ansible_host": "localhost", "ansible_user": "a", "ansible_port": 2222},
            ),
            (
                "ssh_host: ssh5.vast.ai, ssh_port: 14000, provider: vast, p2p_public_host: 203.0.113.9",
                "public",
                {"ansible_host": "203.0.113.9", "ansible_user": "root", "ansible_port": 22},
            ),
        ],
    )
    def test_unusual_addresses_give_a_working_connection(self, entry, address, expected):
        found = hosts(f"hosts:\n  node-1: {{{entry}}}\n")
        assert distributed_hosts.connection_variables(found, "node-1", address) == expected

    def test_each_proxy_has_its_own_key_and_may_be_new(self):
        found = hosts(
            "hosts:\n  a: {ssh_host: 10.0.0.1, ssh_proxy: b}\n"
            "  b: {ssh_host: u@203.0.113.2, ssh_key: ~/key b, ssh_proxy: c}\n  c: {ssh_host: 203.0.113.3}\n"
        )
        option, value = shlex.split(distributed_hosts.connection_variables(found, "a")["ansible_ssh_common_args"])
        assert option == "-o"
        outer = shlex.split(value.partition("ProxyCommand=")[2])
        assert outer[:7] == ["ssh", "-i", "~/key b", "-p", "22", "-l", "u"] and outer[-3:] == [
            "-W",
            "[%h]:%p",
            "203.0.113.2",
        ]
        inner = shlex.split(outer[8].partition("ProxyCommand=")[2])
        new_keys = shlex.split(SSH_OPTIONS)
        assert inner == ["ssh", "-p", "22", *new_keys, "-W", "[%%h]:%%p", "203.0.113.3"]
        assert outer[9:-3] == ["-o", "IdentitiesOnly=yes", *new_keys]

    @pytest.mark.skipif(shutil.which("ssh") is None, reason="needs ssh")
    @pytest.mark.parametrize(
        ("key", "own", "identities_only", "host_keys"),
        [
            ({"ansible_ssh_private_key_file": "~/.ssh/id"}, [], "yes", "accept-new"),
            ({}, [], "no", "accept-new"),
            # The operator's own options override ours.
            ({}, ["-o", "StrictHostKeyChecking=yes"], "no", "true"),
        ],
    )
    def test_ssh_offers_only_the_given_key_and_refuses_changed_host_keys(self, key, own, identities_only, host_keys):
        found = distributed_hosts.ssh_options({"ansible_host": "203.0.113.1", **key})
        assert set(found) == {"ansible_ssh_extra_args", "ansible_sftp_extra_args", "ansible_scp_extra_args"}
        for arguments in found.values():
            words = ["ssh", "-F", "/dev/null", *own, *shlex.split(arguments), "-G", "203.0.113.1"]
            output = subprocess.run(words, capture_output=True, text=True, check=True).stdout.splitlines()
            assert f"identitiesonly {identities_only}" in output and f"stricthostkeychecking {host_keys}" in output

    def test_hosts_without_ssh_get_no_ssh_options(self):
        assert distributed_hosts.ssh_options({}) == {}
        assert distributed_hosts.ssh_options({"ansible_host": "localhost", "ansible_connection": "local"}) == {}

    @pytest.mark.parametrize(
        "extra, address", [(", status: retired", "ssh"), (", tailscale_ip: 100.64.0.9", "tailscale")]
    )
    def test_excluded_hosts_and_direct_connections_use_no_proxy(self, extra, address):
        found = hosts(f"hosts:\n  a: {{ssh_host: 10.0.0.1, ssh_proxy: b{extra}}}\n  b: {{ssh_host: 203.0.113.2}}\n")
        assert "ansible_ssh_common_args" not in distributed_hosts.connection_variables(found, "a", address)


@pytest.mark.parametrize(
    "entry, groups",
    [
        ("ssh_host: 203.0.113.1", ["nebius", "p2p"]),
        (
            "ssh_host: 203.0.113.1, gpu: H100, nat_blocked: true, role: x",
            ["nebius", "p2p", "p2p_gpu", "p2p_nat", "role_x"],
        ),
        ("ssh_host: 203.0.113.1, p2p_voter: true, relay_capable: true", ["nebius", "p2p", "p2p_voters", "p2p_relays"]),
        (
            "ssh_host: 203.0.113.1, p2p_voter: true, gpu: H100, nat_blocked: true, status: retired, role: y",
            ["nebius", "p2p_excluded", "role_y"],
        ),
    ],
)
def test_a_host_is_in_the_groups_that_apply(entry, groups):
    assert distributed_hosts.groups_of(hosts(f"hosts:\n  nebius-1: {{{entry}}}\n")["nebius-1"], frozenset()) == groups


def test_a_mac_is_in_no_group_of_the_cluster():
    entry = "{ssh_host: 203.0.113.9, p2p_voter: true, role: coordinator}"
    for name, groups in {"mac-studio": ["mac"], "local-mac": ["mac", "local"], "macbook-1": ["mac"]}.items():
        assert distributed_hosts.groups_of(hosts(f"hosts:\n  {name}: {entry}\n")[name], frozenset()) == groups


def test_a_host_that_others_use_as_relay_is_in_the_group_of_relays():
    assert "p2p_relays" in distributed_hosts.groups_of(hosts()["hetzner-1"], frozenset(("hetzner-1",)))


def test_the_inventory_has_all_groups_and_variables(folder):
    found = listed(folder)
    members = {name: group.get("hosts", []) for name, group in found.items() if name != "_meta"}
    assert {name: nodes for name, nodes in members.items() if nodes} == {
        "hetzner": ["hetzner-1"],
        "vast": ["vast-1"],
        "lambda": ["lambda-1"],
        "local": ["local"],
        "p2p": ["hetzner-1", "vast-1", "lambda-1"],
        "p2p_excluded": ["local"],
        "p2p_voters": ["hetzner-1"],
        "p2p_gpu": ["vast-1", "lambda-1"],
        "p2p_nat": ["lambda-1"],
        "p2p_relays": ["hetzner-1"],
        "role_coordinator": ["hetzner-1"],
        "role_gpu_selfplay": ["lambda-1"],
    }
    variables = found["_meta"]["hostvars"]
    assert variables["vast-1"] == {
        "ansible_host": "ssh5.vast.ai",
        "ansible_port": 14000,
        "ansible_scp_extra_args": SSH_OPTIONS,
        "ansible_sftp_extra_args": SSH_OPTIONS,
        "ansible_ssh_extra_args": SSH_OPTIONS,
        "ansible_user": "root",
        "p2p_excluded_reason": None,
        "p2p_host": {"ssh_host": "ssh5.vast.ai", "ssh_port": "14000", "gpu": "RTX 4090", "vast_instance_id": "1"},
        "p2p_hosts_file": str(folder / "distributed_hosts.yaml"),
        "p2p_nat_blocked": False,
        "p2p_node_id": "vast-1",
        "p2p_path": None,
        "p2p_port": 8770,
        "p2p_provider": "vast",
        "p2p_public_address": None,
        "p2p_reports_directory": str(folder / "reports"),
        "p2p_role": None,
        "p2p_status": None,
        "p2p_tailscale_address": None,
        "p2p_voter": False,
    }
    assert variables["local"]["p2p_excluded_reason"].startswith("status retired")
    assert variables["local"]["ansible_connection"] == "local"


@pytest.mark.slow
def test_ssh_options_are_plain_text_in_the_inventorys_json(folder):
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list")
    variables = json.loads(done.stdout)["_meta"]["hostvars"]["vast-1"]
    assert variables["ansible_ssh_extra_args"] == SSH_OPTIONS


@pytest.mark.slow
def test_compose_groups_keyed_groups_and_providers_work(folder):
    (folder / "p2p.yml").write_text("""\
plugin: ringrift.p2p.distributed_hosts
source: distributed_hosts.yaml
address: tailscale
providers: {other: ["hetz*"]}
strict: true
compose: {doubled: p2p_port * 2, copied: p2p_host.note | default('')}
groups: {big: "'4090' in (p2p_host.gpu | default(''))"}
keyed_groups: [{key: p2p_provider, prefix: at}]
""")
    found = listed(folder, P2P_DISTRIBUTED_HOSTS="/nowhere")
    assert found["big"]["hosts"] == ["vast-1"]
    assert found["at_other"]["hosts"] == ["hetzner-1"] and found["at_vast"]["hosts"] == ["vast-1"]
    hetzner = found["_meta"]["hostvars"]["hetzner-1"]
    assert int(hetzner["doubled"]) == 17540 and hetzner["ansible_host"] == "100.64.0.1"
    assert hetzner["copied"].startswith("{{ lookup(")
    assert not (folder / "rendered").exists()


@pytest.mark.slow
def test_templates_in_the_hosts_file_are_not_rendered(folder):
    (folder / "show.yml").write_text("""\
- hosts: hetzner-1
  gather_facts: false
  tasks:
    - ansible.builtin.debug: {msg: "<{{ p2p_host.note }}>"}
      delegate_to: localhost
""")
    done = ansible(folder, "playbook", "-i", "p2p.yml", "show.yml")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "{{ lookup('pipe', 'touch rendered') }}{{ 1 + 1 }}>" in done.stdout
    assert not (folder / "rendered").exists()


@pytest.mark.slow
def test_the_path_of_the_hosts_file_can_come_from_the_environment(folder):
    (folder / "elsewhere").mkdir()
    (folder / "distributed_hosts.yaml").rename(folder / "elsewhere" / "mine.yaml")
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--graph", "p2p", P2P_DISTRIBUTED_HOSTS="elsewhere/mine.yaml")
    assert done.stdout.splitlines() == ["@p2p:", "  |--hetzner-1", "  |--vast-1", "  |--lambda-1"], done.stderr
    # An empty variable is none.
    (folder / "elsewhere" / "mine.yaml").rename(folder / "distributed_hosts.yaml")
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--graph", "p2p", P2P_DISTRIBUTED_HOSTS="")
    assert "hetzner-1" in done.stdout, done.stderr


@pytest.mark.parametrize(
    ("started_in", "shell", "wanted"),
    [
        ("project", True, "project/reports"),
        ("elsewhere", True, "project/reports"),
        # As in a service or in a program of another folder.
        ("elsewhere", False, "project/reports"),
        ("project", False, "project/reports"),
        # Those who have always started runs there find their reports.
        ("used", True, "used/reports"),
    ],
)
@pytest.mark.slow
def test_reports_lie_in_one_place_wherever_a_run_is_started(folder, started_in, shell, wanted):
    project = folder / "project"
    (project / "inventory" / "group_vars").mkdir(parents=True)
    (project / "ansible.cfg").touch()
    for name in ("p2p.yml", "distributed_hosts.yaml"):
        (folder / name).rename(project / "inventory" / name)
    (folder / "elsewhere").mkdir()
    (folder / "used" / "reports").mkdir(parents=True)
    (folder / "used" / "reports" / "latest").symlink_to("20260125T030000Z")
    source, start = str(project / "inventory" / "p2p.yml"), folder / started_in
    pwd = str(start) if shell else "/"

    def found():
        done = ansible(start, "inventory", "-i", source, "--host", "vast-1", PWD=pwd, ANSIBLE_CONFIG=str(folder / "x"))
        return json.loads(done.stdout)["p2p_reports_directory"]

    assert found() == str(folder / wanted)
    (project / "inventory" / "group_vars" / "all.yml").write_text("p2p_reports_directory: /srv/mine\n")
    assert found() == "/srv/mine"


@pytest.mark.parametrize("name", ["all", "vast"])
def test_a_fault_in_the_variables_of_a_group_names_their_file_and_line(folder, name):
    (folder / "group_vars").mkdir()
    (folder / f"group_vars/{name}.yml").write_text("p2p_window: 20\np2p_busy:\u00a0leave\n")
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list")
    said = " ".join(done.stderr.split())
    assert done.returncode and f"group_vars/{name}.yml" in said and "line 2" in said


@pytest.mark.parametrize("name", ["p2p.yml", "group_vars/all.yml"])
@pytest.mark.slow
def test_a_character_that_only_looks_like_a_space_is_named_where_it_is_all_there_is(folder, name):
    """Copied from a web page, the line is one text for YAML."""
    (folder / name).parent.mkdir(exist_ok=True)
    (folder / name).write_text("plugin:\u00a0ringrift.p2p.distributed_hosts\n")
    settings = {
        "ANSIBLE_INVENTORY_ENABLED": "ringrift.p2p.distributed_hosts",
        "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "1",
    }
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list", **settings)
    said = " ".join(done.stderr.split())
    assert done.returncode and name in said and "line 1" in said and "only looks like a space" in said


def test_variables_that_nobody_uses_may_have_any_form(folder):
    (folder / "group_vars").mkdir()
    (folder / "group_vars/old-cluster.yml").write_text("p2p_busy: [\n")
    assert ansible(folder, "inventory", "-i", "p2p.yml", "--list").returncode == 0


@pytest.mark.slow
def test_a_missing_hosts_file_is_an_error_that_says_what_to_do(folder):
    (folder / "distributed_hosts.yaml").unlink()
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list")
    assert done.returncode != 0
    assert (
        "distributed_hosts.example.yaml" in done.stderr
        and "P2P_DISTRIBUTED_HOSTS" in done.stderr
        and "Traceback" not in done.stderr
    )


@pytest.mark.parametrize("text", [None, "hosts: {a: {ssh_host: 1, bogus", "hosts: []\n"])
@pytest.mark.slow
def test_a_faulty_hosts_file_is_reported_once(tmp_path, text):
    for name in ("ansible.cfg", "playbooks", "plugins", "roles"):
        (tmp_path / name).symlink_to(ROOT / name)
    (tmp_path / "inventory").mkdir()
    shutil.copy(ROOT / "inventory" / "p2p.yml", tmp_path / "inventory")
    if text is not None:
        (tmp_path / "inventory" / "distributed_hosts.yaml").write_text(text)
    done = ansible(tmp_path, "playbook", "playbooks/diagnose.yml")
    assert done.returncode != 0 and done.stdout == ""
    output = "".join(done.stderr.split())
    sentence = "can'tberead:" if text is None else "can'tbeused:"
    assert output.count(sentence) == output.count("Failedtoparse") == 1, done.stderr
    assert len(done.stderr.splitlines()) < 12, done.stderr


@pytest.mark.parametrize(
    "kind, reason",
    [("pipe", "a pipe or a device, not a file"), ("folder", "Is a directory"), ("loop", "Too many levels of symbolic")],
)
@pytest.mark.slow
def test_a_hosts_file_that_is_not_a_regular_file_is_refused_at_once(folder, kind, reason):
    path = folder / "odd.yaml"
    {"pipe": os.mkfifo, "folder": os.mkdir, "loop": lambda place: place.symlink_to(place)}[kind](path)
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list", P2P_DISTRIBUTED_HOSTS=str(path))
    text = "".join(done.stderr.split())
    assert (
        done.returncode != 0 and f"can't be read: {path}: {reason}".replace(" ", "") in text and "Traceback" not in text
    )


@pytest.mark.slow
def test_other_inventories_are_read_beside_it(folder):
    """With the configuration of the checkout, which enables no plugin for them."""
    (folder / "mine.ini").write_text("[mine]\nbastion\n[mine:vars]\ngreeting={{ 'hel' ~ 'lo' }}\n")
    (folder / "theirs.yml").write_text("theirs: {hosts: {backup: {}}}\n")
    (folder / "found").write_text('#!/bin/sh\necho \'{"found": {"hosts": ["spare"]}}\'\n')
    (folder / "found").chmod(0o755)
    words = [word for name in ("p2p.yml", "mine.ini", "theirs.yml", "found") for word in ("-i", name)]
    done = ansible(folder, "inventory", *words, "--list", ANSIBLE_CONFIG=str(ROOT / "ansible.cfg"))
    found = json.loads(done.stdout)
    assert [found[name]["hosts"] for name in ("mine", "theirs", "found")] == [["bastion"], ["backup"], ["spare"]]
    assert "hetzner-1" in found["p2p"]["hosts"] and "Fail" not in done.stderr
    shown = ansible(folder, "adhoc", "-i", "mine.ini", "bastion", "-m", "debug", "-a", "var=greeting")
    assert '"greeting": "hello"' in shown.stdout
    (folder / "mine.ini").write_text("a host\n")
    done = ansible(folder, "inventory", "-i", "mine.ini", "--list", ANSIBLE_CONFIG=str(ROOT / "ansible.cfg"))
    assert done.returncode != 0 and "mine.ini" in done.stderr and "got: host" in done.stderr


def test_a_folder_is_read_as_its_configuration_says(folder):
    example = "hosts: {example-1: {ssh_host: 192.0.2.1}}\n"
    (folder / "distributed_hosts.example.yaml").write_text(example)
    settings = {"ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_HOME": f"{folder}.home"}
    (folder / "ansible.cfg").unlink()
    done = ansible(folder, "inventory", "-i", ".", "--list", **settings)
    assert "hetzner-1" in done.stdout and "example-1" not in done.stdout, done.stderr


def test_a_file_with_faults_adds_no_host_and_reports_all_faults(folder):
    (folder / "distributed_hosts.yaml").write_text(HOSTS.replace("'14000'", "no") + "    nat_blocked: perhaps\n")
    done = ansible(folder, "inventory", "-i", "p2p.yml", "--list")
    assert done.returncode != 0
    text = " ".join(done.stderr.split())
    assert "line 13, column 1: hosts.vast-1.ssh_port: expected a port" in text
    assert "line 26, column 1: hosts.local.nat_blocked: expected true or false" in text
    assert "Traceback" not in text and "hetzner-1" not in done.stdout


@pytest.mark.parametrize(
    "name, wanted", [("p2p.yml", True), ("lab.p2p.yaml", True), ("hosts.yml", False), ("p2p.ini", False)]
)
def test_which_file_names_are_accepted(tmp_path, name, wanted, monkeypatch):
    monkeypatch.setattr(constants, "INVENTORY_ENABLED", ["ringrift.p2p.distributed_hosts", "yaml", "ini"])
    (tmp_path / name).write_text("plugin: ringrift.p2p.distributed_hosts\n")
    assert distributed_hosts.InventoryModule().verify_file(str(tmp_path / name)) is wanted
