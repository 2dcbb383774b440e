#!/usr/bin/env python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A stand-in for the orchestrator of the field, with its command line, files, answers and faults. It does no work; see
the README.

It needs its own folder in PYTHONPATH, as that one does.
"""

from __future__ import annotations

import argparse
import hmac
import http.client
import importlib.util
import json
import os
import random
import re
import signal
import socket
import subprocess
import sys
import threading
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from scripts.p2p import leadership, processes, supervisor
from scripts.p2p.jobs import KINDS, Jobs
from scripts.p2p.managers import initialization_manager
from scripts.p2p.mesh import Mesh

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
VERSION = "fieldlike-1"
LARGEST_BODY = 8 * 1024 * 1024
HOSTS = "config/distributed_hosts.yaml"
RAFT_RECORD = os.path.join(ROOT, "data", "raft_work_queue.dump")


def log(text):
    """One line on standard error."""
    print("{} [p2p] {}".format(time.strftime("%Y-%m-%d %H:%M:%S"), text), file=sys.stderr, flush=True)


def read(path):
    """The text of a file; empty where it can't be read."""
    try:
        with open(path, encoding="utf-8") as stream:
            return stream.read()
    except (OSError, UnicodeDecodeError):
        return ""


def load_env_local():
    """Variables of .env.local that the environment does not set yet."""
    for line in read(os.path.join(ROOT, ".env.local")).splitlines():
        match = re.match(r"^\s*(?:export\s+)?([A-Z][A-Z0-9_]*)=(.*)$", line)
        # Since February 2026 this one counts in the process's own environment alone.
        if match and match.group(1) != "RINGRIFT_IS_COORDINATOR":
            os.environ.setdefault(match.group(1), match.group(2).strip().strip("\"'"))


def number(name, default):
    """A setting of the stand-in itself."""
    return float(os.environ.get("RINGRIFT_FIELDLIKE_" + name) or default)


# Every wait is given in the field's seconds, and takes this part of them.
SCALE = number("SCALE", 1.0)
# A peer's copy of the hosts file replaces the own one when it is so many seconds newer.
NEWER = number("NEWER_SECONDS", 60.0)
# The part of its answers that count a job too many, for each kind.
PHANTOMS = 1 / 12


def identity(given):
    """The node's name, from where the field looks for it."""
    default = re.search(r"^NODE_ID=[\"']?([^\"'\s]+)", read("/etc/default/ringrift-p2p"), re.MULTILINE)
    return (
        given
        or read("/etc/ringrift/node-id").strip()
        or os.environ.get("RINGRIFT_NODE_ID")
        or (default.group(1) if default else "")
        or socket.gethostname()
    )


def hosts_file(path):
    """({host: {key: text}}, voters, preferred leader) of a distributed_hosts.yaml, by a line-wise look."""
    hosts, voters, section, host, preferred = {}, [], None, None, None
    for line in read(path).splitlines():
        line = re.sub(r"\s+#.*$", "", line.rstrip())
        top = re.match(r"^(\w+):\s*(.*)$", line)
        if top:
            section, host = top.group(1), None
            if section == "preferred_leader":
                preferred = top.group(2).strip().strip("\"'") or None
            if section == "p2p_voters":
                voters += [name.strip().strip("\"'") for name in top.group(2).strip("[]").split(",") if name.strip()]
        elif section == "hosts" and re.match(r"^  [\w.-]+:\s*$", line):
            host = line.strip().rstrip(":")
            hosts[host] = {}
        elif section == "hosts" and host and re.match(r"^    \w+:", line):
            key, _colon, value = line.strip().partition(":")
            hosts[host][key] = value.strip().strip("\"'")
        elif section == "p2p_voters" and line.strip().startswith("- "):
            voters.append(line.strip()[2:].strip().strip("\"'"))
    # Voters that are marked offline are dropped.
    voters = [name for name in voters if hosts.get(name, {}).get("status") != "offline"]
    return hosts, voters, preferred


