# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What who sees the traffic or reaches the port can do, and what a change of the secrets costs: real processes."""

from __future__ import annotations

import asyncio
import base64
import os
import signal
import socket
import sys
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
from capture import Capture
from real_cluster import LIMIT, REPOSITORY, Cluster
from ringrift_node._node import signing
from ringrift_p2p import authentication

sys.path.append(os.path.join(REPOSITORY, "tests", "lab", "attack"))
import half_open

pytestmark = pytest.mark.slow

VOTERS = ["v1", "v2", "v3"]
REFUSALS = ("unsigned", "other_key", "forged", "other_addressee", "out_of_time", "replayed", "other_token", "slow")
TOKEN, PASSWORD = "8PZ5vYw0tokentokentoken", "nX3passwordpasswordpassword"


def forms(secret):
    """A secret as it is, and as it could be disguised."""
    raw = secret.encode()
    return {
        raw,
        base64.b64encode(raw).rstrip(b"="),
        base64.urlsafe_b64encode(raw),
        raw.hex().encode(),
        urllib.parse.quote(raw).encode(),
    }


def write(path, *lines):
    with open(path, "w", encoding="utf-8") as stream:
        stream.write("\n".join(lines) + "\n")


def seen_enough(capture):
    """Whether enough was said to look for secrets in it, and to say again."""
    wire = b"\0".join(capture.streams().values())
    posts = [request for _port, request in capture.requests() if request.startswith(b"POST ")]
    return wire.count(b"POST /relay/heartbeat") > 5 and wire.count(b"X-RingRift-Signature: ") > 50 < len(posts)


def send_raw(port, request):
    """Send these bytes. Return the status of the response, or the reason why there is none."""
    try:
        with socket.create_connection(("127.0.0.1", port), LIMIT) as connection:
            connection.sendall(request)
            answer = connection.recv(64)
    except OSError as error:
        return repr(error)
    return int(answer.split(b" ")[1]) if answer.startswith(b"HTTP/") else f"no response: {answer!r}"


