# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Any number of nodes that answer with what was recorded, for playbooks that are really run.

Everything on the controller is real: inventory, modules built and sent, the door, the judgement, the report. Only the
connection is a stub, which answers `node_info` with the node's observation, a module that `says` names with that
(`MODULE` of all, `MODULE HOST` of one), and anything else as if nothing changed. Only `model_file` really runs, on
this machine's files.
"""

import json
import os
import pathlib
import resource
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import schema, work_folders
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import layout
from ansible_collections.ringrift.p2p.tests.support import healthy

CONNECTION = """
DOCUMENTATION = '''
name: recorded
short_description: Answers with what was recorded
description: Sends nothing anywhere.
options:
  folder:
    description: Where the answers and the log are.
    env: [{name: RECORDED_FOLDER}]
'''
import contextlib, os, subprocess, sys, time
from ansible import constants
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.connection import ConnectionBase

# Where the modules that Ansible builds are kept for the runs that follow; without it each run builds them anew.
built = os.environ.get("RECORDED_MODULES")
if built:
    with contextlib.suppress(FileExistsError):
        os.symlink(built, os.path.join(constants.DEFAULT_LOCAL_TMP, "ansiballz_cache"))

# The module that each entry point of a direct call stands for.
DIRECT = {
    "_cluster.health_wait": "cluster_health",
    "_cluster.lease_request": "restart_lease",
    "_observation.evidence": "node_evidence",
    "_observation.probe_runner": "node_info",
    "_release.checkout_request": "orchestrator_checkout",
    "_service.alive": "orchestrator_alive",
    "_service.config_request": "node_config",
    "_service.follow_request": "follow_leader",
    "_service.locks_request": "stale_locks",
    "_service.service_request": "orchestrator_service",
    "_service.watch_request": "orchestrator_watch",
}


class Connection(ConnectionBase):
    transport = "recorded"
    has_pipelining = True
    always_pipeline_modules = True

    def _connect(self):
        self._connected = True
        return self

    def exec_command(self, cmd, in_data=None, sudoable=True):
        folder, host = self.get_option("folder"), self._play_context.remote_addr
        said = os.listdir(os.path.join(folder, "says"))
        known = {"node_info", "run_pause", *(name.partition(" ")[0] for name in said)}
        looked = "paused.json" in cmd
        sent = [name for name in sorted(known) if b"modules." + name.encode() in (in_data or b"")]
        sent += [name for entry, name in DIRECT.items() if name in known and f'"{entry}"'.encode() in (in_data or b"")]
        name = "run_pause" if looked else next(iter(sent), "other")
        with open(os.path.join(folder, "log"), "a") as log:
            log.write(f"{host} {name}\\n")
        place = os.path.join(folder, "answers", host)
        if os.path.exists(place + ".slow"):
            time.sleep(8)
        if not os.path.exists(place):
            raise AnsibleConnectionFailure("no route to host")
        if looked:
            return int(bool({"run_pause", f"run_pause {host}"}.intersection(said))), b"", b""
        if b'"_node.model_copy"' in (in_data or b""):
            program = in_data.replace(b"/run/ringrift-p2p-code", os.path.join(folder, "code").encode())
            done = subprocess.run([sys.executable], input=program, capture_output=True)
            return done.returncode, done.stdout, done.stderr
        if name != "node_info":
            answer = next((answer for answer in (f"{name} {host}", name) if answer in said), None)
            place = answer and os.path.join(folder, "says", answer)
        if not place:
            return 0, b'{"changed": false, "ping": "pong"}', b""
        with open(place, "rb") as answer:
            return 0, answer.read(), b""

    def put_file(self, in_path, out_path):
        raise AnsibleConnectionFailure("nothing is sent")

    fetch_file = put_file

    def close(self):
        self._connected = False
"""
COUNTING = """
DOCUMENTATION = '''
name: counting
type: aggregate
short_description: Counts tasks for each host
description: Writes one line for each task that ran on a host, or was skipped there.
'''
import os
from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "counting"

    def _note(self, result, how):
        with open(os.path.join(os.environ["RECORDED_FOLDER"], "tasks"), "a") as log:
            log.write(f"{result._host.get_name()} {how} {result._task.get_name()}\\n")

    def v2_runner_on_ok(self, result):
        self._note(result, "ran")

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self._note(result, "ran")

    def v2_runner_on_unreachable(self, result):
        self._note(result, "ran")

    def v2_runner_on_skipped(self, result):
        self._note(result, "skipped")
