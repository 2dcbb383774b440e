# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator's surroundings for a training's whole life: a provider, SSH, his clone, his chat and his scheduler.

Without a cluster, the machines are empty, and the hosts file has only the keys of the manual's example.
"""

import contextlib
import dataclasses
import os
import re
import shlex
import sys

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import gpus
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.empty_machine import describe_origin
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Gpu, Gpus
from ansible_collections.ringrift.p2p.plugins.module_utils._release import installed
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import code
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _features
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule, _webhook
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _local_tailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _clone, _new_leader
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request._controller import Code
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller, trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import Machine
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work
from ansible_collections.ringrift.p2p.tests.support.training_scene import BASE, Scene

CHECK_SECONDS, WEBHOOK = 1800, "https://chat.example.org/hooks/made-up"
# OpenSSH prints these.
LOCKED_KEY = "root@{address}: Permission denied (publickey)."
REFUSED = "ssh: connect to host {address} port {port}: Connection refused"
OFFLINE = "ssh: connect to host {address} port {port}: Network is unreachable"
TIMEOUT = "ssh: connect to host {address} port {port}: Operation timed out"
NEW_HOST_KEY = (
    "@    WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED!     @\n"
    "Offending ED25519 key in /Users/operator/.ssh/known_hosts:3\n"
    "Host key for [{address}]:{port} has changed and you have requested strict checking.\n"
    "Host key verification failed."
)


@dataclasses.dataclass
class Rental:
    """A machine as its provider shows it."""

    address: str
    port: int = 22
    exists: bool = True
    has_new_host_key: bool = False
    # How much of its GPU's memory a program of the operator holds.
    held_mib: int = 0


class Life(Scene):
    """`first`, `second` and `spares` are the machines that can train."""

    def __init__(self, operator, patch, has_cluster):
        super().__init__(operator)
        self.has_cluster, self.spares, self.members = has_cluster, operator.workers[2:], []
        self.rentals = {name: Rental(f"192.0.0.{number + 1}") for number, name in enumerate(operator.nodes)}
        self.is_key_locked = self.is_offline = self.has_edited_loop = False
        self.head, self.unpushed, self.tags = self.cluster.newest_commit, set(), {}
        self.home, self.folder = self.cluster.folder / "operator", self.cluster.folder / "operator/ringrift.p2p"
        self._patch = patch
        (self.folder / "bin").mkdir(parents=True)
        (self.folder / "bin/ansible-playbook").touch()
        self._enter_folder()
        patch.setenv("HOME", str(self.home))
        patch.setattr(_local_tailscale, "read", lambda _entries: _local_tailscale.ControllerTailscale())
        patch.setattr(_webhook, "send", self._send)
        patch.setattr(_clone, "has_edited_loop", lambda _folder: self.has_edited_loop)
        self.cluster.ssh_error, self.cluster.try_schedule = self._ssh_error, self._try_schedule
        self.cluster.remote_commit = lambda name: {**self.tags, "main": self.cluster.newest_commit}.get(name)

    # --- the operator's machine ---

    def _enter_folder(self):
        self._patch.chdir(self.folder)
        self._patch.setattr(sys, "argv", [str(self.folder / "bin/ansible-playbook")])

    def move_folder(self):
        self.folder = self.folder.rename(self.folder.with_name(f"{self.folder.name}-moved"))
        self._enter_folder()

    def connect_chat(self, url=WEBHOOK):
        path = self.home / ".ringrift_slack_webhook"
        path.write_text(f"{url}\n")
        os.utime(path, (self.cluster.now, self.cluster.now))

    def _send(self, url, text):
        if self.is_offline:
            raise OSError("the network is unreachable")
        self.chat.append(text or "")
        self.last_webhook = url

    def commit(self, prefix="c", pushed=True):
        """Make a commit in the clone, and return it."""
        on_remote, self.head = self.cluster.newest_commit, self.operator.push(prefix)
        if not pushed:
            self.head = f"f{len(self.unpushed):x}".ljust(40, "0")
            self.cluster.newest_commit = on_remote
            self.unpushed.add(self.head)
        return self.head

    def read_clone(self, _folder):
        problem = f"the commit {self.head[:7]} of ~/ringrift is not pushed" if self.head in self.unpushed else None
        origin = describe_origin("https://example.org/ringrift.git", "ai-service", "")
        return Code(origin, self.head, _features.TODAY, problem)

    # --- the hosts file and the provider ---

    def hosts(self):
        return yaml.load(self.cluster.hosts_file.read_text(), yaml.CSafeLoader)["hosts"]

    def write_hosts(self, text):
        self.cluster.hosts_file.write_text(text)
        os.utime(self.cluster.hosts_file, (self.cluster.now, self.cluster.now))

    def rent(self, name, *lines):
        """Add a machine to a hosts file without a cluster."""
        rental = self.rentals[name]
        entry = [f"ssh_host: {rental.address}", f"ssh_port: {rental.port}", "ssh_user: root", *lines]
        text = self.cluster.hosts_file.read_text().replace("hosts: {}", "hosts:")
        self.write_hosts(f"{text}  {name}:\n" + "".join(f"    {line}\n" for line in entry))

    def copy_port(self, name):
        """Put the port that the provider shows into the hosts file."""
        text = self.cluster.hosts_file.read_text()
        block = re.search(rf"(?m)^  {name}:\n(    .*\n)+", text)[0]
        edited = re.sub(r"    ssh_port: .*\n", "", block) + f"    ssh_port: {self.rentals[name].port}\n"
        self.write_hosts(text.replace(block, edited))

    def listed(self):
        """Return the machines that runs contact."""
        hosts = self.hosts()
        return [name for name in hosts if name in self.rentals and hosts[name].get("status") in (None, "ready")]

    def destroy(self, name):
        self.rentals[name].exists = False
        self.cluster.machines[name].power_off()

    def restart_pod(self, name):
        """Give a machine a new port. It keeps its volume, and loses its runner."""
        self.rentals[name].port += 1000
        self.kill(name)
        with contextlib.suppress(FileNotFoundError):
            self.path(name, records.ENTRY).unlink()

    def _ssh_error(self, name):
        rental = self.rentals.get(name)
        if rental is None:
            return None
        with self.cluster.confined_to(None):
            port = self.hosts()[name].get("ssh_port", 22)
        errors = {
            OFFLINE: self.is_offline,
            TIMEOUT: not rental.exists,
            REFUSED: port != rental.port,
            NEW_HOST_KEY: rental.has_new_host_key,
            LOCKED_KEY: self.is_key_locked,
        }
        return next((text.format(address=rental.address, port=port) for text, holds in errors.items() if holds), None)

    def probe_gpus(self, _node):
        held = self.rentals[self.cluster.current.name].held_mib or 900 * bool(trainings.runners(self.cluster.current))
        kind = {"name": "RTX 4090", "driver": "580.1", "compute_capability": "8.9", "utilization": 0, "used_mib": held}
        return {**empty_record(Gpus), "present": True, "found": [{**empty_record(Gpu), **kind}]}

    # --- runs ---

    def type(self, line, cancel_in=None):
        """Run a command line. The run has its `text`, its `chat`, its `status` and its `next`."""
        self.members[:] = self.listed()
        sent, began = len(self.chat), self.cluster.now
        run = self.operator.type(line, cancel_in)
        run.seconds, run.chat = self.cluster.now - began, " ".join(" ".join(self.chat[sent:]).split())
        error = [str(run.error)] if run.failed and not run.report else []
        run.text = " ".join(" ".join([*run.plan_lines, *(run.screen or run.output), *error]).split())
        run.status = run.report["result"]["status"] if run.report else None
        run.next = " ".join(filter(None, map(run.report["next"].get, ("why", "command")))) if run.report else ""
        return run

    def play(self, words="stabilize", status=None):
        playbook, _space, options = words.partition(" ")
        run = self.type(f"ansible-playbook playbooks/{playbook}.yml {options}")
        assert status is None or run.status == status, self.operator.transcript() + run.text
        return run

    def job(self):
        """Return the command in the crontab, or None."""
        crontab = self.cluster.folder / "crontab"
        lines = crontab.read_text().splitlines() if crontab.exists() else []
        return next((line.split(" ", 5)[5] for line in lines if _schedule.has_check(line)), None)

    def _run_job(self, command):
        """Run a scheduled command as a shell would. Return None if that can't start it."""
        _cd, folder, _and, _exec, _env, *words, _log, _errors = shlex.split(command)
        position = words.index(_schedule.PLAYBOOK) - 1
        if not (os.path.isdir(folder) and os.path.exists(words[position])):
            return None
        with pytest.MonkeyPatch.context() as patch:
            for name, _equals, value in (word.partition("=") for word in words[:position]):
                if name.startswith("P2P_"):
                    patch.setenv(name, value)
            return self.type(shlex.join(["ansible-playbook", *words[position + 1 :]]))

    def _try_schedule(self, _command):
        if self.is_offline or self.is_key_locked:
            raise ValueError("The schedule is unchanged, because the check fails in the scheduler's environment")
        return "No problem was found."

    def check(self):
        """Let the scheduler start the check. Return its run, or None if there is none."""
        return self._run_job(self.job()) if self.job() else None

    def wait(self, checks):
        """Let so many intervals pass, and return what the chat has got."""
        sent = len(self.chat)
        for _number in range(checks):
            self.cluster.sleep(CHECK_SECONDS)
            self.check()
        return self.chat[sent:]

    def end(self):
        """Let the started training finish, and return what the chat has got."""
        self.declare(iterations=3)
        self.play(status="done")
        messages = self.wait(4)
        assert self.saved() == {"lane": 3}
        return messages

    def record(self):
        """Return the record of the only training, from a new diagnosis."""
        (record,) = self.play("diagnose").report["after"]["trainings"]
        return record

    def finished(self, node, name="lane"):
        """Return how many iterations a machine's work folder has."""
        return len(self.rows(node, name)) if self.path(node, f"{BASE}/{name}/metrics.jsonl").exists() else 0

    def declared(self):
        path = self.cluster.folder / "group_vars/p2p.yml"
        settings = yaml.safe_load(path.read_text()) if path.exists() else None
        return (settings or {}).get("p2p_trainings", {})


