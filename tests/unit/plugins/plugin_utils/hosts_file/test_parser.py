# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import hashlib
import json
import pathlib
import time

import pytest
from ansible.utils.unsafe_proxy import wrap_var
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser, _values

EXAMPLE = pathlib.Path(__file__).parents[5] / "docs" / "distributed_hosts.example.yaml"


def parse(text, **options):
    return _parser.parse(text, "hosts.yaml", **options)


def host(body: str, name: str = "node-1", **options):
    """The host with these lines in its entry."""
    lines = "".join(f"    {line}\n" for line in body.splitlines())
    return parse(f"hosts:\n  {name}:\n{lines}", **options)["hosts"][name.strip("'")]


def faults(text, **options):
    with pytest.raises(_parser.ClusterFileError) as caught:
        parse(text, **options)
    return caught.value.errors


def entry_faults(body: str, name: str = "node-1"):
    return faults(f"hosts:\n  {name}:\n" + "".join(f"    {line}\n" for line in body.splitlines()))


class TestExample:
    cluster = _parser.parse(EXAMPLE.read_bytes(), "example")

    def test_it_has_twenty_two_nodes(self):
        assert len([name for name, entry in self.cluster["hosts"].items() if entry["belongs"]]) == 22

    def test_each_excluded_host_has_a_reason(self):
        reasons = {
            name: entry["excluded_reason"] for name, entry in self.cluster["hosts"].items() if not entry["belongs"]
        }
        assert len(reasons) == 8 and all(reasons.values())

    def test_it_can_be_written_as_json(self):
        data = json.loads(json.dumps(self.cluster))
        assert data["digest"] == hashlib.sha256(EXAMPLE.read_bytes()).hexdigest()
        assert data["hosts"]["hetzner-cpu1"]["lines"]["ssh_host"] == data["hosts"]["hetzner-cpu1"]["line"] + 1
        assert data["voters"] == [
            "hetzner-cpu1",
            "hetzner-cpu2",
            "nebius-backbone-1",
            "nebius-h100-3",
            "vultr-a100-20gb",
        ]
        assert data["coordinators"] == ["hetzner-cpu1"]
        assert data["protocols"]["consensus_mode"] == "raft"

    def test_only_the_wrong_coordinator_is_corrected(self):
        assert self.cluster["gpu_edits"] == {
            "nebius-l40s-1": {"role": "gpu_training_primary", "training_enabled": True, "selfplay_enabled": True}
        }


@pytest.mark.parametrize(
    "body, path",
    [
        ("ssh_host: 203.0.113.1", None),
        ("ssh_host: 203.0.113.1\nringrift_path: ~/ringrift", "~/ringrift"),
        ("ssh_host: 203.0.113.1\nringrift_path: ringrift/ai-service", "~/ringrift/ai-service"),
        (
            "ssh_host: 203.0.113.1\nport: 9000\nringrift_path: ~/other-tools-have-this-key-too",
            "~/other-tools-have-this-key-too",
        ),
        ("ssh_host: 203.0.113.1\nringrift_path: null", None),
    ],
)
def test_the_path_is_used_as_written(body, path):
    assert host(body)["path"] == path


@pytest.mark.parametrize("path", ["/root/ringrift", "~/ringrift", "~ubuntu/a b/c", "$HOME/x", "${HOME}/x", "/a..b/c"])
def test_ordinary_paths_are_accepted(path):
    assert host(f"ssh_host: 203.0.113.1\nringrift_path: {json.dumps(path)}")["path"] == path


@pytest.mark.parametrize(
    ("path", "reason"),
    [
        ("/root/100%/x", "contains %"),
        ("/root/x\nUser=root", "newline"),
        ("/root/../etc", "'..'"),
        ("..", "'..'"),
        ("/root/$(reboot)", "contains $"),
        ("/root/'x'", "contains '"),
        ("/root/x\u0000", "control character"),
    ],
)
def test_a_path_with_special_characters_for_units_or_shells_is_refused_with_its_line(path, reason):
    (fault,) = entry_faults(f"ssh_host: 203.0.113.1\nringrift_path: {json.dumps(path)}")
    assert (fault.path, fault.line) == ("hosts.node-1.ringrift_path", 4) and reason in fault.message


