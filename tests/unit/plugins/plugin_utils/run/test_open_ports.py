# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Orchestrators that accept the controller's commands without a token on a public address are one finding."""

from __future__ import annotations

import contextlib
import socket
import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api, http
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _open_ports
from ansible_collections.ringrift.p2p.tests.support.clusters import diagnose

HOSTS = b"hosts:\n  public: {ssh_host: 203.0.113.5}\n  tailscale: {ssh_host: 100.64.0.5}\n"
ADDRESS = "203.0.113.5:8770"


@pytest.mark.parametrize(
    ("requires_token", "firewall", "rejects", "is_probed", "is_open"),
    [
        (False, None, False, True, True),
        (False, False, False, True, True),
        (False, False, None, True, False),
        (False, False, True, True, False),
        (False, True, False, False, False),
        (True, False, False, False, False),
    ],
)
def test_a_port_is_open_if_the_controller_gets_through(
    monkeypatch, requires_token, firewall, rejects, is_probed, is_open
):
    probed = []
    monkeypatch.setattr(api, "rejects", lambda address, _timeout: probed.append(address) or rejects)
    observations = {
        name: {"requires_token": {name: requires_token}, "firewall": firewall, "candidates": {}}
        for name in ("public", "tailscale")
    }
    assert _open_ports.find(_parser.parse(HOSTS, "hosts.yaml"), observations) == (
        {"public": ADDRESS} if is_open else {}
    )
    assert probed == ([ADDRESS] if is_probed else [])


@pytest.mark.parametrize("lacks_route", [False, True])
@pytest.mark.parametrize("is_reached", [False, True])
def test_the_nodes_probes_only_count_if_the_controller_has_no_route(monkeypatch, lacks_route, is_reached):
    monkeypatch.setattr(api, "rejects", lambda _address, _timeout: None)
    monkeypatch.setattr(_open_ports, "_lacks_route", lambda _address: lacks_route)
    observations = {
        "public": {"requires_token": {"public": False}, "firewall": None, "candidates": {ADDRESS: {"health": True}}},
        "tailscale": {"requires_token": {}, "candidates": {ADDRESS: {"health": is_reached}}},
    }
    assert bool(_open_ports.find(_parser.parse(HOSTS, "hosts.yaml"), observations)) is (lacks_route and is_reached)


def test_open_ports_are_one_medium_finding_whose_remedy_lasts():
    findings = diagnose({}, open_ports={"gpu1": ADDRESS, "vast1": "203.0.113.6:8770"})["findings"]
    (finding,) = [item for item in findings if item["code"] == "PORT_OPEN"]
    assert (finding["severity"], len(finding["evidence"])) == ("medium", 2)
    assert "orchestrator_firewall: true" in finding["remedy"]


def unguarded(**changes):
    return {"node_id": "public", "requires_token": {"public": False}, "firewall": None, "candidates": {}, **changes}


@pytest.fixture
def dropping_address():
    """Return the address of a socket whose full queue drops further connections."""
    with socket.create_server(("127.0.0.1", 0), backlog=0) as server, contextlib.ExitStack() as stack:
        for _attempt in range(300):
            try:
                stack.enter_context(socket.create_connection(server.getsockname(), 0.2))
            except TimeoutError:
                break
        yield f"127.0.0.1:{server.getsockname()[1]}"


def test_the_timeout_passes_during_the_observation_and_not_again(monkeypatch, dropping_address):
    connect, has_timed_out = _open_ports.http.try_connect, threading.Event()

    def connect_once(*arguments):
        assert not has_timed_out.is_set(), "the port was dialled again"
        result = connect(*arguments)
        has_timed_out.set()
        return result

    monkeypatch.setattr(_open_ports, "TIMEOUT_SECONDS", 0.2)
    monkeypatch.setattr(_open_ports.http, "try_connect", connect_once)
    drops = _open_ports.start_attempt(dropping_address, "127.0.0.1")
    assert has_timed_out.wait(60)
    assert drops(unguarded())
    monkeypatch.setattr(api, "rejects", lambda *_arguments: pytest.fail("the port was probed again"))
    assert _open_ports.find(_parser.parse(HOSTS, "hosts.yaml"), {"public": unguarded()}, {"public"}) == {}


@pytest.mark.parametrize("guard", [{"firewall": True}, {"requires_token": {"public": True}}])
def test_no_run_waits_for_the_port_of_a_guarded_node(monkeypatch, guard):
    monkeypatch.setattr(http, "try_connect", lambda *_arguments: http.ConnectResult(False, error_kind="timed_out"))
    assert not _open_ports.start_attempt(ADDRESS, "203.0.113.5")(unguarded(**guard))


def test_a_port_that_accepts_the_connection_is_still_probed():
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert not _open_ports.start_attempt(f"127.0.0.1:{server.getsockname()[1]}", "127.0.0.1")(unguarded())


@pytest.mark.parametrize("address", [None, ADDRESS])
def test_no_other_machine_is_dialled_before_the_node_has_responded(monkeypatch, address):
    monkeypatch.setattr(http, "try_connect", lambda *_arguments: http.ConnectResult(False, error_kind="timed_out"))
    assert not _open_ports.start_attempt(address, "ssh5.example.net")(unguarded())
