# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hosts file gets the Tailscale addresses that only the nodes know, and no node restarts for that."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _hosts_edit, _parser
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _tailscale_addresses
from ansible_collections.ringrift.p2p.tests.support import healthy

WORKER, GATEWAY, OWN = "nebius-6", "vast-9", "100.64.0.7"
TEXT = healthy.hosts_file(9) + f"  {GATEWAY}:\n    ssh_host: ssh5.vast.ai\n    ssh_port: 40001\n    gpu: RTX 4090\n"


def overlay(**changes):
    found = {"installed": True, "daemon": True, "state": "Running", "addresses": [OWN, "fd7a:115c:a1e0::7"]}
    return {**found, "userspace": False, "expired": False, **changes}


def cluster(text=TEXT, **overlays):
    """Return nodes that run with the managed files. Some of them report Tailscale addresses."""
    observed = healthy.cluster(text)
    for name, item in observed.items():
        seen = item["observation"]
        written = {path: file["sha256"] for path, file in seen["files"].items()}
        seen["written"].update(generation=seen["running"]["generation"], files=written, unit={})
        seen["overlay"] = overlays.get(name.replace("-", "_"), seen["overlay"])
    return observed


def judge(observed, text=TEXT):
    return healthy.judge(text, list(observed), observed)


@pytest.mark.parametrize(
    ("name", "found", "wanted"),
    [
        (WORKER, overlay(), {"tailscale_ip": OWN}),
        (GATEWAY, overlay(userspace=True), {"tailscale_ip": OWN, "needs_userspace_tailscale": True}),
    ],
)
def test_a_missing_address_is_written_once_and_restarts_no_node(name, found, wanted):
    observed = cluster(**{name.replace("-", "_"): found})
    first = judge(observed)
    # The node behind a gateway gets its relays at the same time.
    assert wanted.items() <= first["edits"][name].items() and first["waves"] == []
    assert OWN in str([item["evidence"] for item in first["before"]["findings"] if item["node"] == name])
    edited = _hosts_edit.edit(TEXT.encode(), first["edits"], "hosts.yaml").content.decode()
    second = judge(observed, edited)
    assert second["edits"] == {} and second["waves"] == []
    assert OWN not in str(second["before"]["findings"])


def test_a_node_that_starts_for_another_reason_uses_its_address():
    text = TEXT.replace("ssh5.vast.ai\n", f"ssh5.vast.ai\n    tailscale_ip: {OWN}\n    force_relay_mode: true\n")
    observed = cluster(TEXT)
    observed[GATEWAY]["observation"].update(processes=[], health=None, view=None)
    observed[GATEWAY]["observation"]["running"].update(pid=None, generation=None)
    judgement = judge(observed, text)
    assert judgement["waves"][0] == [GATEWAY]
    assert OWN in str(judgement["nodes"][GATEWAY]["files"])


@pytest.mark.parametrize(
    "overlays",
    [
        {"nebius_6": overlay(state="Stopped")},
        {"nebius_6": overlay(expired=True)},
        {"nebius_6": overlay(daemon=False)},
        {"nebius_6": overlay(addresses=["203.0.113.7", "node.ts.net"])},
        # Copies of one machine have the same address.
        {"nebius_6": overlay(), "lambda_7": overlay()},
    ],
)
def test_an_address_that_is_not_certain_is_not_written(overlays):
    assert not any("tailscale_ip" in edit for edit in judge(cluster(**overlays))["edits"].values())


@pytest.mark.parametrize(("value", "written"), [("null", True), ("TBD", True), ("10.0.0.5", False)])
def test_only_a_placeholder_is_replaced(value, written):
    text = TEXT.replace(f"  {WORKER}:\n", f"  {WORKER}:\n    tailscale_ip: {value}\n")
    edits = judge(cluster(text, nebius_6=overlay()), text)["edits"]
    assert (edits.get(WORKER) == {"tailscale_ip": OWN}) is written


def test_an_address_of_another_host_is_not_written():
    text = TEXT.replace("  hetzner-0:\n", f"  hetzner-0:\n    tailscale_ip: {OWN}\n")
    assert WORKER not in judge(cluster(text, nebius_6=overlay()), text)["edits"]


BEHIND_NAT = TEXT.replace("  lambda-7:\n", "  lambda-7:\n    nat_blocked: true\n")
NEW_MACHINES = [("lambda-7", overlay()), (GATEWAY, overlay()), (GATEWAY, overlay(userspace=True))]


def with_stopped(name, found):
    """Return a cluster with a new node on Tailscale: it has no managed files, is down, and has Tailscale seeds."""
    observed = healthy.down(cluster(BEHIND_NAT, **{name.replace("-", "_"): found}), name)
    observed[name]["observation"].update(files={}, written={})
    observed[name]["observation"]["seeds"]["effective"] = ["100.64.0.1:8770"]
    return observed


@pytest.mark.parametrize(("name", "found"), NEW_MACHINES)
@pytest.mark.parametrize("check_mode", [False, True])
def test_a_run_starts_a_node_as_if_the_file_had_its_address_already(name, found, check_mode):
    observed = with_stopped(name, found)
    first = healthy.judge(BEHIND_NAT, list(observed), observed, check_mode=check_mode)
    assert first["edits"][name]["tailscale_ip"] == OWN
    edited = _hosts_edit.edit(BEHIND_NAT.encode(), first["edits"], "hosts.yaml").content.decode()
    second = judge(observed, edited)
    assert second["edits"] == {}
    assert first["nodes"][name]["files"] == second["nodes"][name]["files"]


def test_a_node_behind_nat_advertises_the_address_that_it_has_reported():
    first = judge(with_stopped("lambda-7", overlay()), BEHIND_NAT)
    files = {entry["path"]: entry.get("content") for entry in first["nodes"]["lambda-7"]["files"]}
    assert f"--advertise-host {OWN} " in files["/etc/ringrift/start"]
    assert "SEEDS_OVERLAY_ONLY" not in first["before"]["nodes"]["lambda-7"]["findings"]


@pytest.mark.parametrize(("name", "found"), NEW_MACHINES)
def test_a_host_with_a_learned_address_equals_that_of_the_edited_file(name, found):
    hosts = _parser.parse(TEXT.encode(), "hosts.yaml")["hosts"]
    edits = _tailscale_addresses.missing_address_edits(hosts, {name: {"overlay": found}})
    edited = _parser.parse(_hosts_edit.edit(TEXT.encode(), edits, "hosts.yaml").content, "hosts.yaml")
    # Findings still refer to the lines of the file as it is.
    expected = {**edited["hosts"][name], "lines": hosts[name]["lines"]}
    assert _tailscale_addresses.with_addresses(hosts, edits)[name] == expected