@pytest.mark.parametrize(
    "written, expected",
    [
        ("ssh_host: 203.0.113.1", ("203.0.113.1", None, 22)),
        ("ssh_host: root@203.0.113.1", ("203.0.113.1", "root", 22)),
        ("ssh_host: root@203.0.113.1:2222", ("203.0.113.1", "root", 2222)),
        ("ssh_host: root@203.0.113.1\nssh_user: ubuntu", ("203.0.113.1", "ubuntu", 22)),
        ("ssh_host: 203.0.113.1:2222\nssh_port: '23'", ("203.0.113.1", None, 23)),
        ("ssh_host: ' 203.0.113.1 '", ("203.0.113.1", None, 22)),
        ("ssh_host: localhost", ("localhost", None, 22)),
        ("ssh_host: '[2001:db8::1]:2222'", ("2001:db8::1", None, 2222)),
        ("ssh_host: gpu-box", ("gpu-box", None, 22)),
    ],
)
def test_ssh_host_can_include_user_and_port(written, expected):
    found = host(written)
    assert (found["ssh_host"], found["ssh_user"], found["ssh_port"]) == expected


@pytest.mark.parametrize(
    "name, user",
    [
        ("lambda-1", "ubuntu"),
        ("nebius-1", "ubuntu"),
        ("aws-1", "ubuntu"),
        ("hetzner-1", "root"),
        ("vultr-1", "root"),
        ("vast-1", "root"),
        ("runpod-1", "root"),
        ("mac-1", None),
        ("node-1", None),
    ],
)
def test_the_default_user_depends_on_the_provider(name, user):
    assert host("ssh_host: 203.0.113.1", name)["ssh_user"] == user


@pytest.mark.parametrize(
    "name, body, public, overlay, gateway_only",
    [
        ("hetzner-1", "ssh_host: 203.0.113.1", "203.0.113.1", None, False),
        ("hetzner-1", "ssh_host: node.example.org", "node.example.org", None, False),
        ("hetzner-1", "ssh_host: 100.64.0.7", None, "100.64.0.7", False),
        ("hetzner-1", "ssh_host: 10.0.0.7", None, None, False),
        ("hetzner-1", "ssh_host: localhost", None, None, False),
        ("hetzner-1", "ssh_host: 10.0.0.7\np2p_public_host: 203.0.113.1", "203.0.113.1", None, False),
        ("hetzner-1", "ssh_host: 203.0.113.1\np2p_public_host: <public-ip>", "203.0.113.1", None, False),
        ("hetzner-1", "ssh_host: 203.0.113.1\ntailscale_ip: 100.x.x.x", "203.0.113.1", None, False),
        ("hetzner-1", "ssh_host: 203.0.113.1\ntailscale_ip: 10.1.1.1", "203.0.113.1", None, False),
        ("hetzner-1", "ssh_host: 203.0.113.1\ntailscale_ip: 100.64.0.9", "203.0.113.1", "100.64.0.9", False),
        ("vast-1", "ssh_host: ssh5.vast.ai\nssh_port: 14000", None, None, True),
        ("vast-1", "ssh_host: 203.0.113.1\nssh_port: 14000", None, None, True),
        (
            "vast-1",
            "ssh_host: ssh5.vast.ai\np2p_public_host: 203.0.113.9\np2p_public_port: '40001'",
            "203.0.113.9",
            None,
            False,
        ),
        ("runpod-1", "ssh_host: ssh.runpod.io\ntailscale_ip: 100.64.0.9", None, "100.64.0.9", False),
        ("odd-1", "ssh_host: ssh5.vast.ai", None, None, True),
    ],
)
def test_which_addresses_other_nodes_can_use(name, body, public, overlay, gateway_only):
    found = host(body, name)
    assert (found["public_address"], found["tailscale_address"], found["gateway_only"]) == (
        public,
        overlay,
        gateway_only,
    )
    assert found["overlay"] is (overlay is not None)