@pytest.mark.skipif(os.geteuid() != 0, reason="capturing packets needs root")
def test_the_traffic_holds_no_secret_and_no_captured_request_counts_again(tmp_path):
    names = VOTERS + ["worker", "nat"]
    entries = {"nat": {"force_relay_mode": True, "nat_blocked": True, "relay_primary": "v1", "relay_secondary": "v2"}}
    with Cluster(tmp_path, names, VOTERS, entries, {"nat": ["--advertise-port", "9"]}, token=TOKEN) as cluster:
        write(tmp_path / "password", PASSWORD)
        ports = list(cluster.ports.values())
        with Capture(ports + [port + 1 for port in ports]) as capture:
            cluster.start()
            cluster.wait(lambda: all(cluster.get(name, "/health", token=None).get("healthy") for name in names))
            old = cluster.get("worker", "/health", token=None)["leader_id"]
            # Handing over is a change, too; it is the tools' own way on this host that shows the token.
            cluster.kill(old, signal.SIGTERM)
            cluster.start(old)
            cluster.wait(lambda: cluster.get(old, "/health", token=None).get("healthy"))
            cluster.wait(lambda: seen_enough(capture), what="more than 50 messages on the wire")
        wire = b"\0".join(capture.streams().values())
        for secret in (TOKEN, PASSWORD):
            for form in forms(secret):
                assert form not in wire
        captured = [(port, request) for port, request in capture.requests() if request.startswith(b"POST ")]
        # Each to whom it was sent, and to another one; again and again.
        attempts = [(port, request) for own, request in captured for port in (own, ports[0])]
        attempts = (attempts * (1 + 10000 // len(attempts)))[:10000]
        with ThreadPoolExecutor(8) as pool:
            statuses = list(pool.map(lambda attempt: send_raw(*attempt), attempts))
        assert {status: statuses.count(status) for status in set(statuses)} == {401: 10000}
        assert sum(cluster.counter(name, "replayed") for name in names) > 1000
        # A node that starts anew has forgotten what it saw; what was said to its former life is worth nothing.
        cluster.kill("worker")
        cluster.start("worker")
        cluster.wait(lambda: cluster.get("worker", "/health", token=None).get("healthy"))
        own = [request for port, request in captured if port == cluster.ports["worker"]]
        assert own and {send_raw(cluster.ports["worker"], request) for request in own} == {401}
        cluster.wait(lambda: cluster.joined(*VOTERS, "worker"))


def test_a_change_of_token_and_password_in_two_phases_refuses_no_request(tmp_path):
    names = VOTERS + ["w1", "w2"]
    with Cluster(tmp_path, names, VOTERS, token="old token") as cluster:
        write(tmp_path / "password", "old password")
        for name in names:
            cluster.environment[name] = {
                "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": str(tmp_path / name / "token"),
                "RINGRIFT_P2P_ELECTION_PASSWORD_FILE": str(tmp_path / name / "password"),
            }
            write(tmp_path / name / "token", "old token")
            write(tmp_path / name / "password", "old password")
        cluster.form()

        def refused():
            return {
                (name, event): count
                for name in names
                for event in (*REFUSALS, "refused_by_peers")
                for count in [cluster.counter(name, event)]
                if count
            }

        for phase in (["new {}", "old {}"], ["new {}"]):
            for name in names:
                assert refused() == {}
                for secret in ("token", "password"):
                    write(tmp_path / name / secret, *(line.format(secret) for line in phase))
                cluster.kill(name, signal.SIGTERM)
                # The others keep a leader meanwhile.
                rest = [other for other in VOTERS if other != name]
                cluster.wait(lambda rest=rest: cluster.leader(*rest) in rest, what="the others to have a leader")
                cluster.start(name)
                cluster.wait(cluster.joined)
                cluster.wait(lambda: cluster.get(cluster.leader())["voters_alive"] == 3)
        cluster.token = "new token"
        assert refused() == {}
        assert cluster.request("v1", "/state", b"{}", token="old token")[0] == 401


@pytest.mark.parametrize("descriptors", [256, 4096])
def test_half_open_connections_keep_nobody_out(tmp_path, descriptors):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        cluster.descriptors = descriptors
        cluster.form()
        found = half_open.attack("127.0.0.1", cluster.ports["v1"], connections=1000, seconds=6)
        # How long an answer takes is bounded in the long form, on a quiet machine.
        assert found["opened"] >= 1000 and found["failed"] == 0 and found["answers"], found
        cluster.wait(lambda: cluster.counter("v1", "half_open_dropped") >= 800)
        assert len(cluster.log("v1").splitlines()) < 200
        cluster.wait(cluster.joined)
        # Whoever says nothing has no descriptor for long.
        cluster.wait(lambda: len(os.listdir(f"/proc/{cluster.processes['v1'].pid}/fd")) < 100)


def test_a_body_that_does_not_come_is_not_waited_for(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS) as cluster:
        cluster.start("v1")
        cluster.wait(lambda: cluster.get("v1", "/health") != {})
        for header in (b"", b"X-RingRift-Signature: 1 k s v1 l 5 n b m\r\n", b"Authorization: Bearer wrong\r\n"):
            with socket.create_connection(("127.0.0.1", cluster.ports["v1"]), LIMIT) as connection:
                connection.sendall(
                    b"POST /heartbeat HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n" + header + b"\r\n"
                )
                began = time.monotonic()
                assert b" 401 " in connection.recv(100)
                while connection.recv(4096):
                    pass
                assert time.monotonic() - began < authentication.BODY_SECONDS


def test_without_a_token_nobody_outside_is_listened_to(tmp_path):
    with Cluster(tmp_path, VOTERS, VOTERS, token="") as cluster:
        refused = cluster.run("v1", "--host", "0.0.0.0")
        assert refused.returncode == 2 and "--insecure-public" in refused.stderr and "0.0.0.0" in refused.stderr
        told = cluster.run(
            "v1",
            "--host",
            "0.0.0.0",
            environment={"RINGRIFT_P2P_INSECURE_PUBLIC": "1", "RINGRIFT_P2P_HEARTBEAT": "soon"},
        )
        assert "--insecure-public" not in told.stderr and "RINGRIFT_P2P_HEARTBEAT" in told.stderr
        cluster.form()
        assert cluster.get("v1", "/health")["signing"] is None


@pytest.mark.parametrize(
    "peer, own, outcome",
    [
        ("127.0.0.1", "127.0.0.1", None),
        ("::1", "::1", None),
        ("::ffff:127.0.0.1", "::ffff:127.0.0.1", None),
        ("198.51.100.7", "198.51.100.7", None),
        ("198.51.100.8", "198.51.100.7", "token_in_clear"),
        ("100.64.0.8", "100.64.0.7", "token_in_clear"),
        ("fe80::1%eth0", "fe80::2%eth0", "token_in_clear"),
    ],
)
def test_the_token_in_clear_counts_on_this_host_alone(peer, own, outcome):
    ends = {"peername": (peer, 1), "sockname": (own, 8770)}
    request = SimpleNamespace(
        method="POST",
        headers={"Authorization": "Bearer shared"},
        raw_path="/state",
        transport=SimpleNamespace(get_extra_info=ends.get),
        can_read_body=False,
    )
    door = authentication.Door("me", ["shared"])
    if outcome is None:
        assert asyncio.run(door.enter(request)) is None
    else:
        with pytest.raises(signing.Refused, match=outcome):
            asyncio.run(door.enter(request))
