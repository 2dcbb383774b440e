# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import address


@pytest.mark.parametrize(
    "host, kind",
    [
        ("203.0.113.5", "public"),
        ("8.8.8.8", "public"),
        ("172.32.0.1", "public"),
        ("100.63.255.255", "public"),
        ("100.128.0.1", "public"),
        ("100.64.0.1", "overlay"),
        ("100.127.255.254", "overlay"),
        ("fd7a:115c:a1e0::5", "overlay"),
        ("node.tailnet-abc.ts.net", "overlay"),
        ("10.0.0.1", "private"),
        ("172.16.0.1", "private"),
        ("172.31.255.1", "private"),
        ("192.168.1.1", "private"),
        ("169.254.1.1", "private"),
        ("fe80::1", "private"),
        ("fd00::1", "private"),
        ("mac-studio.local", "private"),
        ("gpu-box", "private"),
        ("db.internal", "private"),
        ("127.0.0.1", "loopback"),
        ("::1", "loopback"),
        ("localhost", "loopback"),
        ("LocalHost", "loopback"),
        ("x.localhost", "loopback"),
        ("2001:db8::1", "public"),
        ("[2001:db8::1]", "public"),
        ("::ffff:10.0.0.1", "private"),
        ("node.example.org", "public"),
        ("node.example.org.", "public"),
        ("ssh5.vast.ai", "gateway"),
        ("ssh.runpod.io", "gateway"),
        ("abc.ssh.runpod.io", "gateway"),
        ("<public-ip>", "placeholder"),
        ("100.x.x.x", "placeholder"),
        ("xxx.xxx.xxx.xxx", "placeholder"),
        ("your-host-here", "placeholder"),
        ("YOUR_IP", "placeholder"),
        ("{{ ip }}", "placeholder"),
        ("TBD", "placeholder"),
        ("0.0.0.0", "placeholder"),
        ("", "placeholder"),
        ("?", "placeholder"),
        ("203.0.113.l", "invalid"),
        ("203.0.113.9:40123->22", "invalid"),
        ("300.1.1.1", "invalid"),
        ("1.2.3", "invalid"),
        ("0.1.2.3", "invalid"),
        ("239.1.1.1", "invalid"),
        ("-oProxyCommand=x", "invalid"),
        ("a b", "invalid"),
        ("a..b", "invalid"),
        ("2001:::1", "invalid"),
        ("x;reboot", "invalid"),
        ("a" * 64, "invalid"),
    ],
)
def test_a_host_is_classified_by_its_name_or_address(host, kind):
    assert address.kind(host) == kind


@pytest.mark.parametrize(
    "target, parts",
    [
        ("203.0.113.5", (None, "203.0.113.5", None)),
        ("root@203.0.113.5", ("root", "203.0.113.5", None)),
        ("root@203.0.113.5:2222", ("root", "203.0.113.5", 2222)),
        ("node.example:22", (None, "node.example", 22)),
        ("gpu-box:22", (None, "gpu-box", 22)),
        ("2001:db8::1", (None, "2001:db8::1", None)),
        ("[2001:db8::1]:22", (None, "2001:db8::1", 22)),
        ("user@[2001:db8::1]", ("user", "2001:db8::1", None)),
        ("odd@user@host", ("odd@user", "host", None)),
        ("[2001:db8::1]x", (None, "[2001:db8::1]x", None)),
    ],
)
def test_an_ssh_target_is_split_into_user_host_and_port(target, parts):
    assert address.split_ssh_target(target) == parts


@pytest.mark.parametrize(
    "text, expected",
    [
        ("203.0.113.1:8770", ("203.0.113.1", 8770)),
        ("[2001:db8::1]:1", ("2001:db8::1", 1)),
        ("node.example.:8770", ("node.example.", 8770)),
    ],
)
def test_host_and_port_are_split_and_joined(text, expected):
    assert address.split_host_port(text) == expected
    assert address.join_host_port(*expected) == text


def test_a_host_without_a_port_gets_the_default_port():
    assert address.split_host_port(" node ", 8770) == ("node", 8770)
    assert address.split_host_port("[2001:db8::1]", 8770) == ("2001:db8::1", 8770)


@pytest.mark.parametrize(
    "text, reason",
    [
        ("", "is not host:port"),
        ("None", "is not host:port"),
        ("node:0", "is not host:port"),
        ("node:65536", "is not host:port"),
        ("node:\u0661", "is not host:port"),
        ("2001:db8::1:8770", "is not host:port"),
        ("[nonsense]:1", "does not contain a valid host name"),
        ("-oProxyCommand=x:1", "does not contain a valid host name"),
        ("a b:1", "does not contain a valid host name"),
        ("x;reboot:1", "does not contain a valid host name"),
    ],
)
def test_an_invalid_address_is_refused_with_the_reason(text, reason):
    with pytest.raises(ValueError, match=reason):
        address.split_host_port(text)


@pytest.mark.parametrize(
    "text, expected",
    [
        ("100.64.0.1:8770", True),
        ("[fd7a:115c:a1e0::5]:8770", True),
        ("100.64.0.1", True),
        ("node.tailnet.ts.net:8770", True),
        ("203.0.113.1:8770", False),
        ("nonsense?", False),
    ],
)
def test_a_tailscale_address_is_recognized_with_and_without_a_port(text, expected):
    assert address.is_tailscale(text) is expected


def test_an_ip_address_is_distinguished_from_a_name():
    assert address.is_ip_address("203.0.113.1") and address.is_ip_address("2001:db8::1")
    assert not address.is_ip_address("node.example") and not address.is_ip_address("1.2.3")
