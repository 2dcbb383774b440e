# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser

# Three good voters, so that a test only gets findings about what it adds.
SOUND = """\
p2p_voters: [hetzner-1, nebius-1, vultr-1]
hosts:
  hetzner-1: {ssh_host: 203.0.113.1, gpu: none}
  nebius-1: {ssh_host: 203.0.113.2, gpu: none}
  vultr-1: {ssh_host: 203.0.113.3, gpu: none}
"""


def findings(text):
    return _parser.parse(text, "hosts.yaml")["findings"]


def about(body, name="lambda-1"):
    """The findings if the file has one more host with these keys."""
    return findings(SOUND + f"  {name}:\n" + "".join(f"    {line}\n" for line in body.splitlines()))


def test_a_good_file_has_no_findings():
    assert findings(SOUND) == []
    assert (
        about(
            "ssh_host: 203.0.113.9\nstatus: ready\nrole: gpu_training_primary\ngpu: GH200\n"
            "nat_blocked: true\nforce_relay_mode: true\n"
            "relay_primary: hetzner-1\ntailscale_ip: 100.64.0.9\nnote: '{{ x }}'"
        )
        == []
    )


@pytest.mark.parametrize(
    "body, key, summary",
    [
        ("status: ready\np2p_enabled: false", "p2p_enabled", "p2p_enabled is false"),
        ("status: shiny", "status", "'shiny'"),
        ("status: ready\nnote: instance terminated 2025-12", "status", "its note says terminated"),
        ("ssh_user: a", "ssh_user", "the user root, but ssh_user is a"),
        ("ssh_port: 23", "ssh_port", "the port 2222, but ssh_port is 23"),
        ("tailscale_ip: 10.0.0.1", "tailscale_ip", "not a Tailscale address"),
        ("p2p_public_host: 192.168.1.1", "p2p_public_host", "not a public address"),
        (
            "nat_blocked: true\nforce_relay_mode: false",
            "force_relay_mode",
            "nat_blocked is true, but force_relay_mode is false",
        ),
        (
            "force_relay_mode: true\nnat_blocked: false",
            "nat_blocked",
            "force_relay_mode is true, but nat_blocked is false",
        ),
        ("nat_blocked: true\nrelay_capable: true", "relay_capable", "relay_capable is true"),
        ("relay_primary: nobody", "relay_primary", "'nobody' is not in this file"),
        ("relay_secondary: lambda-1", "relay_secondary", "its own relay"),
        ("role: gpu_training_primary\ntraining_enabled: false", "training_enabled", "training_enabled is false"),
    ],
)
def test_a_contradiction_in_an_entry_is_reported_with_its_line(body, key, summary):
    (finding,) = about(f"ssh_host: root@203.0.113.9:2222\n{body}")
    assert (finding["code"], finding["node"], finding["path"]) == (
        "FILE_CONTRADICTION",
        "lambda-1",
        f"hosts.lambda-1.{key}",
    )
    assert summary in finding["evidence"][0]
    assert finding["line"] == 7 + [line.partition(":")[0] for line in ("ssh_host: x\n" + body).splitlines()].index(key)
    assert finding["evidence"][0].startswith(f"hosts.yaml, line {finding['line']}: ")
    assert finding["remedy"]


@pytest.mark.parametrize(
    "body, path, summary",
    [
        ("public_ip: 203.0.113.9", "hosts.lambda-1.public_ip", "public_ip is not read"),
        ("ssh_user: root", "hosts.lambda-1", "it has no address"),
    ],
)
def test_a_host_that_is_excluded_for_a_missing_address_is_reported(body, path, summary):
    (finding,) = about(body)
    assert (finding["node"], finding["path"]) == ("lambda-1", path) and summary in finding["evidence"][0]
    # A run shows those of low severity only by their number.
    assert finding["severity"] == "medium"
    assert about(f"{body}\nstatus: pending_setup") == []


@pytest.mark.parametrize(
    "name, body, summary",
    [
        ("lambda-1", "vast_instance_id: '5'", "vast (key vast_instance_id), but the name says lambda"),
        ("box-1", "vast_instance_id: '5'\nrunpod_id: x", "vast (key vast_instance_id), but runpod_id says runpod"),
        ("box-1", "provider: hetzner\nvultr_id: x", "hetzner (key provider), but vultr_id says vultr"),
    ],
)
def test_contradicting_providers_are_reported(name, body, summary):
    (finding,) = about(f"ssh_host: 203.0.113.9\n{body}", name)
    assert finding["evidence"][0].endswith(summary) and finding["line"] == 6


@pytest.mark.parametrize(
    "body, summary",
    [
        (
            "  spare: {ssh_host: 203.0.113.8, status: retired}\n"
            "  lambda-1: {ssh_host: 203.0.113.9, relay_primary: spare}\n",
            "not part of the cluster",
        ),
        (
            "  spare: {ssh_host: 203.0.113.8, nat_blocked: true}\n"
            "  lambda-1: {ssh_host: 203.0.113.9, relay_primary: spare}\n",
            "behind NAT",
        ),
    ],
)
def test_a_relay_that_can_not_be_used_is_reported(body, summary):
    (finding,) = findings(SOUND + body)
    assert finding["node"] == "lambda-1" and summary in finding["evidence"][0]


