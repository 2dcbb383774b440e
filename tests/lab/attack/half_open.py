# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Holds thousands of connections half-open and measures how long `/health` takes meanwhile.

half_open.py [--connections 5000] [--seconds 60] [--bound 1.0]   against three voters of its own, on loopback; exit 1 if
the 99th percentile is not below the bound or one question stays without an answer
"""

from __future__ import annotations

import argparse
import json
import os
import random
import resource
import selectors
import socket
import subprocess
import sys
import tempfile
import time

REPOSITORY = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
# Nothing, a piece of a header, and one to which a byte is added again and again.
PIECES = (b"", b"GET /health HTTP/1.1\r\nHost: x\r\n", b"POST /heartbeat HTTP/1.1\r\nX-Slow: ")


def hold(host: str, port: int, connections: int, seconds: float) -> None:
    """Keep `connections` open, opening anew what is closed; prints how many were opened in all."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, max(soft, connections + 100)), hard))
    watched, opened, end = selectors.DefaultSelector(), 0, time.monotonic() + seconds
    held: dict = {}
    while time.monotonic() < end:
        for _unused in range(min(500, connections - len(held))):
            attempt = socket.socket()
            attempt.setblocking(False)
            attempt.connect_ex((host, port))
            piece = PIECES[opened % len(PIECES)]
            opened += 1
            held[attempt] = piece
            watched.register(attempt, selectors.EVENT_WRITE if piece else selectors.EVENT_READ)
        for key, _unused_events in watched.select(0.01):
            sock = key.fileobj
            try:
                if key.events == selectors.EVENT_WRITE:
                    sock.send(held[sock])
                    watched.modify(sock, selectors.EVENT_READ)
                    continue
                if sock.recv(4096):
                    continue
            except OSError:
                pass
            watched.unregister(sock)
            sock.close()
            del held[sock]
        for sock in random.sample(list(held), min(20, len(held))):
            try:
                if held[sock] is PIECES[2]:
                    sock.send(b"x")
            except OSError:
                continue
    print(opened)


def ask(host: str, port: int, timeout: float = 60.0) -> float | None:
    """Seconds that `GET /health` took over a connection of its own, None without an answer."""
    began = time.monotonic()
    try:
        with socket.create_connection((host, port), timeout) as connection:
            connection.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
            answer = b""
            while piece := connection.recv(65536):
                answer += piece
    except OSError:
        return None
    return time.monotonic() - began if answer.startswith(b"HTTP/1.1 200 ") and b'"node_id"' in answer else None


def attack(host: str, port: int, connections: int, seconds: float) -> dict:
    """`{opened, answers, failed, p50, p99, max}`: connections that the attacker opened, and seconds until an answer."""
    attacker = subprocess.Popen(
        [sys.executable, os.path.abspath(__file__), "--hold", host, str(port), str(connections), str(seconds)],
        stdout=subprocess.PIPE,
    )
    taken, failed = [], 0
    while attacker.poll() is None:
        found = ask(host, port)
        if found is None:
            failed += 1
        else:
            taken.append(found)
        time.sleep(0.02)
    taken.sort()
    return {
        "opened": int(attacker.communicate()[0] or 0),
        "answers": len(taken),
        "failed": failed,
        "p50": taken[len(taken) // 2],
        "p99": taken[int(len(taken) * 0.99)],
        "max": taken[-1],
    }


def main() -> int:
    """The long form, on a cluster of its own."""
    if sys.argv[1:2] == ["--hold"]:
        hold(sys.argv[2], int(sys.argv[3]), int(sys.argv[4]), float(sys.argv[5]))
        return 0
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--connections", type=int, default=5000)
    parser.add_argument("--seconds", type=float, default=60.0)
    parser.add_argument("--bound", type=float, default=1.0, help="seconds that the 99th percentile must stay below")
    options = parser.parse_args()
    sys.path.append(os.path.join(REPOSITORY, "tests", "unit", "orchestrator"))
    sys.path.insert(0, os.path.join(REPOSITORY, "playbooks", "collections"))
    from ansible_collections.ringrift.p2p.tests.unit.isolation import own_network
    from real_cluster import Cluster

    own_network()
    names = ["v1", "v2", "v3"]
    with tempfile.TemporaryDirectory() as folder, Cluster(folder, names, names) as cluster:
        # As the unit gives it.
        cluster.descriptors = min(65536, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
        cluster.form()
        found = attack("127.0.0.1", cluster.ports["v1"], options.connections, options.seconds)
        found["log_lines"] = len(cluster.log("v1").splitlines())
        cluster.wait(cluster.joined)
    print(json.dumps(found))
    return int(found["p99"] >= options.bound or found["failed"] > 0)


if __name__ == "__main__":
    sys.exit(main())
