# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that are not on Tailscale as the hosts file says."""

from __future__ import annotations

import json
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import host
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _tailscale
from ansible_collections.ringrift.p2p.tests.support import completion, failover_cluster, healthy, uncertain_cluster
from ansible_collections.ringrift.p2p.tests.support.clusters import NOW, cluster, codes, diagnose, observation


@pytest.mark.parametrize(
    ("addresses", "overlay", "words"),
    [
        (["100.64.0.9"], {"installed": False}, None),
        ([], {"installed": True, "daemon": True, "state": "Running", "addresses": ["100.64.0.9"]}, None),
        ([], {"installed": True, "daemon": True, "addresses": ["100.64.0.8"]}, "its Tailscale address is 100.64.0.8"),
        ([], {"installed": True, "daemon": False}, "systemctl enable --now tailscaled"),
        ([], {"installed": True, "daemon": True, "state": "NeedsLogin"}, "tailscale up --auth-key"),
        ([], {"installed": False}, "Tailscale is not installed"),
        ([], {"installed": True, "daemon": True, "addresses": ["100.64.0.9"], "userspace": True}, "userspace"),
    ],
)
def test_tailscale_being_down_is_reported_with_the_command_that_fixes_it(addresses, overlay, words):
    the_cluster = cluster()
    the_cluster["hosts"]["gpu1"].update(overlay=True, tailscale_address="100.64.0.9")
    seen = observation("gpu1", addresses=addresses, overlay=overlay)
    found = [item for item in diagnose({"gpu1": seen}, the_cluster=the_cluster)["findings"] if item["node"] == "gpu1"]
    assert [item["code"] for item in found] == (["OVERLAY_DOWN"] if words else [])
    assert not words or words in found[0]["evidence"][0]


@pytest.mark.parametrize(
    ("changes", "code"),
    [
        ({"state": "NeedsLogin"}, "OVERLAY_DOWN"),
        ({"state": "Stopped"}, "OVERLAY_STOPPED"),
        ({"state": "NeedsMachineAuth"}, "OVERLAY_NOT_APPROVED"),
        ({"state": "Running", "expired": True}, "OVERLAY_KEY_EXPIRED"),
    ],
)
def test_a_node_with_its_tailscale_address_can_still_be_disconnected(changes, code):
    the_cluster = cluster()
    the_cluster["hosts"]["gpu1"].update(overlay=True, tailscale_address="100.64.0.9")
    overlay = {"installed": True, "daemon": True, "addresses": ["100.64.0.9"], **changes}
    seen = observation("gpu1", addresses=["100.64.0.9"], overlay=overlay)
    assert codes(diagnose({"gpu1": seen}, the_cluster=the_cluster), "gpu1") == [code]


@pytest.mark.parametrize(
    ("days", "reported"), [(None, False), (8, False), (6.9, True), (0.1, True), (-NOW / 86400, False)]
)
def test_a_key_that_expires_within_a_week_is_reported_while_the_node_still_works(days, reported):
    the_cluster = cluster()
    the_cluster["hosts"]["gpu1"].update(overlay=True, tailscale_address="100.64.0.9")
    expires = None if days is None else NOW + days * 86400
    overlay = {"installed": True, "daemon": True, "state": "Running", "addresses": ["100.64.0.9"], "expires": expires}
    result = diagnose({"gpu1": observation("gpu1", addresses=["100.64.0.9"], overlay=overlay)}, the_cluster=the_cluster)
    assert codes(result, "gpu1") == (["OVERLAY_KEY_EXPIRING"] if reported else [])
    assert result["problems"] == [] and result["work"]["restart"] == []


NODE, OWN = "lambda-3", ("100.64.0.4", "fd7a:115c:a1e0::4")
NO_RELAY = "Tailscale could not connect to any relay server. Check your Internet connection."
UPDATE = "An update from version 1.80.0 to 1.82.0 is available."


def status(state="Running", health=(), peers=(), tun=True):
    own = {"TailscaleIPs": OWN, "Online": True, "DNSName": "Lambda-3.example.ts.net."}
    output = {"TUN": tun, "BackendState": state, "Self": own, "Health": list(health), "Peer": dict(enumerate(peers))}
    return host.parse_tailscale(json.dumps(output))


def judged(overlay, addresses=OWN, entry=f"tailscale_ip: {OWN[0]}", connected=False):
    """Return the causes about Tailscale with their evidence, and whether the plan restarts the node."""
    text = f"{healthy.hosts_file(4, voters=3)}    {entry}\n"
    if "ssh_host" in entry:
        text = text.replace(f"    ssh_host: {healthy.address(3)}\n", "")
    observed = healthy.cluster(text)
    seen = observed[NODE]["observation"]
    seen.update(overlay=overlay or seen["overlay"], addresses=[healthy.address(3), *addresses])
    if not connected:
        healthy.unheard(observed, NODE)
        seen["view"]["peers"] = {name: {**peer, "moved": False} for name, peer in seen["view"]["peers"].items()}
    result = healthy.judge_complete(text, list(observed), observed)
    found = (item for item in result["before"]["findings"] if item["code"].startswith("OVERLAY"))
    return {item["cause_name"]: item["evidence"] for item in found}, [NODE] in result["waves"]