def causes(run):
    """Return the causes of a run's findings, apart from mere information."""
    return [item["cause_name"] for item in run.report["after"]["findings"] if item["severity"] != "info"]


def _install_nothing(cluster, name, _is_by_hand, _leads):
    machine = cluster.machines[name] = Machine(cluster, name, cluster.folder / name, {"/root/.keep": ""})
    machine.reflog, machine.is_forced = [(cluster.EPOCH, cluster.newest_commit)], False
    machine.boot()


@contextlib.contextmanager
def without_cluster(machines=3, has_gpus=True):
    """Yield the life of an operator who has rented the first of some empty machines."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(simulated.Cluster, "_install", _install_nothing)
        with at_work(workers=machines) as operator, pytest.MonkeyPatch.context() as inner:
            life = Life(operator, inner, has_cluster=False)
            operator.cluster.mac_is_up = operator.cluster.mac_leads = False

            def install(entry, installation, *others, usual=code.install):
                if installation["revision"] in life.unpushed:
                    return {"failed": True, "cause": "revision", "msg": "git can't check out the commit: not our ref"}
                return usual(entry, installation, *others)

            inner.setattr(code, "install", install)
            inner.setattr(controller, "NODES", life.members)
            inner.setattr(_new_leader, "_read_code", lambda folder: life.read_clone(folder))
            inner.setattr(installed, "machine_pythons", lambda *_: [])
            if has_gpus:
                inner.setattr(gpus.machine, "has_nvidia", lambda _files: True)
                inner.setattr(gpus, "query_gpus", life.probe_gpus)
            life.write_hosts("hosts: {}\n")
            life.rent(life.first)
            life.connect_chat()
            yield life


@contextlib.contextmanager
def in_cluster(workers=3):
    """Yield the life of an operator whose cluster is set up."""
    with at_work(workers=workers, mac_votes=True) as operator, pytest.MonkeyPatch.context() as patch:
        life = Life(operator, patch, has_cluster=True)
        Mac(operator.cluster)
        patch.setattr(controller, "NODES", life.members)
        life.connect_chat()
        life.play("setup", "done")
        yield life