"""


class Nodes:
    """A folder with an inventory of `count` nodes that answer as a healthy cluster does; `dead` ones do not answer."""

    def __init__(self, folder: pathlib.Path, count: int, dead: tuple[int, ...] = ()) -> None:
        self.folder = folder
        text = healthy.hosts_file(count)
        for name in ("inventory/group_vars", "answers", "says", "plugins/connection", "plugins/callback"):
            (folder / name).mkdir(parents=True, exist_ok=True)
        (folder / "inventory" / "distributed_hosts.yaml").write_text(text, encoding="utf-8")
        (folder / "inventory" / "p2p.yml").write_text("plugin: ringrift.p2p.distributed_hosts\n", encoding="utf-8")
        settings = {
            "ansible_connection": "recorded",
            "ansible_python_interpreter": "/usr/bin/python3",
            "ansible_become": False,
            "p2p_window": 2,
            "p2p_reports_directory": str(folder / "reports"),
            "p2p_networks_directory": str(folder / "networks"),
            "p2p_lease_path": str(folder / "lease"),
        }
        (folder / "inventory" / "group_vars" / "all.yml").write_text(json.dumps(settings), encoding="utf-8")
        (folder / "plugins" / "connection" / "recorded.py").write_text(CONNECTION, encoding="utf-8")
        (folder / "plugins" / "callback" / "counting.py").write_text(COUNTING, encoding="utf-8")
        for number, item in enumerate(healthy.cluster(text).values()):
            if number not in dead:
                answer = json.dumps({"changed": False, **item})
                (folder / "answers" / healthy.address(number)).write_text(answer, encoding="utf-8")

    def says(self, module: str, answer: dict, number: int | None = None) -> None:
        """What every node, or the one of that number, answers to a module from now on."""
        name = module if number is None else f"{module} {healthy.address(number)}"
        (self.folder / "says" / name).write_text(json.dumps({"changed": False, **answer}), encoding="utf-8")

    def runs_loop(self, number: int, work_folder: pathlib.Path) -> None:
        """Let a node report a running training loop, with the current state of this folder."""
        loop: schema.TrainingService = {
            "role": "loop",
            "pid": 900,
            "started_at": healthy.NOW,
            "uses_checkout": True,
            "unit": None,
            "is_enabled": False,
            "is_active": True,
            "result": None,
            "restarts": 0,
            "work": work_folders.read(Files(), str(work_folder), str(work_folder / layout.METRICS)),
            "last_lines": [],
            "declared": None,
        }
        path = self.folder / "answers" / healthy.address(number)
        response = json.loads(path.read_text(encoding="utf-8"))
        response["observation"]["services"] = [loop]
        path.write_text(json.dumps(response), encoding="utf-8")

    def run(self, *words: str, counting: bool = False, forks: int = 50, place: pathlib.Path = ROOT) -> dict:
        """Runs a program of Ansible in `place`: `{status, output, wall, cpu (seconds), memory (MB at its peak)}`."""
        for name in ("log", "tasks"):
            (self.folder / name).write_text("", encoding="utf-8")
        environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")},
            "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
            "ANSIBLE_CONNECTION_PLUGINS": str(self.folder / "plugins" / "connection"),
            "ANSIBLE_CALLBACK_PLUGINS": str(self.folder / "plugins" / "callback"),
            **({"ANSIBLE_CALLBACKS_ENABLED": "counting"} if counting else {}),
            "ANSIBLE_FORKS": str(forks),
            "ANSIBLE_LOCAL_TEMP": str(self.folder / "tmp"),
            "RECORDED_FOLDER": str(self.folder),
            "PYTHONHASHSEED": "0",
        }
        began, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
        done = subprocess.run(
            [sys.executable, "-m", "ansible", *words, "-i", str(self.folder / "inventory" / "p2p.yml")],
            cwd=str(place),
            env=environment,
            capture_output=True,
            text=True,
            check=False,
            stdin=subprocess.DEVNULL,
        )
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        return {
            "status": done.returncode,
            "output": done.stdout + done.stderr,
            "wall": time.monotonic() - began,
            "cpu": after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime,
            "memory": after.ru_maxrss / 1024,
        }

    def play(self, name: str, **more) -> dict:
        """Runs a playbook of the collection."""
        return self.run("playbook", str(ROOT / "playbooks" / f"{name}.yml"), **more)

    def ping(self, **more) -> dict:
        """`ansible p2p -m ping` on the same nodes."""
        return self.run("adhoc", "p2p", "-m", "ping", **more)

    def remote(self) -> list[list[str]]:
        """What was executed on nodes by the last run: [address, module]."""
        return [line.split() for line in (self.folder / "log").read_text().splitlines()]

    def tasks(self) -> list[list[str]]:
        """The tasks of the last run, if counted: [host, "ran" or "skipped", name]."""
        return [line.split(" ", 2) for line in (self.folder / "tasks").read_text().splitlines()]