def hosts_path(given):
    """The hosts file that is read: below the path given, else, as the field does for most purposes, its own."""
    told = os.path.join(given or ROOT, HOSTS)
    return told if os.path.exists(told) else os.path.join(ROOT, HOSTS)


def truth(text):
    """Whether a variable or a value of the file says yes."""
    return str(text or "").strip().lower() in ("1", "true", "yes", "on")


def request(address, path, body, token, timeout):
    """The answer of a node as a dict. Raises OSError or ValueError."""
    url = urllib.parse.urlsplit(address if "://" in address else "http://" + address)
    connection = (http.client.HTTPSConnection if url.scheme == "https" else http.client.HTTPConnection)(
        url.hostname, url.port or 8770, timeout=timeout
    )
    headers = {"Content-Type": "application/json", **({"Authorization": "Bearer " + token} if token else {})}
    try:
        connection.request(
            "POST" if body is not None else "GET", path, json.dumps(body) if body is not None else None, headers
        )
        answer = connection.getresponse()
        content = answer.read(LARGEST_BODY)
    except http.client.HTTPException as exc:
        raise OSError(str(exc)) from exc
    finally:
        connection.close()
    if answer.status != 200:
        raise OSError(f"{address} answers {answer.status}")
    decoded = json.loads(content)
    if not isinstance(decoded, dict):
        raise ValueError(f"{address} answers something else")
    return decoded


def parser():
    """The command line of the field."""
    result = argparse.ArgumentParser(description="P2P orchestrator (stand-in)")
    for name in ("node-id", "advertise-host", "peers", "relay-peers", "ringrift-path", "auth-token", "storage-type"):
        result.add_argument("--" + name, default="")
    result.add_argument("--host", default="0.0.0.0")
    result.add_argument("--port", type=int, default=8770)
    result.add_argument("--advertise-port", type=int, default=0)
    for name in (
        "require-auth",
        "supervised",
        "kill-duplicates",
        "force-takeover",
        "no-zombie-check",
        "skip-port-check",
        "ignore-supervisor",
        "force-supervisor",
        "managed-by-master-loop",
        "training-only",
    ):
        result.add_argument("--" + name, action="store_true")
    return result


def split(text):
    """The entries of a list with commas."""
    return [item.strip() for item in text.split(",") if item.strip()]