def test_default_ports_and_given_ports():
    assert (host("ssh_host: 203.0.113.1")["port"], host("ssh_host: 203.0.113.1")["public_port"]) == (8770, 8770)
    found = host("ssh_host: 203.0.113.1\np2p_port: '9000'\np2p_public_port: 40001")
    assert (found["port"], found["public_port"]) == (9000, 40001)


@pytest.mark.parametrize(
    "name, body, provider, evidence",
    [
        ("vast-1", "provider: Hetzner\nvast_instance_id: 5", "hetzner", "key provider"),
        ("node-1", "provider: vast.ai", "vast", "key provider"),
        ("node-1", "provider: gcp", "other", "key provider: gcp"),
        ("lambda-1", "vast_instance_id: '5'", "vast", "key vast_instance_id"),
        ("lambda-1", "aws_instance_id: i-5", "aws", "key aws_instance_id"),
        ("lambda-1", "vast_instance_id: null", "lambda", "name"),
        ("gpu-7", "role: x", "nebius", "option providers"),
        ("lambda-gpu-7", "role: x", "nebius", "option providers"),
        ("VULTR-1", "role: x", "vultr", "name"),
        ("macbook-pro", "role: x", "mac", "name"),
        ("mbp-16gb", "role: x", "mac", "name"),
        ("macmini", "role: x", "mac", "name"),
        ("machine-1", "role: x", "other", "none"),
        ("lambdas", "role: x", "other", "none"),
        ("localhost", "role: x", "local", "name"),
    ],
)
def test_the_provider_comes_from_its_key_an_id_the_option_or_the_name(name, body, provider, evidence):
    found = host(body, name, providers={"nebius": ["gpu-*", "*-gpu-*"]})
    assert (found["provider"], found["provider_evidence"]) == (provider, evidence)


@pytest.mark.parametrize(
    "body, reason",
    [
        ("p2p_enabled: false\nstatus: ready", "p2p_enabled is false"),
        ("p2p_enabled: false\nstatus: retired", "p2p_enabled is false"),
        *[
            (f"status: {status}", f"status {status}: ")
            for status in (
                "offline",
                "retired",
                "terminated",
                "destroyed",
                "disabled",
                "proxy_only",
                "pending_setup",
                "setup",
                "needs_setup",
                "needs_tailscale_auth",
                "ssh_key_rejected",
                "Retired",
            )
        ],
        ("status: ready\nrole: proxy", "role proxy"),
        ("ringrift_path: null", "ringrift_path is null"),
    ],
)
def test_hosts_that_are_not_part_of_the_cluster(body, reason):
    found = host("ssh_host: 203.0.113.1\n" + body)
    assert not found["belongs"]
    assert found["excluded_reason"].startswith(reason)


@pytest.mark.parametrize(
    "body, reason",
    [
        ("role: x", "it has no address"),
        ("ssh_host: <public-ip>", "its address is a placeholder: ssh_host is '<public-ip>'"),
        ("ssh_host: your-server-ip", "its address is a placeholder"),
        ("ssh_host: root@xxx.xxx.xxx.xxx", "its address is a placeholder"),
    ],
)
def test_hosts_without_an_address_are_not_part_of_the_cluster(body, reason):
    assert host(body)["excluded_reason"].startswith(reason)


@pytest.mark.parametrize(
    "body",
    [
        "status: ready",
        "status: null",
        "role: x",
        "status: something_new",
        "p2p_enabled: true",
        "role: never_seen_before",
        "ringrift_path: /opt/x",
        "venv_activate: ':'",
        "venv_activate: cd ~/ringrift && source venv/bin/activate",
        "unknown_key: {a: [1, 2]}",
        "storage_paths: {data: /mnt}",
    ],
)
def test_hosts_that_are_part_of_the_cluster(body):
    found = host("ssh_host: 203.0.113.1\n" + body)
    assert found["belongs"] and found["excluded_reason"] is None