@pytest.mark.parametrize(
    "first, second, found",
    [
        ("ssh_host: 203.0.113.9", "ssh_host: 203.0.113.9", True),
        ("ssh_host: 203.0.113.9", "ssh_host: 203.0.113.9, status: retired", False),
        ("ssh_host: 203.0.113.8, tailscale_ip: 100.64.0.1", "ssh_host: 203.0.113.9, tailscale_ip: 100.64.0.1", True),
        ("ssh_host: 203.0.113.8, p2p_public_host: 203.0.113.7", "ssh_host: 203.0.113.7", True),
        ("ssh_host: 203.0.113.9, p2p_public_port: 8771, ssh_port: 23", "ssh_host: 203.0.113.9", False),
        ("ssh_host: ssh5.vast.ai, ssh_port: 1000", "ssh_host: ssh5.vast.ai, ssh_port: 1001", False),
        ("ssh_host: ssh5.vast.ai, ssh_port: 1000", "ssh_host: ssh5.vast.ai, ssh_port: 1000", True),
    ],
)
def test_nodes_with_the_same_address_are_reported(first, second, found):
    hits = findings(SOUND + f"  box-1: {{{first}}}\n  box-2: {{{second}}}\n")
    assert [hit["node"] for hit in hits] == (["box-2"] if found else [])
    if found:
        assert hits[0]["duplicate_of"] == "box-1" and "line 6" in hits[0]["evidence"][1]


@pytest.mark.parametrize(
    "entry, reason",
    [
        ("ssh_host: 203.0.113.9, status: offline", "status offline"),
        ("ssh_host: 203.0.113.9, status: retired", "status retired"),
        ("ssh_host: 203.0.113.9, nat_blocked: true", "is marked nat_blocked"),
        ("ssh_host: 203.0.113.9, is_container: true", "container"),
        ("ssh_host: 203.0.113.9, is_ephemeral: true", "is_ephemeral"),
        ("ssh_host: localhost", "this machine itself"),
    ],
)
def test_an_unfit_voter_is_reported_with_the_reason(entry, reason):
    text = (
        SOUND.replace("vultr-1]", "vultr-1, box-1, box-2]")
        + f"  box-1: {{{entry}}}\n  box-2: {{ssh_host: 203.0.113.10}}\n"
    )
    (finding,) = findings(text)
    assert (finding["code"], finding["node"], finding["line"]) == ("VOTER_UNFIT", "box-1", 1)
    assert reason in finding["evidence"][0]


def test_all_reasons_against_a_voter_are_reported():
    (finding,) = findings(SOUND.replace(", vultr-1]", "]") + "  vast-1: {ssh_host: ssh5.vast.ai, p2p_voter: true}\n")
    assert finding["code"] == "VOTER_UNFIT" and finding["path"] == "hosts.vast-1.p2p_voter"
    assert len(finding["evidence"]) == 2


def test_a_voter_without_an_entry_is_reported():
    (finding,) = findings("p2p_voters:\n- hetzner-1\n- nebius-1\n- ghost\n" + SOUND.partition("\n")[2])
    assert (finding["code"], finding["node"], finding["line"]) == ("VOTER_UNFIT", "ghost", 4)


@pytest.mark.parametrize(
    "voters, summary", [("[]", "no voters"), ("[hetzner-1]", "only one voter"), ("[hetzner-1, nebius-1]", "even (2)")]
)
def test_a_bad_number_of_voters_is_reported(voters, summary):
    (finding,) = findings(SOUND.replace("[hetzner-1, nebius-1, vultr-1]", voters))
    assert summary in finding["evidence"][0] and finding["node"] is None and finding["line"] == 1


def test_a_voter_with_p2p_voter_false_is_reported():
    (finding,) = findings(SOUND.replace("203.0.113.3,", "203.0.113.3, p2p_voter: false,"))
    assert (finding["node"], finding["path"]) == ("vultr-1", "hosts.vultr-1.p2p_voter")


def test_a_coordinator_without_an_entry_is_reported():
    (finding,) = findings(SOUND + "elo_sync:\n  coordinator: ghost\n")
    assert (finding["code"], finding["path"], finding["line"]) == ("FILE_CONTRADICTION", "elo_sync", 6)
    assert "'ghost'" in finding["evidence"][0]


def test_a_file_without_a_member_of_the_cluster_is_reported():
    (finding,) = findings("hosts:\n  a: {ssh_host: 203.0.113.1, status: retired}\n")
    assert (finding["code"], finding["node"], finding["path"]) == ("FILE_CONTRADICTION", None, "hosts")


def test_a_gpu_node_marked_as_coordinator_is_reported_with_the_correction():
    (finding,) = about("ssh_host: 203.0.113.9\nrole: coordinator\ngpu: GH200")
    assert (finding["code"], finding["node"], finding["line"]) == ("GPU_COORDINATOR", "lambda-1", 8)
    assert (
        "it should have role: gpu_training_primary, training_enabled: true, selfplay_enabled: true"
        in finding["evidence"]
    )


def test_findings_are_in_the_order_of_the_file():
    found = findings(SOUND + "  b: {ssh_host: 203.0.113.3, status: odd}\n  a: {ssh_host: 203.0.113.4, status: odd}\n")
    assert [finding["line"] for finding in found] == sorted(finding["line"] for finding in found) and len(found) == 3


def test_a_voter_that_is_listed_twice_is_reported():
    hosts = "".join(f"  {name}:\n    ssh_host: 192.0.2.{number}\n" for number, name in enumerate("abc", 1))
    cluster = _parser.parse(f"p2p_voters:\n- a\n- a\n- b\nhosts:\n{hosts}", "hosts.yaml")
    (finding,) = [item for item in cluster["findings"] if "twice" in item["evidence"][0]]
    assert cluster["voters"] == ["a", "b"] and (finding["line"], finding["severity"]) == (3, "medium")
    assert finding["evidence"][0].endswith("a is listed twice in p2p_voters, but counts only once")
