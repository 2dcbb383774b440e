# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real processes of the stand-in, on loopback."""

from __future__ import annotations

import http.client
import json
import os
import shutil
import subprocess
import sys
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import view as _cluster_view
from ansible_collections.ringrift.p2p.tests.support.ports import LIMIT, free_ports

FIELDLIKE = Path(__file__).resolve().parents[1] / "fixtures/fieldlike"
SCALE = 0.01


def ask(port, path="/status", timeout=30):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    try:
        connection.request("GET", path)
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


def send(port, path, body):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    try:
        connection.request("POST", path, json.dumps(body))
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


def until(condition, limit=LIMIT):
    deadline = time.monotonic() + limit
    while True:
        try:
            value = condition()
        except (OSError, http.client.HTTPException):
            value = None
        if value:
            return value
        assert time.monotonic() < deadline, f"it did not happen within {limit} s"
        time.sleep(0.05)


class Lab:
    """Nodes of the stand-in below one folder. They play the earlier RingRift, unless `is_today` is set."""

    def __init__(self, folder, voters, hosts, is_today=False):
        self.left_out = ("__pycache__",) if is_today else ("__pycache__", "access_policy.py")
        self.folder = folder
        self.voters = voters
        self.hosts = hosts
        self.processes = {}
        self.ports = {}

    def root(self, name):
        root = self.folder / name
        if not root.exists():
            shutil.copytree(str(FIELDLIKE / "ai_service"), str(root), ignore=shutil.ignore_patterns(*self.left_out))
            # The addresses that are built in are those of a cluster.
            built_in = root / "scripts" / "p2p" / "managers" / "initialization_manager.py"
            built_in.write_text(built_in.read_text(encoding="utf-8").replace('"100.64.', '"127.64.'), encoding="utf-8")
            (root / "config").mkdir()
            hosts = "".join(
                "  {}:\n{}".format(host, "".join("    {}: {}\n".format(*item) for item in entry.items()))
                for host, entry in self.hosts.items()
            )
            text = "hosts:\n{}p2p_voters:\n{}".format(hosts, "".join(f"  - {voter}\n" for voter in self.voters))
            (root / "config" / "distributed_hosts.yaml").write_text(text, encoding="utf-8")
            self.ports[name] = free_ports(1, beside=2)[0]
        return root

    def launch(self, name, *arguments, **environment):
        root = self.root(name)
        # The start asks lsof, which a test machine need not have.
        tools = self.folder / "tools"
        tools.mkdir(exist_ok=True)
        (tools / "lsof").write_text("#!/bin/sh\nexit 1\n", encoding="utf-8")
        (tools / "lsof").chmod(0o755)
        base = {key: value for key, value in os.environ.items() if not key.startswith(("RINGRIFT_", "P2P_"))}
        mark = f"mark-{os.getpid()}-{self.folder.name}"
        base.update(
            {
                "PATH": f"{tools}:{os.environ['PATH']}",
                "PYTHONPATH": str(root),
                "PYTHONDONTWRITEBYTECODE": "1",
                "RINGRIFT_FIELDLIKE_SCALE": str(SCALE),
                "RINGRIFT_FIELDLIKE_MARK": mark,
                # Its package may be installed.
                "RINGRIFT_RAFT_ENABLED": "false",
            },
            **environment,
        )
        words = [
            sys.executable,
            "scripts/p2p_orchestrator.py",
            "--node-id",
            name,
            "--host",
            "127.0.0.1",
            "--port",
            str(self.ports[name]),
            "--advertise-host",
            "127.0.0.1",
            *arguments,
        ]
        with open(str(self.folder / (name + ".log")), "ab") as stream:
            process = subprocess.Popen(
                words, cwd=str(root), env=base, stdin=subprocess.DEVNULL, stdout=stream, stderr=stream
            )
        self.processes.setdefault(name, []).append(process)
        return process

    def up(self, name):
        until(lambda: ask(self.ports[name], "/health"))

    def start(self, name, *arguments, **environment):
        process = self.launch(name, *arguments, **environment)
        self.up(name)
        return process

    def peers(self, *names):
        for name in names:
            self.root(name)
        return ",".join(f"127.0.0.1:{self.ports[name]}" for name in names)

    def said(self, name):
        return (self.folder / (name + ".log")).read_text(encoding="utf-8")

    def views(self, names, window):
        """What the nodes say over a window, as the collection samples it."""
        samples = {name: [] for name in names}
        for number in range(3):
            time.sleep(window / 2 if number else 0)
            for name in names:
                try:
                    samples[name].append(
                        {"time": time.time(), "status": ask(self.ports[name]), "health": None, "error": None}
                    )
                except OSError as exc:
                    samples[name].append({"time": time.time(), "status": None, "health": None, "error": str(exc)})
        return {name: _cluster_view.view_from_samples(name, list_of) for name, list_of in samples.items()}

    def claim(self, name, pid, age):
        path = self.root(name) / "data" / "coordination" / "p2p_supervisor.json"
        path.parent.mkdir(parents=True, exist_ok=True)
        checked = (datetime.now(timezone.utc).replace(tzinfo=None) - timedelta(seconds=age)).isoformat() + "Z"
        path.write_text(
            json.dumps({"managed_by": "manual", "pid": pid, "started_at": checked, "last_health_check": checked}),
            encoding="utf-8",
        )
        return path

    def end(self):
        for processes in self.processes.values():
            for process in processes:
                process.kill()
                process.wait()


@pytest.fixture
def lab(tmp_path):
    made = Lab(tmp_path, ["a", "b", "c"], {"a": {}, "b": {}, "c": {}})
    yield made
    made.end()