def test_a_tailscale_address_is_enough_to_be_part_of_the_cluster():
    assert host("tailscale_ip: 100.64.0.3")["belongs"]


def test_the_entry_is_returned_as_written():
    found = host(
        "ssh_host: ' root@203.0.113.1'\nssh_port: '22'\nvast_instance_id: '30274241'\n"
        "unknown: {x: [1, ~]}\nnote: '{{ 1 + 1 }}'\nseen: 2026-01-25"
    )
    assert found["entry"] == {
        "ssh_host": " root@203.0.113.1",
        "ssh_port": "22",
        "vast_instance_id": "30274241",
        "unknown": {"x": [1, None]},
        "note": "{{ 1 + 1 }}",
        "seen": "2026-01-25",
    }


def test_relays_are_listed_once_with_the_primary_first():
    found = host(
        "ssh_host: 203.0.113.1\nrelay_secondary: b\nrelay_primary: a\nrelay_tertiary: b\nrelay_quaternary: null"
    )
    assert found["relays"] == ["a", "b"]


@pytest.mark.parametrize(
    "name, body, container",
    [
        ("vast-1", "role: x", True),
        ("runpod-1", "role: x", True),
        ("vast-1", "is_container: false", False),
        ("nebius-1", "is_container: true", True),
        ("nebius-1", "role: x", False),
    ],
)
def test_which_hosts_are_containers(name, body, container):
    assert host(body, name)["container"] is container


@pytest.mark.parametrize(
    ("written", "why"),
    [("", None), ("false", None), ("true", "no reason is given"), ("' a new disk '", "a new disk"), ("~", None)],
)
def test_maintenance_can_be_true_or_a_reason(written, why):
    line = f"\np2p_maintenance: {written}" if written else ""
    assert host(f"ssh_host: 203.0.113.1{line}")["maintenance"] == why


def test_voters_come_from_the_list_and_the_entries():
    cluster = parse(
        "p2p_voters:\n- b\n- zz\n- b\nhosts:\n  a: {ssh_host: 203.0.113.1, p2p_voter: true}\n"
        "  b: {ssh_host: 203.0.113.2}\n"
    )
    assert cluster["voters"] == ["b", "zz", "a"]
    assert (cluster["hosts"]["a"]["voter"], cluster["hosts"]["b"]["voter"]) == (True, True)


def test_coordinators_come_from_three_keys_with_the_preferred_leader_first():
    cluster = parse(
        "elo_sync: {coordinator: a}\ncoordinator_nodes: [b, a]\npreferred_leader: mac\nhosts:\n"
        "  a: {ssh_host: 203.0.113.1}\n  b: {ssh_host: 203.0.113.2}\n"
    )
    assert cluster["coordinators"] == ["mac", "b", "a"] and cluster["preferred_leader"] == "mac"
    assert cluster["hosts"]["a"]["coordinator"] and cluster["hosts"]["b"]["coordinator"]


@pytest.mark.parametrize(
    "text", ["hosts: {}\n", "hosts:\n", "hosts: {}\np2p_voters:\nprotocols:\nelo_sync:\n", "---\nhosts: {}\n...\n"]
)
def test_a_file_without_hosts_is_valid(text):
    cluster = parse(text)
    assert cluster["hosts"] == {} and cluster["findings"] == []


