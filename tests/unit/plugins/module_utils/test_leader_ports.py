# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The probe of the leader's port, against servers on loopback."""

from __future__ import annotations

import contextlib
import socket
import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import leader_ports, probe_runner
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import PROXY_VARIABLE

# The whole reply of a proxy that has connected, which ends with its own address and port.
CONNECTED = b"\x05\x00\x00\x01" + bytes(6)


@pytest.fixture
def closed():
    """Return an address that refuses connections."""
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{bound.getsockname()[1]}"


@pytest.fixture
def listening():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield f"127.0.0.1:{server.getsockname()[1]}"


@pytest.fixture
def node(tmp_path, closed):
    observed = ObservedNode({"node_id": "worker", "port": int(closed.split(":")[1])}, Files())
    observed.folder = str(tmp_path)
    return observed


@contextlib.contextmanager
def proxy(*replies):
    """Run a SOCKS server that gives these replies on each connection. Yield its address and the requests."""
    requests = []

    def serve():
        with contextlib.suppress(OSError):
            while True:
                with server.accept()[0] as connection:
                    for reply in replies:
                        requests.append(connection.recv(999))
                        connection.sendall(reply)

    with socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=serve, daemon=True).start()
        yield f"127.0.0.1:{server.getsockname()[1]}", requests
        server.shutdown(socket.SHUT_RDWR)


def errors(node, *addresses):
    return leader_ports.probe(node, {"mac": addresses})["mac"]["errors"]


def test_one_open_address_is_enough(node, closed, listening):
    assert errors(node, closed, listening) == []
    assert [error.startswith(closed) for error in errors(node, closed)] == [True]


def test_an_address_that_only_the_orchestrator_knows_is_tried_too(node, closed, listening, monkeypatch):
    peer = {"host": "127.0.0.1", "port": int(listening.split(":")[1])}
    monkeypatch.setattr(api.http, "get_json", lambda *_arguments: (200, {"peers": {"mac": peer}}, None))
    # With a loopback address, the node would dial itself.
    assert errors(node, closed)
    monkeypatch.setattr(leader_ports.address, "kind", lambda _host: "private")
    assert errors(node, closed) == []
    peer["relay_via"] = "relay"
    assert errors(node, closed)


@pytest.mark.parametrize("source", ["environment", ".env.local"])
def test_the_orchestrator_s_proxy_is_used(node, closed, tmp_path, source):
    with proxy(b"\x05\x00", CONNECTED) as (address, requests):
        if source == "environment":
            node.environment = {PROXY_VARIABLE: f"socks5://{address}"}
        else:
            (tmp_path / source).write_text(f"{PROXY_VARIABLE}=socks5://{address}\n")
        assert errors(node, closed) == []
    assert requests[1] == b"\x05\x01\x00\x01\x7f\x00\x00\x01" + int(closed.split(":")[1]).to_bytes(2, "big")


@pytest.mark.parametrize(
    ("replies", "error"),
    [
        ([b"\x05\x02", b"\x01\x00", CONNECTED], ""),
        ([b"\x05\x02", b"\x01\x01"], "rejected the login"),
        ([b"\x05\x00", b"\x05\x04"], "SOCKS reply 4"),
        ([b""], "closed the connection"),
    ],
)
def test_the_proxy_s_reply_decides(node, closed, replies, error):
    with proxy(*replies) as (address, _requests):
        node.environment = {PROXY_VARIABLE: f"socks5://me:hunter2@{address}"}
        text = " ".join(errors(node, closed))
    assert bool(text) == bool(error)
    assert error in text
    assert "hunter2" not in text


def test_another_kind_of_proxy_gives_no_result(node, closed):
    node.environment = {PROXY_VARIABLE: f"http://{closed}"}
    assert leader_ports.probe(node, {"mac": [closed]}) == {}


def test_the_observation_has_the_result_for_every_leader_but_the_node_itself(tmp_path, closed, listening):
    options = {"node_id": "a", "path": str(tmp_path), "port": int(closed.split(":")[1]), "probes": ["candidates"]}
    observation = probe_runner.observe({**options, "leaders": {"a": [closed], "b": [listening]}})
    assert observation["leader_ports"] == {"b": {"addresses": [listening], "has_proxy": False, "errors": []}}