class Node:
    """The running node: the mesh and what connects it."""

    def __init__(self, options):
        self.options = options
        self.scale = SCALE
        self.node_id = identity(options.node_id)
        self.hosts, voters, preferred = hosts_file(hosts_path(options.ringrift_path))
        voters = split(os.environ.get("RINGRIFT_P2P_VOTERS", "")) or voters
        self.entry = self.hosts.get(self.node_id, {})
        # Forcing the relay is looked up below the path that was given, and nowhere else.
        given, _voters, _preferred = hosts_file(os.path.join(options.ringrift_path or ROOT, HOSTS))
        self.forced_relay = truth(given.get(self.node_id, {}).get("force_relay_mode"))
        self.state = leadership.State(self.node_id, os.environ.get("RINGRIFT_P2P_STATE_DIR") or "p2p_state")
        if preferred == self.node_id:
            self.state.force()
        for pid in () if leadership.KIND else processes.end_orphaned_jobs():
            log(f"ended orphaned job {pid}")
        self.jobs = Jobs(ROOT, os.environ.get("RINGRIFT_FIELDLIKE_JOBS", ""))
        self.token = (
            options.auth_token
            or os.environ.get("RINGRIFT_CLUSTER_AUTH_TOKEN", "")
            or read(os.environ.get("RINGRIFT_CLUSTER_AUTH_TOKEN_FILE", "")).strip()
        )
        self.peers, self.relays = split(options.peers), split(options.relay_peers)
        self.lock = threading.Lock()
        self.ending, self.hung = threading.Event(), threading.Event()
        self._status = (0.0, b"")
        self.blocked_until = 0.0
        host = self.advertised()
        coordinator = truth(os.environ.get("RINGRIFT_IS_COORDINATOR"))
        raft = (
            self.node_id in voters
            and importlib.util.find_spec("pysyncobj") is not None
            and truth(os.environ.get("RINGRIFT_RAFT_ENABLED", "true"))
        )
        # The preferred leader of the file that it read at its start also takes the lead again after a reset.
        insists = coordinator or preferred == self.node_id
        self.leadership = leadership.Leadership(
            self.node_id, self.state, insists, RAFT_RECORD if raft else None, voters, time.time(), self.scale
        )
        idle = (
            self.entry.get("role") == "coordinator"
            or coordinator
            or (self.entry.get("selfplay_enabled") == "false" and self.entry.get("training_enabled") == "false")
        )
        own = {
            "node_id": self.node_id,
            "version": VERSION,
            "nat_blocked": truth(self.entry.get("nat_blocked")),
            "has_gpu": self.entry.get("gpu", "none") != "none",
            "capabilities": [] if idle else ["selfplay", "training"],
            "raft": raft,
        }
        self.mesh = Mesh(
            self.node_id,
            (host, options.advertise_port or int(os.environ.get("VAST_TCP_PORT_8770") or 0) or options.port),
            self.scale,
            voters,
            own,
            time.time(),
        )

    def advertised(self):
        """The address that others are told: the overlay's where the file has one, unless something says otherwise."""
        overlay = self.entry.get("tailscale_ip", "")
        if self.options.advertise_host:
            return self.options.advertise_host
        if overlay and not truth(os.environ.get("RINGRIFT_PREFER_PUBLIC_IP")):
            return overlay
        return (
            self.entry.get("p2p_public_host")
            or self.entry.get("ssh_host", "").rpartition("@")[2]
            or socket.gethostname()
        )

    def await_overlay(self):
        """Waits up to 90 s for the overlay where the file names an address in it, with the port still closed."""
        overlay = self.entry.get("tailscale_ip", "")
        if not overlay or self.options.advertise_host or truth(os.environ.get("RINGRIFT_PREFER_PUBLIC_IP")):
            return
        deadline = time.time() + 90 * self.scale
        while time.time() < deadline and not self.ending.is_set():
            try:
                with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
                    probe.bind((overlay, 0))
                return
            except OSError:
                self.ending.wait(min(1.0, self.scale))
        log(f"Tailscale address {overlay} did not come up")

    def through_relay(self, address):
        """Whether heartbeats to this address go through it as a relay: the very same text in both lists, https, or
        forced by the file.
        """
        return (address in self.peers and address in self.relays) or address.startswith("https://") or self.forced_relay

    def dial(self, address):
        """One heartbeat to one address; whether it was answered."""
        relay = self.through_relay(address)
        with self.lock:
            said = self.mesh.record()
        try:
            answer = request(
                address, "/relay/heartbeat" if relay else "/heartbeat", said, self.token, max(1.0, 10 * self.scale)
            )
            self.adopt_hosts(address, answer.get("hosts_modified"))
            own, records = dict(answer["self"]), {name: dict(record) for name, record in dict(answer["peers"]).items()}
        except (OSError, ValueError, KeyError, TypeError):
            return False
        with self.lock:
            now = time.time()
            self.mesh.reached(own, now)
            self.mesh.told(records, now, relay)
            if relay:
                self.mesh.relay_via = own["node_id"]
        return True

    def run(self):
        """Keeps the node in the mesh until it ends."""
        next_bootstrap = time.time()
        shuffled = random.Random(self.node_id)
        with ThreadPoolExecutor(max_workers=8) as pool:
            while not self.ending.wait(max(0.05, self.scale)):
                now = time.time()
                with self.lock:
                    due = [
                        "{}:{}".format(self.mesh.peers[name]["host"], self.mesh.peers[name]["port"])
                        for name in self.mesh.due(now)
                    ]
                    fresh = [
                        "{}:{}".format(self.mesh.peers[name]["host"], self.mesh.peers[name]["port"])
                        for name in self.mesh.fresh(now)
                    ]
                    self.mesh.elect(self.leadership.leads(self.mesh.raft(now), now), now)
                for address in due:
                    pool.submit(self.dial, address)
                if now >= next_bootstrap:
                    pool.submit(self.bootstrap, fresh, shuffled)
                    with self.lock:
                        # What a node behind a relay knows of others, it knows from there.
                        next_bootstrap = now + self.mesh.pause() / (2 if self.mesh.relay_via else 1)

    def bootstrap(self, cached, shuffled):
        """A round: six addresses at most, up to the first that answers; and a heartbeat at every relay."""
        relays = [address for address in self.peers if self.through_relay(address)]
        for address in relays:
            self.dial(address)
        if len(cached) >= 2 and not relays:
            return
        own = {f"{self.mesh.host}:{self.mesh.port}"}
        for address in initialization_manager.candidates([] if len(cached) < 2 else cached, self.peers, own, shuffled):
            if address in relays or self.dial(address):
                return

    def counts(self):
        """How many jobs of each kind it reports: now and then one too many, because its searches find each other."""
        return {kind: self.jobs.count(kind) + (random.random() < PHANTOMS) for kind in KINDS}

    def health(self):
        """The body of /health."""
        with self.lock:
            return {**self.mesh.health(time.time()), **self.counts()}

    def status(self):
        """The body of /status, up to five seconds old."""
        with self.lock:
            now = time.time()
            if now - self._status[0] > 5 * self.scale:
                said = self.mesh.status(now)
                said["forced_leader_override"] = self.state.forced
                said["self"].update(self.counts())
                self._status = (now, json.dumps(said).encode())
            return self._status[1]

    def reset_election(self):
        """POST /election/reset: a leader that was forced steps down; a coordinator soon forces itself again."""
        with self.lock:
            self.state.reset()
            self._status = (0.0, b"")
        return {"reset": True}

    def restart(self):
        """POST /admin/restart: the process begins anew, with its number, arguments and environment."""
        with open("/proc/self/cmdline", "rb") as stream:
            words = stream.read().split(b"\0")[:-1]
        threading.Timer(2 * self.scale, os.execv, (sys.executable, words)).start()
        return {"success": True}

    def hosts_copy(self):
        """The node's hosts file, as gossip hands it on: `{modified, text}`."""
        path = os.path.join(ROOT, HOSTS)
        try:
            return {"modified": os.stat(path).st_mtime, "text": read(path)}
        except OSError:
            return {"modified": 0.0, "text": ""}

    def adopt_hosts(self, address, modified):
        """Replaces the hosts file by a peer's copy, newer by over a minute; it is read at the next start."""
        path = os.path.join(ROOT, HOSTS)
        own = os.stat(path).st_mtime if os.path.exists(path) else 0.0
        if not isinstance(modified, (int, float)) or modified <= own + NEWER:
            return
        try:
            copy = request(address, "/gossip/hosts_file", {}, self.token, max(1.0, 10 * self.scale))
            with open(path + ".part", "w", encoding="utf-8") as stream:
                stream.write(copy["text"])
            os.utime(path + ".part", (copy["modified"], copy["modified"]))
            os.replace(path + ".part", path)
            log(f"hosts file replaced by the newer copy of {address}")
        except (OSError, ValueError, KeyError, TypeError):
            return

    def block(self):
        """Blocks the loop at random for up to so many seconds: every answer waits, so that probes time out."""
        longest = SCALE * number("BLOCK_SECONDS", 0.0)
        own = random.Random()
        while longest and not self.ending.wait(own.uniform(longest, 6 * longest)):
            self.blocked_until = time.monotonic() + own.uniform(0.0, longest)

    def await_turn(self):
        """What every answer of the main port waits for."""
        while self.hung.is_set() or time.monotonic() < self.blocked_until:
            # Requests pile up during a hang. If all of them polled, they would raise the machine's load.
            time.sleep(3600 if self.hung.is_set() else 0.05)

    def receive(self, path, body):
        """The answer to a heartbeat."""
        with self.lock:
            now = time.time()
            known = self.mesh.known()
            (self.mesh.relayed if path == "/relay/heartbeat" else self.mesh.heard)(body, now)
            return {"self": self.mesh.record(), "peers": known, "hosts_modified": self.hosts_copy()["modified"]}


