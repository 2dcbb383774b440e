# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A home folder with a checkout, and a launchd agent whose orchestrator is slow to stop.

`launchctl` is the stand-in, unless REAL_LAUNCHD is set. The workflow's job on macOS sets it, and also
MAC_ADDRESS, because macOS treats loopback differently from the addresses that a real Mac has in the hosts file.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import plistlib
import shutil
import socket
import subprocess
import sys
import time
import urllib.request

from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _launchd

STAND_IN = pathlib.Path(__file__).resolve().parents[2] / "fixtures/fieldlike/macos.py"
IS_REAL = bool(os.environ.get("REAL_LAUNCHD"))
ADDRESS = os.environ.get("MAC_ADDRESS") or "127.0.0.1"
TOKEN, VARIABLE = "a-secret-of-the-cluster", "RINGRIFT_IS_COORDINATOR"
# Like RingRift's, it leads if its hosts file or its variable says so at its start, and remembers that until a reset.
ORCHESTRATOR = """
import http.server, json, os, pathlib, signal, socketserver, subprocess, sys, threading, time
import library

def main():
    name, port, started = sys.argv[2], int(sys.argv[4]), time.time()
    library.start()
    signal.signal(signal.SIGTERM, lambda *_: threading.Timer(2, os._exit, [0]).start())
    forced, hosts = pathlib.Path("forced"), pathlib.Path("config/distributed_hosts.yaml").read_text()
    if f"preferred_leader: {name}" in hosts or os.environ.get("RINGRIFT_IS_COORDINATOR") == "true":
        forced.touch()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self, status=200):
            role = "leader" if forced.exists() else "follower"
            body = {"node_id": name, "role": role, "uptime_seconds": time.time() - started, "code": library.CODE}
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps({**body, "pid": os.getpid()}).encode())

        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            if self.path == "/train":
                subprocess.Popen([sys.executable, "-c", "import time; time.sleep(60)", "train.py"])
            elif self.headers["Authorization"] != "Bearer " + pathlib.Path("token").read_text():
                return self.do_GET(401)
            else:
                forced.unlink(missing_ok=True)
            self.do_GET()

        def log_message(self, *_arguments):
            pass

    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer(("127.0.0.1", port), Handler).serve_forever()

if __name__ == "__main__":
    main()
"""
# `ps -A` only lists the processes with this Mac's home. Otherwise, another test's processes would count as its own.
OWN_PS = """#!/bin/sh
[ "$1" = -A ] || exec {ps} "$@"
shift
exec {ps} -p "$$$(grep -lsxzF 'HOME={home}' /proc/[0-9]*/environ | cut -d/ -f3 | sed 's/^/,/' | tr -d '\\n')" "$@"
"""


def wait_until(condition, seconds=40):
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition did not come true in time"
        time.sleep(0.1)
    return result


def library(code, start="pass"):
    return f"CODE = {code!r}\ndef start():\n    {start}\n"


class DummyMac:
    def __init__(self, folder, monkeypatch):
        with socket.create_server(("127.0.0.1", 0)) as server:
            self.port = server.getsockname()[1]
        self.name, self.home, self.origin = f"mac-{self.port}", folder / "home", folder / "origin"
        self.folder = self.home / "Ring Rift/ai-service"
        self.hosts_file = self.folder / "config/distributed_hosts.yaml"
        self.plist = self.home / f"Library/LaunchAgents/com.ringrift.p2p-test-{self.port}.plist"
        self.service = _launchd.Service(self.plist.stem, str(self.plist))
        self._calls = folder / "calls"
        monkeypatch.setenv("HOME", str(self.home))
        monkeypatch.setenv("LAUNCHD_STATE", str(folder / "launchd"))
        monkeypatch.setenv("PATH", str(folder / "bin"), prepend=os.pathsep)
        self.launchctl = self.write(folder / "bin/launchctl", "")
        self.write(folder / "stand-in/launchctl", STAND_IN.read_text())
        self._program = "/bin/launchctl" if IS_REAL else f"{sys.executable} -S {folder}/stand-in/launchctl"
        self.before_each_call("")
        if os.path.exists("/proc/self/environ"):
            self.write(folder / "bin/ps", OWN_PS.format(home=self.home, ps=shutil.which("ps")))

        self.write(self.home / ".gitconfig", "[user]\nname = Ada\nemail = ada@example.com\n")
        self.write(self.origin / "ai-service/scripts/p2p_orchestrator.py", ORCHESTRATOR)
        self.write(self.origin / ".gitignore", "config\nforced\ntoken\n*.log\n__pycache__\n")
        self.git("init", "-qb", "main", folder=self.origin)
        self.first_commit = self.push(library("first"))
        self.git("clone", "-q", str(self.origin), str(self.folder.parent), folder=folder)
        self.write(self.hosts_file, f"preferred_leader: {self.name}\n")
        os.utime(self.hosts_file, (1e9, 1e9))
        self.write(self.folder / "token", TOKEN)
        self.write_agent()

    def before_each_call(self, script):
        self.launchctl.write_text(
            f'#!/bin/sh\n[ $1 = print ] || echo $1 >>"{self._calls}"\n{script}\nexec {self._program} "$@"\n'
        )

    def write_agent(self, **variables):
        agent = {
            "Label": self.service.label,
            "WorkingDirectory": str(self.folder),
            "ProgramArguments": [
                *(sys.executable, "-B", "scripts/p2p_orchestrator.py"),
                *("--node-id", self.name, "--port", str(self.port)),
            ],
            "EnvironmentVariables": {"RINGRIFT_CLUSTER_AUTH_TOKEN_FILE": str(self.folder / "token"), **variables},
            "RunAtLoad": True,
            "KeepAlive": True,
            "ThrottleInterval": 1,
            "StandardOutPath": str(self.folder / "out.log"),
            "StandardErrorPath": str(self.folder / "errors.log"),
        }
        self.write(self.plist, plistlib.dumps(agent).decode()).chmod(0o600)

    def log_in(self):
        """Load the agent, and return the PID of its orchestrator."""
        self.service.load()
        pid = wait_until(self.health)["pid"]
        self._calls.write_text("")
        return pid

    def close(self):
        self.before_each_call("")
        if self.service.status():
            self.service.unload()

    @staticmethod
    def write(path, text):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def git(self, *arguments, folder=None):
        command = ["git", "-C", str(folder or self.folder), *arguments]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

    def push(self, text):
        """Commit another library on the remote, and return the commit."""
        self.write(self.origin / "ai-service/scripts/library.py", text)
        self.git("add", ".", folder=self.origin)
        self.git("commit", "-qm", "Change the library", folder=self.origin)
        return self.git("rev-parse", "HEAD", folder=self.origin)

    def head(self):
        return self.git("rev-parse", "HEAD")

    def health(self, path="/health", data=None):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with (
            contextlib.suppress(OSError, ValueError),
            opener.open(f"http://127.0.0.1:{self.port}{path}", data, 5) as reply,
        ):
            return json.load(reply)
        return {}

    def calls(self):
        """Return the subcommands of `launchctl` that have changed something since the login."""
        return self._calls.read_text().split() if self._calls.exists() else []

    def variable(self):
        return plistlib.loads(self.plist.read_bytes())["EnvironmentVariables"].get(VARIABLE)
