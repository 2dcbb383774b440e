# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark's link delays what it relays, shares its bandwidth, and counts the bytes."""

import socket
import time

import pytest
from ansible_collections.ringrift.p2p.tools.bench import delayed_link


def test_all_nodes_share_the_bandwidth_and_an_idle_link_saves_none_up():
    direction = delayed_link.Direction(0.04, 20e6)
    arrivals = [direction.arrival(node, 250_000, now) for node, now in (("a", 0.0), ("b", 0.0), ("a", 5.0))]
    assert arrivals == pytest.approx([0.14, 0.24, 5.14])
    assert direction.bytes_by_node == {"a": 500_000, "b": 250_000}


def test_a_first_response_takes_two_round_trips_and_a_reset_ends_the_connection():
    link, began = delayed_link.Link(0.08, 20e6), time.monotonic()
    with (
        socket.create_server(("127.0.0.1", 0)) as node,
        socket.create_connection(("127.0.0.1", link.listen("a", node.getsockname())), 30) as client,
    ):
        client.sendall(b"ping")
        with node.accept()[0] as server:
            server.sendall(server.recv(4) + b"!")
            assert client.recv(5) == b"ping!"
            assert time.monotonic() - began >= 0.16
            assert (link.up.bytes_by_node, link.down.bytes_by_node) == ({"a": 4}, {"a": 5})
            link.reset()
            assert client.recv(1) == b""
