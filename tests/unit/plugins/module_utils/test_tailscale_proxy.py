# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with userspace Tailscale reaches other nodes through the proxy of its tailscaled."""

import socket

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import http, socks


@pytest.mark.parametrize(
    ("words", "url"),
    [
        ("--tun=userspace-networking --socks5-server=localhost:1055", "socks5://127.0.0.1:1055"),
        ("-socks5-server :1080 -tun userspace-networking", "socks5://127.0.0.1:1080"),
        ("--socks5-server=localhost:1055", None),
        ("--tun=userspace-networking", None),
    ],
)
def test_the_proxy_is_read_from_the_daemons_command_line(tmp_path, words, url):
    (tmp_path / "7").mkdir()
    (tmp_path / "7/comm").write_text("tailscaled\n")
    (tmp_path / "7/cmdline").write_text("\0".join(["tailscaled", *words.split(), ""]))
    assert socks.tailscale_proxy(str(tmp_path)) == url


def test_a_proxy_that_is_down_says_nothing_about_the_other_node(monkeypatch):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setattr(socks, "tailscale_proxy", lambda: f"socks5://127.0.0.1:{closed.getsockname()[1]}")
        result = http.try_connect("100.64.0.1:8770", 1)
    assert (result.opened, result.refused) == (False, False)
    assert "proxy is not listening" in result.error
