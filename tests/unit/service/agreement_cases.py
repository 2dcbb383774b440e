# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of cases on which the diagnosis, the gate, the lock guard and the keeper must agree.

The processes are real. `test_in_namespace.py` runs this file as PID 1.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._locks import scanner
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import probe_runner
from ansible_collections.ringrift.p2p.plugins.module_utils._service import dependents, job_processes, local_processes
from ansible_collections.ringrift.p2p.plugins.module_utils._service import options as service_options
from ansible_collections.ringrift.p2p.plugins.module_utils._service.local_node import local_node
from ansible_collections.ringrift.p2p.plugins.module_utils._service.restart import Restart
from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper
from ansible_collections.ringrift.p2p.tests.unit.service.keeper_cases import until

# Responds to every request, and runs the shell command in CHILD.
PROGRAM = """
import argparse, http.server, os, socket, subprocess
parser = argparse.ArgumentParser()
parser.add_argument("--host", default="0.0.0.0")
parser.add_argument("--port", type=int)
options = parser.parse_known_args()[0]
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"healthy": true, "node_id": "a"}')
class Server(http.server.HTTPServer):
    address_family = socket.AF_INET6 if ":" in options.host else socket.AF_INET
    def server_bind(self):
        if ":" in options.host:
            self.socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
        self.socket.bind(self.server_address)
server = Server((options.host, options.port), Handler)
exec(os.environ.get("CHILD", ""))
open("ready", "w").close()
server.serve_forever()
"""
SLEEP = "import time; time.sleep(600)"


class Node:
    def __init__(self):
        with socket.create_server(("127.0.0.1", 0)) as server:
            self.port = server.getsockname()[1]

    def run(self, arguments, child=""):
        command = [sys.executable, *shlex.split(arguments), "--port", str(self.port)]
        environment = {**os.environ, "CHILD": child, "PATH": f"{os.getcwd()}:{os.environ['PATH']}"}
        process = subprocess.Popen(command, env=environment, stderr=subprocess.DEVNULL)
        until(lambda: os.path.exists("ready"))
        return process.pid

    def observe(self):
        return probe_runner.observe({"node_id": "a", "port": self.port, "probes": ["processes", "view"]})


@pytest.fixture
def node(tmp_path_factory, monkeypatch):
    assert os.environ.get("IN_OWN_PID_NAMESPACE"), "run this file through test_in_namespace.py"
    # A folder that is named after the test could contain one of the words that mark a job.
    folder = tmp_path_factory.mktemp("node")
    monkeypatch.chdir(folder)
    (folder / "scripts").mkdir()
    for name in ("p2p_orchestrator", "test_p2p_orchestrator", "p2p_orchestrator_old", "other"):
        (folder / f"scripts/{name}.py").write_text(PROGRAM)
    yield Node()
    for pid in procfs.pids():
        process = procfs.process(pid)
        if process and process.cwd == str(folder) and pid != os.getpid():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        ("scripts/p2p_orchestrator.py", True),
        ("-u -X faulthandler -W ignore scripts/p2p_orchestrator.py", True),
        ("-uWignore -- scripts/p2p_orchestrator.py", True),
        ("--check-hash-based-pycs never scripts/p2p_orchestrator.py", True),
        ("-m scripts.p2p_orchestrator", True),
        ("-umscripts.p2p_orchestrator", True),
        ("scripts/test_p2p_orchestrator.py", False),
        ("-m scripts.test_p2p_orchestrator", False),
        ("scripts/p2p_orchestrator_old.py", False),
        ("scripts/other.py scripts/p2p_orchestrator.py", False),
        ("-m scripts.other scripts/p2p_orchestrator.py", False),
        ("-c 'import scripts.p2p_orchestrator' p2p_orchestrator.py", False),
    ],
)
def test_what_an_orchestrator_is(node, arguments, expected):
    pid = node.run(arguments)
    verdicts = {
        "diagnosis": node.observe()["running"]["pid"] == pid,
        "gate": [process.pid for process in local_processes.orchestrators(node.port, "ringrift-p2p")] == [pid],
        "keeper": keeper.find_orchestrator(node.port) == pid,
    }
    assert verdicts == dict.fromkeys(verdicts, expected)


@pytest.mark.parametrize(
    "options",
    ["", "--host 0.0.0.0", "--host 127.0.0.2", "--host=127.0.0.3", "--host 127.0.0.2 --host 127.0.0.4", "--host ::"],
)
def test_where_an_orchestrator_listens(node, options):
    if "::" in options and not pathlib.Path("/proc/net/if_inet6").exists():
        pytest.skip("this machine has no IPv6")
    pid = node.run(f"scripts/p2p_orchestrator.py {options}")
    socket.create_connection(keeper.address_of(pid), 5).close()
    assert keeper.is_port_taken(node.port) and scanner.orchestrator_responds(node.port)
    assert node.observe()["health"]["node_id"] == "a"
    parameters = service_options.with_defaults(manager="on_start", node_id="a", port=node.port, voters=[])
    gate = Restart(parameters, local_node(parameters)).node
    gate.inspect()
    assert gate.voters.health()[0]["node_id"] == "a" and gate.voters.endpoints["a"] == [gate.voters.own_address]


