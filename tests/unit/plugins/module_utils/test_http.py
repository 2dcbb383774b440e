# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import json
import os
import socket
import subprocess
import sys
import threading
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import http as _http
from ansible_collections.ringrift.p2p.tests.support import web


@pytest.fixture
def server():
    """Answers by path: {path: (status, body bytes | dict | callable writing to the handler)}; keeps the questions."""

    def respond(request):
        running.asked.append((request.command, request.path, dict(request.headers), request.body))
        status, answer = running.paths.get(request.path, (404, b""))
        # These responses have no Content-Length.
        content = answer if callable(answer) or isinstance(answer, bytes) else json.dumps(answer).encode()
        return status, content if callable(content) else lambda stream: stream.write(content)

    with web.serving(respond) as running:
        running.paths, running.asked = {}, []
        yield running


@pytest.mark.parametrize("address", ["a:0", "a:65536", "a:x", "", ":8770", "a b", "2001:db8::zz"])
def test_an_invalid_address_is_an_error_text(address):
    status, body, problem = _http.get_json(address, "/health", 1)
    assert (status, body) == (None, None) and ("host" in problem or "IPv6" in problem)


@pytest.mark.parametrize(
    ("response", "kind"),
    [
        ((200, {}), None),
        ((404, {}), "other"),
        ((200, b"timed out"), "other"),
        ((500, {"error": "timed out"}), "server_error"),
        ((503, b"Connection refused"), "server_error"),
    ],
)
def test_the_kind_of_an_error_does_not_depend_on_the_words_of_the_response(server, response, kind):
    server.paths["/health"] = response
    assert _http.get(server.address, "/health", 60).error_kind == kind


def test_a_sample_has_the_kind_of_its_error():
    with socket.create_server(("127.0.0.1", 0)) as blocked, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        silent, refusing = (f"127.0.0.1:{sock.getsockname()[1]}" for sock in (blocked, closed))
        assert api.sample_node([silent], 0.2)["error_kind"] == "timed_out"
        assert api.sample_node([refusing], 5)["error_kind"] == "port_closed"
        assert api.sample_node([silent, refusing], 0.2)["error_kind"] == "timed_out"


def test_the_token_is_only_sent_to_this_machine(server):
    server.paths["/health"] = (200, {"healthy": True})
    server.paths["/election/reset"] = (200, {"transferred": True})
    assert _http.get_json(server.address, "/health", 60) == (200, {"healthy": True}, None)
    told = _http.post_json(server.address, "/election/reset", {"to": "b"}, 60, "s3cret")
    assert told == (200, {"transferred": True}, None)
    asked, told = server.asked
    assert "s3cret" not in str(asked)
    assert told[0] == "POST" and told[2]["Authorization"] == "Bearer s3cret" and json.loads(told[3]) == {"to": "b"}
    with pytest.raises(ValueError, match="not sent to another machine"):
        _http.post_json("203.0.113.5:8770", "/election/reset", {}, 60, "s3cret")


def test_a_proxy_of_the_environment_is_not_used(server, monkeypatch):
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    server.paths["/health"] = (200, {"healthy": True})
    assert _http.get_json(server.address, "/health", 60)[0] == 200


def test_an_error_status_keeps_its_body(server):
    server.paths["/status"] = (401, {"error": "unauthorized"})
    status, body, problem = _http.get_json(server.address, "/status", 60)
    assert status == 401 and body == {"error": "unauthorized"} and problem.endswith("responded with status 401")


@pytest.mark.parametrize("answer", [b"", b"<html>", b"[1]", b"\xff\xfe", b'{"a":' * 100000])
def test_an_answer_without_a_json_object_is_an_error(server, answer):
    server.paths["/health"] = (200, answer)
    status, body, problem = _http.get_json(server.address, "/health", 60)
    assert status == 200 and body is None and problem


def test_an_endless_answer_is_cut_off(server, monkeypatch):
    monkeypatch.setattr(_http, "MAXIMUM_BODY", 1000)
    server.paths["/status"] = (200, b" " * 2000 + b"{}")
    assert "larger than the limit of 1000 bytes" in _http.get_json(server.address, "/status", 60)[2]


@pytest.mark.parametrize("part", [b" ", b"HTTP/1.1 200 OK\r\n", b"HTTP/1.1 200 OK\r\n\r\n", b""])
def test_a_server_that_answers_byte_by_byte_times_out(part):
    """Whichever part of its answer a server draws out: status line, headers, body; or it says nothing at all."""

    over = threading.Event()

    def drip(listening):
        connection = listening.accept()[0]
        with connection, contextlib.suppress(OSError):
            connection.sendall(part)
            while not over.wait(0.05):
                if part:
                    connection.sendall(b"x-" if part.endswith(b"OK\r\n") else b" ")

    with socket.create_server(("127.0.0.1", 0)) as listening:
        threading.Thread(target=drip, args=(listening,), daemon=True).start()
        began = time.monotonic()
        status, body, problem = _http.get_json(f"127.0.0.1:{listening.getsockname()[1]}", "/status", 0.4)
        took = time.monotonic() - began
        over.set()
    assert body is None and "timed out" in problem and took < 60


