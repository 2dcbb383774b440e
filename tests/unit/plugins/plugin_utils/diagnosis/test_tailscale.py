# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that are not on Tailscale as the hosts file says."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.clusters import (
    NOW,
    cluster,
    codes,
    diagnose,
    observation,
)


@pytest.mark.parametrize(
    ("addresses", "overlay", "words"),
    [
        (["100.64.0.9"], {"installed": False}, None),
        ([], {"installed": True, "daemon": True, "state": "Running", "addresses": ["100.64.0.9"]}, None),
        (["100.64.0.8"], {"installed": True, "daemon": True}, "its Tailscale address is 100.64.0.8"),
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