@pytest.mark.parametrize(
    "text",
    [
        b"\xef\xbb\xbfhosts:\n  a:\n    ssh_host: 203.0.113.1\n",
        b"hosts:\r\n  a:\r\n    ssh_host: 203.0.113.1\r\n",
        "hosts:\n        a: {ssh_host: 203.0.113.1}\n",
        "base: &b\n  ssh_host: 203.0.113.1\nhosts:\n  a:\n    <<: *b\n",
        "hosts:\n  a: &x {ssh_host: 203.0.113.1}\n  b: *x\n",
    ],
)
def test_a_host_can_be_written_in_many_ways(text):
    assert parse(text)["hosts"]["a"]["ssh_host"] == "203.0.113.1"


def test_text_from_an_ansible_template_can_be_read():
    cluster = parse(wrap_var("hosts:\n  a: {ssh_host: 203.0.113.1}\n"))
    assert cluster["digest"] == parse(b"hosts:\n  a: {ssh_host: 203.0.113.1}\n")["digest"]
    assert cluster["hosts"]["a"]["ssh_host"].__class__ is str


@pytest.mark.parametrize("name", ["gpu_1", "a.b.c", "1st-node", "gpu+1", "knoten-ü", "x@y", "a", "123-4"])
def test_valid_host_names(name):
    assert host("ssh_host: 203.0.113.1", name)["name"] == name


@pytest.mark.parametrize(
    "name",
    [
        "'a b'",
        "'a/b'",
        "'-a'",
        "'a:b'",
        "'a,b'",
        "'{{ x }}'",
        "'a\tb'",
        "'*'",
        "''",
        "'..'",
        "all",
        "ungrouped",
        "123",
        "true",
        "~",
    ],
)
def test_invalid_host_names_are_refused_with_their_line(name):
    (fault,) = entry_faults("ssh_host: 203.0.113.1", name)
    assert fault.path.startswith("hosts.") and fault.line == 2


@pytest.mark.parametrize(
    "text, path, line, expected",
    [
        ("", "", 1, "empty"),
        ("# nothing\n", "", 1, "empty"),
        ("- a\n", "", 1, "found a list"),
        ("text", "", 1, "expected a mapping"),
        ("$ANSIBLE_VAULT;1.1;AES256\n6162\n", "", 1, "encrypted"),
        ("host: {}\n", "host", 1, "Did you mean hosts?"),
        ("other: {}\n", "hosts", 1, "the key is missing"),
        ("x: 1\nhosts: [a, b]\n", "hosts", 2, "expected a mapping, found a list"),
        ("hosts:\n  a:\n", "hosts.a", 2, "found nothing"),
        ("hosts:\n  a: [x]\n", "hosts.a", 2, "found a list"),
        ("hosts:\n  a: 203.0.113.1\n", "hosts.a", 2, "found '203"),
        ("hosts: {}\np2p_voters: a\n", "p2p_voters", 2, "a list of host names"),
        ("hosts: {}\np2p_voters:\n- a\n- 5\n", "p2p_voters[1]", 4, "a host name, found 5"),
        ("hosts: {}\np2p_voters: {a: true}\n", "p2p_voters", 2, "found a mapping"),
        ("hosts: {}\nelo_sync: x\n", "elo_sync", 2, "expected a mapping"),
        ("hosts: {}\nelo_sync:\n  coordinator: [a]\n", "elo_sync.coordinator", 3, "a host name"),
        ("hosts: {}\nprotocols: []\n", "protocols", 2, "expected a mapping"),
        ("hosts: {}\ncoordinator_nodes: a\n", "coordinator_nodes", 2, "a list"),
        ("hosts: {}\npreferred_leader: [a]\n", "preferred_leader", 2, "a host name"),
        (
            "hosts:\n  a: {ssh_host: 203.0.113.1}\n  b: {ssh_host: 203.0.113.2}\n  a: {ssh_host: 203.0.113.3}\n",
            "hosts.a",
            4,
            "first on line 2",
        ),
        ("hosts:\n  a:\n    role: x\n    role: y\n", "hosts.a.role", 4, "first on line 3"),
        ("hosts: {}\nhosts: {}\n", "hosts", 2, "twice"),
        ("hosts:\n\ta: 1\n", "", 2, "tabs"),
        ("hosts: {}\n---\nhosts: {}\n", "", 2, "a single document"),
        (b"hosts: {}\nx: \xff\n", "", 2, "UTF-8"),
        ("hosts: {}\n".encode("utf-16"), "", 1, "save the file as UTF-8"),
    ],
)
def test_an_error_in_the_file_is_reported_with_its_line(text, path, line, expected):
    (fault,) = faults(text)
    assert (fault.path, fault.line) == (path, line)
    assert expected in fault.message