@pytest.mark.parametrize(
    ("overlay", "addresses", "cause"),
    [
        (status("Starting", [UPDATE]), OWN, "starting"),
        (status("NoState", [UPDATE]), [], "starting"),
        (status(health=[UPDATE, NO_RELAY]), OWN, "no_traffic"),
        (status(health=["not connected to home DERP region 4"]), OWN, "no_traffic"),
        (status(health=[UPDATE]), [], "address_lost"),
        (status(health=[UPDATE]), OWN[1:], "address_lost"),
    ],
)
def test_a_daemon_that_carries_no_traffic_is_named_and_no_orchestrator_restarts(overlay, addresses, cause):
    found, restarts = judged(overlay, addresses)
    assert list(found) == [f"OVERLAY_OFFLINE.{cause}"]
    assert f"Tailscale reports: {overlay['health'][-1]}" in found[f"OVERLAY_OFFLINE.{cause}"]
    assert not restarts


def test_a_harmless_warning_does_not_blame_tailscale():
    assert judged(status(health=[UPDATE])) == ({}, True)


def test_a_connected_node_without_a_relay_server_is_not_severe():
    assert list(judged(status(health=[NO_RELAY]), connected=True)[0]) == ["OVERLAY_OFFLINE.still_connected"]


def test_a_daemon_in_userspace_has_no_interface():
    entry = f"tailscale_ip: {OWN[0]}\n    needs_userspace_tailscale: true"
    assert judged(status(tun=False), [], entry, connected=True)[0] == {}


@pytest.mark.parametrize(("name", "causes"), [("lambda-3", []), ("lambda-9", ["OVERLAY_DOWN.other_address"])])
def test_a_magic_dns_name_is_compared_with_the_nodes_name(name, causes):
    assert list(judged(status(), entry=f"ssh_host: {name}.example.ts.net", connected=True)[0]) == causes


def test_a_providers_address_in_the_same_range_is_not_tailscale():
    assert list(judged(None, ["100.65.7.9"])[0]) == ["OVERLAY_DOWN.not_installed"]


def as_time(seconds):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(NOW + seconds))


def mac_findings(the_cluster, **peer):
    the_cluster[failover_cluster.OTHER]["overlay"] = status(peers=[{"TailscaleIPs": ["100.64.0.90"], **peer}])
    text = failover_cluster.hosts(failover_cluster.MAC).replace(
        f"  {failover_cluster.MAC}:\n", f"  {failover_cluster.MAC}:\n    tailscale_ip: 100.64.0.90\n"
    )
    return uncertain_cluster.judge(the_cluster.observed, text)["before"]["findings"]


@pytest.mark.parametrize(
    ("peer", "codes"),
    [
        ({"KeyExpiry": as_time(3 * 86400), "Online": True}, ["OVERLAY_KEY_EXPIRING"]),
        ({"KeyExpiry": as_time(30 * 86400), "Online": True}, []),
        ({"Online": True, "LastSeen": "0001-01-01T00:00:00Z"}, []),
        ({"KeyExpiry": as_time(-60), "Expired": True}, ["OVERLAY_KEY_EXPIRED"]),
    ],
)
def test_the_macs_key_is_read_from_a_voters_peers(peer, codes):
    findings = mac_findings(failover_cluster.Cluster(), **peer)
    assert [
        item["code"] for item in findings if item["node"] == failover_cluster.MAC and "OVERLAY" in item["code"]
    ] == codes


def test_a_silent_leader_comes_with_tailscales_last_contact():
    findings = mac_findings(failover_cluster.Cluster().mac_died(refuses=False), LastSeen=as_time(-7200))
    (down,) = (item for item in findings if item["code"] == "LEADER_DOWN")
    assert "Tailscale last had contact with it 2 h ago" in down["evidence"]


def container(**overlay):
    overlay = {"addresses": [], "daemon": False, **overlay}
    return completion.observation({**observation("gpu1", addresses=["100.64.9.9"], overlay=overlay), "init": "other"})


HOST = {"overlay": True, "tailscale_address": "100.64.0.9", "tailscale_only": True}


def test_a_providers_address_in_tailscales_range_does_not_count():
    assert _tailscale.is_missing(container(), HOST)
    assert not _tailscale.is_missing(container(), {**HOST, "tailscale_address": "100.64.9.9"})


@pytest.mark.parametrize("lacks_tun", [False, True])
def test_only_a_container_without_the_device_is_sent_to_userspace(lacks_tun):
    node = container(installed=True, lacks_tun=lacks_tun)
    assert ("userspace" in _tailscale.join_script(node)) is lacks_tun
    assert ("userspace" in _tailscale.daemon_command(node, False)[-1]) is lacks_tun
    assert ("no work from the queue" in _tailscale.why_not_joinable(node, HOST)) is lacks_tun