def test_a_name_that_is_not_found_in_time_is_no_answer(monkeypatch):
    over = threading.Event()

    def slow(host, port, type, flags=0):
        if flags:
            raise socket.gaierror("no address")
        over.wait()

    monkeypatch.setattr(socket, "getaddrinfo", slow)
    # It returns, though the name is never found.
    assert "the name lookup timed out" in _http.get_json("node.example", "/health", 0.3)[2]
    over.set()


def test_a_refused_connection_is_an_error_text():
    assert _http.get_json("127.0.0.1:1", "/health", 1)[:2] == (None, None)
    opened, problem, refused, kind = _http.try_connect("127.0.0.1:1", 1)
    assert not opened and "127.0.0.1:1" in problem and refused and kind == "port_closed"


def test_tcp_tells_an_open_port(server):
    assert _http.try_connect(server.address, 60) == (True, None, False, None)


def test_addresses_of_a_node_are_tried_in_order(server):
    server.paths["/status"] = (200, {"node_id": "a"})
    sample = api.sample_node(["127.0.0.1:1", server.address], 60)
    assert sample["status"] == {"node_id": "a"} and sample["error"] is None


@pytest.mark.parametrize(
    ("status", "code", "leader", "requests"),
    [({}, 200, "mac", 2), ({}, 500, None, 2), ({"leader_id": "b"}, 200, "b", 1)],
    ids=["cached gap", "health fails", "no gap"],
)
def test_a_cached_status_without_a_leader_is_completed_from_health(server, monkeypatch, status, code, leader, requests):
    monkeypatch.setattr(api, "_LEADER_QUERY_TIMEOUT", 60)
    server.paths["/status"] = (200, {"role": "follower", **status})
    server.paths["/health"] = (code, {"leader_id": "mac"})
    sample = api.reduce_sample(api.sample_node([server.address], 60))
    assert (sample["answers"], sample["leader_id"], len(server.asked)) == (True, leader, requests)


def test_health_is_asked_where_status_is_refused(server):
    server.paths["/status"] = (401, {})
    server.paths["/health"] = (200, {"node_id": "a"})
    sample = api.sample_node([server.address], 60)
    assert sample["status"] is None and sample["health"] == {"node_id": "a"} and "401" in sample["error"]


def test_all_nodes_of_a_round_are_asked_at_once(server):
    # Nobody gets an answer before the last one has asked.
    everybody = threading.Barrier(6, timeout=60)
    server.paths["/status"] = (200, lambda stream: (everybody.wait(), stream.write(b"{}")))
    made = api.sample_round({**{name: [server.address] for name in "abcdef"}, "gone": []}, 60)
    assert all(made["nodes"][name]["status"] == {} for name in "abcdef")
    assert (
        sorted(made["nodes"]) == ["a", "b", "c", "d", "e", "f", "gone"]
        and made["nodes"]["gone"]["error"] == "no address known"
    )


def test_faults_of_endpoints_and_the_default_port():
    assert _http.validate_endpoints({"a": ["x:1", "y"], "b": []}) == []
    assert len(_http.validate_endpoints({"a": "x:1", "b": ["x:y", "z:0"]})) == 3
    assert _http.with_port({"a": ["x", "x:1", "[::1]"]}, 8775) == {"a": ["x:8775", "x:1", "[::1]:8775"]}


def test_the_token_of_a_file(tmp_path):
    (tmp_path / "token").write_text("s3cret\n")
    assert _http.read_token(str(tmp_path / "token")) == "s3cret"
    (tmp_path / "token").write_text("n3w\ns3cret\n")
    assert _http.read_token(str(tmp_path / "token")) == "n3w"
    (tmp_path / "token").write_text("\n")
    assert _http.read_token(str(tmp_path / "token")) is None
    assert _http.read_token(str(tmp_path / "none")) is None and _http.read_token(None) is None


@pytest.mark.skipif(os.geteuid() != 0, reason="it needs a network namespace")
def test_the_token_goes_to_an_own_address_but_not_to_a_neighbour():
    program = f"""from {_http.__package__} import http
print(http.is_own("198.51.100.1:8770"), http.is_own("198.51.100.2:8770"), http.is_own("203.0.113.1:8770"))"""
    setup = "ip link set lo up; ip address add 198.51.100.1/32 dev lo; sysctl -qw net.ipv4.ip_nonlocal_bind=1"
    command = ["unshare", "--net", "sh", "-c", f'{setup}; exec "$0" -c "$1"', sys.executable, program]
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    assert subprocess.check_output(command, env=environment, text=True) == "True False False\n"