@pytest.mark.parametrize(
    "line, expected",
    [
        ("ssh_port: 0", "a number from 1 to 65535, found 0"),
        ("ssh_port: 70000", "from 1 to 65535"),
        ("ssh_port: '22a'", "found '22a'"),
        ("ssh_port: true", "found the boolean true"),
        ("p2p_port: -1", "from 1 to 65535"),
        ("p2p_public_port: [1]", "found a list"),
        ("ssh_port: 22.5", "from 1 to 65535"),
        ("nat_blocked: 2", "expected true or false, found 2"),
        ("training_enabled: maybe", "true or false"),
        ("ssh_host: [a]", "expected text, found a list"),
        ("role: {a: b}", "expected text, found a mapping"),
        ("status: no", "in quotes"),
        ("gpu: [A100]", "expected text, found a list"),
        ("ssh_host: 203.0.113.051", "a part with a leading 0"),
        ("ssh_host: a b", "neither an address"),
        ("ssh_host: '-oProxyCommand=reboot'", "neither an address"),
        ("ssh_host: 300.1.1.1", "neither an address"),
        ("ssh_host: 203.0.113.1:70000", "70000"),
        ("ssh_user: 'a b'", "not a valid user name"),
        ("ssh_user: -oX", "not a valid user name"),
        ("gpu_vram_gb: lots", "gigabytes, found 'lots'"),
        ("gpu_vram_gb: -1", "gigabytes"),
        ("p2p_public_host: a b", "neither an address"),
        ('ssh_key: "a\\nb"', "control characters"),
        ("ssh_proxy: nobody", "not in this file"),
        ("p2p_maintenance: 2", "found 2"),
        ("p2p_maintenance: {until: 2026}", "found a mapping"),
    ],
)
def test_an_invalid_key_is_reported_with_its_line(line, expected):
    (fault,) = entry_faults(("" if line.startswith("ssh_host") else "ssh_host: 203.0.113.1\n") + line)
    key = line.partition(":")[0]
    assert fault.path == f"hosts.node-1.{key}"
    assert fault.line == (3 if key == "ssh_host" else 4)
    assert expected in fault.message


def test_all_errors_are_reported_at_once_in_the_order_of_the_file():
    found = faults(
        "p2p_voters: x\nhosts:\n  a:\n    ssh_port: x\n    nat_blocked: x\n  b: []\n  c:\n"
        "    ssh_host: a b\n  'd e': {}\n"
    )
    assert [(fault.line, fault.path) for fault in found] == [
        (1, "p2p_voters"),
        (4, "hosts.a.ssh_port"),
        (5, "hosts.a.nat_blocked"),
        (6, "hosts.b"),
        (8, "hosts.c.ssh_host"),
        (9, "hosts.d e"),
    ]


def test_the_error_shows_file_line_key_and_cause():
    with pytest.raises(_parser.ClusterFileError) as caught:
        parse("hosts:\n  a:\n    ssh_host: 203.0.113.1\n    ssh_port: x\n")
    first, second = str(caught.value).splitlines()
    assert first.startswith("hosts.yaml ") and "1 error." in first
    assert second.startswith("  line 4, column 1: hosts.a.ssh_port: ") and second.endswith("found 'x'")


def test_the_message_shows_only_the_first_of_a_thousand_errors():
    with pytest.raises(_parser.ClusterFileError) as caught:
        parse("hosts:\n" + "".join(f"  h{number}: []\n" for number in range(1000)))
    assert len(caught.value.errors) == 1000
    assert str(caught.value).endswith("and 950 more")