POSTS = {
    "/heartbeat": lambda node, body: node.receive("/heartbeat", body),
    "/relay/heartbeat": lambda node, body: node.receive("/relay/heartbeat", body),
    "/election/reset": lambda node, _body: node.reset_election(),
    "/admin/restart": lambda node, _body: node.restart(),
    "/gossip/hosts_file": lambda node, _body: node.hosts_copy(),
}


def handler(node, side):
    """The request handler of the node's port, or of the `side` one, which stays green whatever happens."""

    class Handler(BaseHTTPRequestHandler):
        """GET and POST of the node."""

        protocol_version = "HTTP/1.1"
        timeout = 30

        def log_message(self, format, *args):
            """Says nothing."""

        def answer(self, code, body):
            content = body if isinstance(body, bytes) else json.dumps(body).encode()
            self.send_response(code)
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content)

        def do_GET(self):
            path = self.path.partition("?")[0]
            if not side:
                time.sleep(SCALE * number("LATE_SECONDS", 0.0))
                node.await_turn()
            if path == "/health":
                self.answer(200, {"healthy": True, "status": "ok"} if side else node.health())
            elif path == "/status" and not side:
                self.answer(200, node.status())
            elif path == "/status/parallelism" and not side:
                health = node.health()
                self.answer(200, {key: health[key] for key in ("node_id", "timestamp")})
            elif path in ("/relay/peers", "/relay/status", "/relay/health") and not side:
                with node.lock:
                    clients = [name for name, peer in node.mesh.peers.items() if peer["relay_via"] == node.node_id]
                self.answer(200, {"node_id": node.node_id, "peers": clients})
            else:
                self.answer(404, {"error": "not found"})

        def do_POST(self):
            if not side:
                node.await_turn()
            length = int(self.headers.get("Content-Length") or 0)
            content = self.rfile.read(min(length, LARGEST_BODY))
            given = self.headers.get("X-RingRift-Auth") or (self.headers.get("Authorization") or "").replace(
                "Bearer ", "", 1
            )
            if node.token and not hmac.compare_digest(given.encode(), node.token.encode()):
                self.answer(401, {"error": "unauthorized"})
                return
            if side or self.path not in POSTS:
                self.answer(404, {"error": "not found"})
                return
            try:
                body = json.loads(content)
                if not isinstance(body, dict):
                    raise ValueError("expected a JSON object")
            except ValueError as exc:
                self.answer(400, {"error": str(exc)})
                return
            self.answer(200, POSTS[self.path](node, body))

    return Handler