def popen(*command, **options):
    return f"subprocess.Popen({list(command)!r}, **{options!r})"


@pytest.mark.parametrize(
    ("child", "when_new", "when_old"),
    [
        ("", None, None),
        (popen(sys.executable, "-c", SLEEP, "train-model"), "training", "training"),
        (popen(sys.executable, "-c", SLEEP, "run_gpu_cmaes.py", start_new_session=True), None, "other"),
        (popen("sleep", "600"), None, "other"),
        (popen("sh", "-c", "sleep 600; true"), None, "other"),
        (popen("sh", "-c", "timeout 600 nvidia-smi 600; true"), None, None),
        (popen("sh", "-c", f"{sys.executable} -c '{SLEEP}' selfplay; true"), "selfplay", "selfplay"),
        (popen("sh", "loop.sh"), None, "other"),
        (popen("rsync", "600"), None, None),
        (popen("tailscaled", "600"), None, None),
        (popen("nvidia-smi", "600"), None, None),
        ("from multiprocessing import resource_tracker; resource_tracker.ensure_running()", None, None),
        ("from multiprocessing import forkserver; forkserver.ensure_running()", None, None),
        ("os.dup2((log := subprocess.Popen(['cat'], stdin=-1)).stdin.fileno(), 1)", None, None),
    ],
)
def test_what_a_job_is(node, monkeypatch, child, when_new, when_old):
    for name in ("rsync", "tailscaled", "nvidia-smi"):
        shutil.copy(shutil.which("sleep"), name)
    pathlib.Path("loop.sh").write_text("while :; do sleep 0.1; done\n")
    pid = node.run("scripts/p2p_orchestrator.py", child)
    time.sleep(0.5)
    for min_seconds, kind in ((600.0, when_new), (0.3, when_old)):
        monkeypatch.setattr(job_processes, "MIN_SECONDS", min_seconds)
        expected, jobs = {kind: 1} if kind else {}, local_processes.running_jobs([pid])
        assert job_processes.count_jobs(jobs) == expected
        assert {name: count for name, count in node.observe()["jobs"].items() if count} == expected
        assert {job.pid for job in jobs} <= dependents.ProcessTable()._jobs
    # The keeper may spare more than the gate promises, but never less.
    assert keeper.has_jobs(pid) or not when_old
    if "_tracker" in child or "'tailscaled'" in child:
        assert not keeper.has_jobs(pid)


def test_a_long_transfer_is_a_job(node, monkeypatch):
    shutil.copy(shutil.which("sleep"), "rsync")
    pid = node.run("scripts/p2p_orchestrator.py", popen("rsync", "600"))
    monkeypatch.setattr(job_processes, "MIN_SECONDS", -1.0)
    monkeypatch.setattr(job_processes, "MIN_TRANSFER_SECONDS", -1.0)
    assert job_processes.count_jobs(job_processes.running([pid])) == {"other": 1}


def test_the_other_children_of_a_supervisor_are_not_jobs(node, monkeypatch):
    monkeypatch.setattr(job_processes, "MIN_SECONDS", -1.0)
    assert not job_processes.running([node.run("scripts/other.py", popen("sleep", "600"))])


def test_a_job_of_any_name_still_counts_after_the_keeper_has_adopted_it(node, monkeypatch):
    monkeypatch.setattr(job_processes, "MIN_SECONDS", -1.0)
    os.mkdir("ringrift")
    shutil.copy(keeper.__file__, "ringrift/keeper")
    start = pathlib.Path("ringrift/start")
    start.write_text(f"#!/bin/sh\nexec {sys.executable} scripts/p2p_orchestrator.py --port {node.port}\n")
    start.chmod(0o755)
    command = [sys.executable, os.path.abspath("ringrift/keeper"), str(start.absolute())]
    subprocess.Popen(command, env={**os.environ, "CHILD": popen("sleep", "600")})
    until(lambda: os.path.exists("ready"))
    (orchestrator,) = local_processes.orchestrators(node.port, "ringrift-p2p")
    jobs = job_processes.running([orchestrator.pid])
    os.kill(orchestrator.pid, signal.SIGKILL)
    until(lambda: procfs.start_ticks(orchestrator.pid) is None)
    assert [job.kind for job in jobs] == ["other"]
    assert job_processes.running([]) == [jobs[0]._replace(started_at=pytest.approx(jobs[0].started_at, abs=0.1))]