@pytest.mark.parametrize("proxies, chain", [({"a": "b"}, ["b"]), ({"a": "b", "b": "c"}, ["c", "b"])])
def test_a_proxy_can_have_a_proxy(proxies, chain):
    text = "hosts:\n" + "".join(
        f"  {name}:\n    ssh_host: 203.0.113.{number}\n"
        + (f"    ssh_proxy: {proxies[name]}\n" if name in proxies else "")
        for number, name in enumerate("abc", 1)
    )
    assert _parser.proxy_chain(parse(text)["hosts"], "a") == chain


@pytest.mark.parametrize(
    "proxies, circle",
    [
        ({"a": "a"}, "a -> a"),
        ({"a": "b", "b": "a"}, "a -> b -> a"),
        ({"a": "b", "b": "c", "c": "b"}, "a -> b -> c -> b"),
    ],
)
def test_a_cycle_of_proxies_is_an_error(proxies, circle):
    text = "hosts:\n" + "".join(
        f"  {name}:\n    ssh_host: 203.0.113.{number}\n    ssh_proxy: {proxies[name]}\n"
        for number, name in enumerate(proxies, 1)
    )
    assert circle in faults(text)[0].message


def test_a_proxy_without_an_address_is_an_error():
    (fault,) = faults("hosts:\n  a: {ssh_host: 203.0.113.1, ssh_proxy: b}\n  b: {ssh_host: <public-ip>}\n")
    assert "no usable ssh_host" in fault.message


def test_a_missing_proxy_of_an_excluded_host_is_only_a_finding():
    cluster = parse(
        "hosts:\n  a: {ssh_host: 203.0.113.1, ssh_proxy: gone, status: retired}\n"
        "  b: {ssh_host: 203.0.113.2}\np2p_voters: [b]\n"
    )
    found = [(finding["code"], finding["path"]) for finding in cluster["findings"] if finding["node"] == "a"]
    assert found == [("FILE_CONTRADICTION", "hosts.a.ssh_proxy")]


@pytest.mark.parametrize(
    "options, expected",
    [
        ({"providers": {"gcp": ["x"]}}, "expected one of lambda"),
        ({"providers": {"vast": 5}}, "a list of name patterns"),
        ({"providers": ["x"]}, "expected a mapping"),
        ({"gpu_role": "coordinator"}, "other than coordinator"),
        ({"gpu_role": {"big": "x"}}, "a number"),
        ({"gpu_role": {}}, "expected a role"),
    ],
)
def test_invalid_options_are_refused(options, expected):
    with pytest.raises(ValueError, match=expected):
        parse("hosts: {}\n", **options)


@pytest.mark.parametrize(
    "key, value, expected",
    [
        ("ssh_port", "x", "a port"),
        ("nat_blocked", "true", "without quotes"),
        ("role", ["x"], "text"),
        ("ssh_port", "22", None),
        ("unknown", [1], None),
        ("nat_blocked", False, None),
        ("role", None, None),
        ("gpu_vram_gb", "96 GB", None),
    ],
)
def test_values_of_the_wrong_type_are_reported(key, value, expected):
    fault = _values.validate_value(key, value)
    assert fault is None if expected is None else expected in fault


@pytest.mark.slow
def test_the_time_for_a_long_text_grows_no_faster_than_the_text():
    def seconds(megabytes):
        text = "hosts:\n  a:\n    ssh_host: 203.0.113.1\nblob: " + "x" * int(megabytes * 1024 * 1024) + "\n"
        # Of the processor: other programs may use the machine, too.
        started = time.process_time()
        assert list(parse(text)["hosts"]) == ["a"]
        return time.process_time() - started

    # Ten times as long, and twice that to allow for a busy machine.
    assert seconds(1.9) < 20 * seconds(0.19)