def serve(node, port, side):
    """A server in a thread of its own."""

    class Server(ThreadingHTTPServer):
        """Does not wait for connections when it closes."""

        daemon_threads = True
        block_on_close = False

        def handle_error(self, request, client_address):
            """Who asks and goes away before the answer is nobody's fault."""

    server = Server((node.options.host, port), handler(node, side))
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.1}, daemon=True).start()
    return server


def port_of(argv):
    """The port, read before arguments are parsed."""
    for index, word in enumerate(argv):
        value = (
            argv[index + 1]
            if word == "--port" and index + 1 < len(argv)
            else word.partition("=")[2]
            if word.startswith("--port=")
            else ""
        )
        if value.isdigit():
            return int(value)
    return 8770


def port_state(port):
    """What has the port: free, healthy or silent."""
    try:
        with socket.create_connection(("127.0.0.1", port), 1):
            pass
    except OSError:
        return "free"
    try:
        return "healthy" if request(f"127.0.0.1:{port}", "/health", None, "", 3).get("healthy") else "silent"
    except (OSError, ValueError):
        return "silent"


def kill_port_owner(port):
    """Kills what listens at the port and does not answer."""
    listening = set()
    for line in read("/proc/net/tcp").splitlines()[1:]:
        fields = line.split()
        if fields[3] == "0A" and int(fields[1].rpartition(":")[2], 16) == port:
            listening.add(f"socket:[{fields[9]}]")
    for name in os.listdir("/proc"):
        folder = f"/proc/{name}/fd"
        try:
            if (
                name.isdigit()
                and int(name) != os.getpid()
                and any(os.readlink(os.path.join(folder, item)) in listening for item in os.listdir(folder))
            ):
                log(f"killing unresponsive owner of port {port}: pid {name}")
                os.kill(int(name), signal.SIGKILL)
        except OSError:
            continue


def main(argv):
    """The start, in the order of the field; gives the exit status."""
    began = time.monotonic()
    load_env_local()
    port = port_of(argv)
    state = "free" if "--skip-port-check" in argv else port_state(port)
    if state == "healthy":
        log(f"P2P orchestrator already running on port {port}")
        return 0
    managed_by = "master_loop" if "--managed-by-master-loop" in argv else "manual"
    claimed = supervisor.holder(ROOT, time.time())
    if claimed and not {"--force-supervisor", "--force-takeover", "--ignore-supervisor"} & set(argv):
        log(f"Supervisor role already claimed by {claimed}; refusing to start")
        return 0
    if "--ignore-supervisor" not in argv:
        supervisor.write_claim(ROOT, managed_by, os.getpid(), time.time())
    if "--no-zombie-check" not in argv:
        # Without lsof on the machine the start crashes here, with the supervisor role claimed.
        subprocess.run(["lsof", "-t", "-i", f"tcp:{port}"], stdout=subprocess.DEVNULL, check=False)
    if state == "silent":
        kill_port_owner(port)
    if "--kill-duplicates" in argv:
        for pid in processes.kill_duplicates():
            log(f"killed duplicate pid {pid}")
    time.sleep(0.05)
    if supervisor.take_lock(ROOT) is None:
        log(f"Another P2P orchestrator holds {supervisor.LOCK}")
        return 1
    options = parser().parse_args(argv)

    node = Node(options)
    signal.signal(signal.SIGTERM, lambda *_signal: node.ending.set())
    signal.signal(signal.SIGINT, lambda *_signal: node.ending.set())
    # The event loop hangs, the process lives: for tests.
    signal.signal(signal.SIGUSR1, lambda *_signal: node.hung.set())
    node.await_overlay()
    node.ending.wait(6 * node.scale)
    if not node.ending.is_set():
        try:
            servers = [serve(node, options.port, False), serve(node, options.port + 2, True)]
        except OSError as exc:
            log(f"port {options.port}: {exc}")
            return 1
        log(f"{node.node_id} listens on port {options.port}")
        threading.Thread(target=node.block, daemon=True).start()
        node.run()
        for server in servers:
            server.shutdown()
            server.server_close()
    log("stopping")
    if 5 * SCALE < time.monotonic() - began < 25 * SCALE:
        # In the middle of its start it does not notice; after so long systemd kills it.
        time.sleep(90 * SCALE)
    time.sleep(SCALE * number("STOP_SECONDS", 15.0))
    supervisor.write_claim(ROOT, "none", 0, time.time())
    log("stopped")
    return 0


if __name__ == "__main__":
    status = main(sys.argv[1:])
    sys.stderr.flush()
    # Threads that still dial somebody do not keep a stopped node alive.
    os._exit(status)
