# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated cluster: the clock, the network, and the behaviour of RingRift's orchestrator and its jobs.

`Cluster.simulating` replaces the calls through which the collection's code reaches the clock, the network, signals and
other programs. Everything above those calls is real, including the keeper and the watcher.
"""

from __future__ import annotations

import contextlib
import datetime
import functools
import importlib
import itertools
import math
import os
import pathlib
import pkgutil
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import types

from ansible_collections.ringrift.p2p.plugins import action, module_utils, modules
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import api, http, parallel
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import service_digests
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.trial_store import TrialStore
from ansible_collections.ringrift.p2p.plugins.module_utils._node import (
    command,
    hosts_digest,
    procfs,
    safe_paths,
    secrets,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch, layout
from ansible_collections.ringrift.p2p.plugins.module_utils._service import cordon, manual_trial, voters
from ansible_collections.ringrift.p2p.plugins.module_utils._starts import discovery
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _open_ports
from ansible_collections.ringrift.p2p.roles.orchestrator.files import keeper
from ansible_collections.ringrift.p2p.tests.simulation.sequences import machine as linux
from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.jobs import Cordon, Job, WorkLoop
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import (
    NEVER,
    PYTHON,
    NotSimulated,
    Process,
    Program,
)
from ansible_collections.ringrift.p2p.tests.support import healthy

VOTERS, WORKERS, MAC = ("hetzner-0", "vultr-1", "nebius-2"), ("lambda-3",), "mac-studio"
NODES = (*VOTERS, *WORKERS)
ADDRESSES = {f"{healthy.address(number)}:8770": name for number, name in enumerate((*NODES, MAC))}
FOLDER = "/root/ringrift/ai-service"
HOSTS_FILE = f"{FOLDER}/config/distributed_hosts.yaml"
# An orchestrator exits at once if this variable is not a number, and after a minute if its commit has this prefix.
SETTING, BAD_COMMIT, BAD_COMMIT_SECONDS = "RINGRIFT_MAX_JOBS", "bad", 60
# In a cluster of the earlier RingRift, a commit with this prefix has today's version.
TODAYS_COMMIT = "d"
PUBLIC_PREFIX, TAILSCALE_PREFIX = "192.0.0.", "100.64.0."
# The seconds between two rounds of an orchestrator's work, and of its gossip.
ROUND_SECONDS = 30
# These pure functions get the same few arguments in every run.
CACHED_FUNCTIONS = [
    (module, name, functools.lru_cache(maxsize=4096)(getattr(module, name)))
    for module, name in ((secrets, "mask_text"), (secrets, "is_secret"), (service_digests, "digest"))
]

# Nothing can be imported from within a machine, and no module may bind a name to one cluster's replacements.
for _package in (module_utils, modules, action):
    for _module in pkgutil.walk_packages(_package.__path__, f"{_package.__name__}."):
        importlib.import_module(_module.name)
for _name in ("encodings.ascii", "encodings.idna", "_strptime"):
    importlib.import_module(_name)


class Orchestrator(Process):
    """RingRift's orchestrator, as far as leadership, jobs and crashes are concerned."""

    def __init__(self, machine, argv, **options):
        super().__init__(machine, argv, **options)
        self.commit, self.listens, self.due = machine.reflog[-1][1], False, self.started + 1
        self.version = machine.version_text()
        self.crashes_at = self.started + BAD_COMMIT_SECONDS if self.commit.startswith(BAD_COMMIT) else NEVER
        if not self.environment.get(SETTING, "1").isdigit():
            self.crashes_at = self.started
        self.signalled_at, self.work = -NEVER, WorkLoop(self)
        self.world.starts.append(self)

    def receive(self, number):
        if self.signalled_at < 0 and number != signal.SIGSTOP:
            self.signalled_at = self.world.now
        super().receive(number)

    def wake(self):
        machine = self.machine
        if self.frozen:
            self.due = self.world.now + ROUND_SECONDS
        elif self.world.now >= self.crashes_at:
            machine.service.log.append("ValueError: the orchestrator has crashed")
            self.exit(1)
        elif not self.listens and self.world.listener(machine.name):
            self.exit(0)
        else:
            has_work = self.work.next_due() <= self.world.now or self.world.queued_trainings.get(machine.name)
            if not self.listens:
                self._start()
            elif not has_work:
                self.idle_period = ROUND_SECONDS
            # It takes the lead again after a reset.
            machine.is_forced = machine.is_forced or self.insists
            self.work.wake()
            self.due = self.world.now + ROUND_SECONDS
            self.reschedule()

    def next_event(self):
        return min(self.crashes_at, self.work.next_due())

    def reschedule(self):
        if not self.frozen:
            self.due = min(self.due, self.next_event())

    def _start(self):
        for job in [
            job
            for job in self.world.jobs(self.machine)
            if job.parent == linux.INIT and "train" in " ".join(job.argv[1:3]) and not self.world.is_today(self.commit)
        ]:
            job.exit(143)
        preferred = hosts_digest.preferred_leader(pathlib.Path(HOSTS_FILE).read_text())
        self.insists = self.environment.get("RINGRIFT_IS_COORDINATOR") == "true" or preferred == self.machine.name
        self.listens = True

    def handle_signals(self):
        for job in self.children:
            job.exit(143)
        self.exit(0)


class Adopter(Process):
    """The fork of the keeper below which an orchestrator runs. It stands in for `keeper.Child`."""

    name, adopts_orphans = keeper.ADOPTER_NAME.decode(), True

    def __init__(self, parent, start_script):
        super().__init__(parent.machine, parent.argv, parent.pid, parent.unit)
        options = {"environment": parent.environment, "directory": parent.directory, "unit": parent.unit}
        self.orchestrator = linux.Script(self.machine, [start_script], parent=self.pid, **options).pid
        self.report = None

    def child_exited(self, child):
        if child.pid == self.orchestrator:
            self.report = (child.status, bool(self.children))
            if self.parent in self.machine.processes:
                self.machine.kill(self.parent, signal.SIGCHLD)
        if not self.children:
            self.exit(0)


class Probe:
    """The keeper's connection to its orchestrator."""

    def __init__(self, orchestrator):
        if orchestrator is None:
            raise ConnectionRefusedError
        self.orchestrator = orchestrator
        self.sendall = self.close = lambda *_data: None

    def fileno(self):
        return self

    def recv(self, _size):
        if self.orchestrator.status is not None:
            return b""
        # A response resets all that the keeper has counted, so further checks would change nothing.
        self.orchestrator.world.program.idle_period = keeper.TICK
        return b"HTTP/1.0 200 OK"


@contextlib.contextmanager
def replaced(replacements):
    """Replace attributes, given as (owner, name, value). This is much faster than `mock.patch`."""
    originals = [(owner, name, vars(owner).get(name) or getattr(owner, name)) for owner, name, _value in replacements]
    try:
        for owner, name, value in replacements:
            setattr(owner, name, value)
        yield
    finally:
        for owner, name, value in originals:
            setattr(owner, name, value)


class Cluster:
    """Three voters, a worker, and a Mac that the collection does not manage. The Mac may be one of the voters."""

    EPOCH = 1769310000

    def __init__(self, leader, by_hand, earlier=False, is_prepared=False, mac_votes=False):
        """`leader` is the preferred leader. The nodes in `by_hand` have no unit, and a person has started them.

        The nodes run today's RingRift with its work switched on, or the `earlier` one. Today's always has a token and
        Tailscale, and the earlier one only if it `is_prepared` for the update.
        """
        self.voters = (*VOTERS[:-1], MAC) if mac_votes else VOTERS
        self.is_earlier, self.is_prepared = earlier, is_prepared or not earlier
        self.variables = {} if earlier else dict.fromkeys(launch.WORK_SWITCHES, "true")
        if self.is_prepared:
            self.variables[launch.TOKEN_FILE_VARIABLE] = launch.TOKEN_FILE
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="sequences-", dir="/dev/shm"))
        self.now, self.next_gossip, self.newest_commit = self.EPOCH + 100.0, 0.0, "a" * 36 + "0000"
        # No real process can have such a PID.
        self.pids = itertools.count(procfs.PID_LIMIT + 1)
        # The machine whose code runs now, and the program on it if it is not a module.
        self.current = self.program = None
        # The lowest number of voters that were up at a time, since a test has last set this.
        self.fewest_voters = 0
        # The most leaders that have responded at one time.
        self.most_leaders = 0
        self.starts, self.heartbeats, self.machines = [], {}, {}
        # All trainings and gauntlets that orchestrators have claimed.
        self.items = []
        # The trainings that save a model, the lengths of those that wait for each node, and the dates of the models
        # that the leader has fetched. `abandons` gives the earlier orchestrators their limit of 300 s.
        self.trainings, self.queued_trainings, self.received_models, self.abandons = [], {}, {}, False
        self.mac_is_up, self.last_leader, self.mac_leads = True, leader, leader == MAC
        # Whether the operator's file is the one that the Mac's orchestrator uses.
        self.mac_gossips = False
        # The Mac, if it is the controller.
        self.mac = None
        self._real_root = os.open("/", os.O_RDONLY)
        self._replacements = [*self._clock(), *self._network(), *self._processes(), *self._keeper()]
        self._replacements += [*trainings.replacements(self), *CACHED_FUNCTIONS]
        # Whether every iteration of a declared training fails, and the nodes that SSH does not reach.
        self.fails_iterations, self.without_ssh = False, set()
        mac = f"  {MAC}:\n    ssh_host: {healthy.address(len(NODES))}\n"
        self.hosts_file = self.folder / "distributed_hosts.yaml"
        hosts = (
            healthy.hosts_file(len(NODES), len({*self.voters} - {MAC}))
            .replace("gpu_", "cpu_")
            .replace("RTX 4090", "none")
        )
        if MAC in self.voters:
            mac += "    p2p_voter: true\n"
        hosts += mac
        if self.is_prepared:
            hosts = re.sub(
                rf"    ssh_host: {PUBLIC_PREFIX}(\d+)\n", rf"\g<0>    tailscale_ip: {TAILSCALE_PREFIX}\1\n", hosts
            )
        self.hosts_file.write_text(f"preferred_leader: {leader}\n{hosts}")
        os.utime(self.hosts_file, (self.EPOCH, self.EPOCH))
        with self.simulating():
            for name in NODES:
                self._install(name, name in by_hand, name == leader)
            self.sleep(600)

    def _install(self, name, is_by_hand, leads):
        peers = ",".join(address for address, other in ADDRESSES.items() if other in self.voters)
        peers = peers.replace(PUBLIC_PREFIX, TAILSCALE_PREFIX) if self.is_prepared else peers
        argv = [PYTHON, "scripts/p2p_orchestrator.py", "--node-id", name, "--port", "8770", "--peers", peers]
        variables = {**self.variables, **({"RINGRIFT_IS_COORDINATOR": "true"} if leads else {})}
        files = {HOSTS_FILE: self.hosts_file.read_text(), f"{FOLDER}/{argv[1]}": "", "/root/ringrift/.git": ""}
        if self.is_prepared:
            files[launch.TOKEN_FILE] = healthy.TOKEN
            files["/proc/net/fib_trie"] = f"|-- {TAILSCALE_PREFIX}{NODES.index(name) + 1}\n  /32 host LOCAL\n"
        if not is_by_hand:
            lines = ["[Service]", f"WorkingDirectory={FOLDER}", f"ExecStart={' '.join(argv)}", "Restart=always"]
            files[linux.UNIT_FILE] = "\n".join(
                [*lines, *(f"Environment={key}={value}" for key, value in variables.items()), ""]
            )
        machine = self.machines[name] = linux.Machine(self, name, self.folder / name, files)
        machine.reflog, machine.is_forced = [(self.EPOCH, self.newest_commit)], False
        with machine.entered():
            self.check_out(self.newest_commit)
            if not is_by_hand:
                os.symlink(linux.UNIT_FILE, linux.BOOT_LINK)
            machine.boot()
            if is_by_hand:
                Orchestrator(machine, argv, environment=variables, directory=FOLDER)

    def is_today(self, commit):
        return not self.is_earlier or commit.startswith(TODAYS_COMMIT)

    def check_out(self, commit):
        """Give the current machine the one file by which the collection tells the versions apart."""
        policy = pathlib.Path(FOLDER, layout.ACCESS_POLICY)
        policy.parent.mkdir(exist_ok=True)
        policy.touch() if self.is_today(commit) else policy.unlink(missing_ok=True)

    def version_of(self, name):
        """Return the version text of a running orchestrator. That of a Mac which is not the controller is unknown."""
        process = self.mac if name == MAC else self.listener(name)
        return process.version if process else None

    def add_coordinator_line(self, name):
        """Make a node a leader through its own unit."""
        machine = self.machines[name]
        with machine.entered():
            with open(linux.UNIT_FILE, "a") as unit:
                unit.write("Environment=RINGRIFT_IS_COORDINATOR=true\n")
            machine.service.load()
            machine.service.restart()

    def close(self):
        with self.simulating():
            for machine in self.machines.values():
                machine.power_off()
                os.close(machine.root)
        os.close(self._real_root)
        shutil.rmtree(self.folder)

    def run_program(self, argv, *_, input_text=None, **__):
        """Run a program of the current machine. The controller has none, and so no Tailscale to ask."""
        if self.current is None:
            raise FileNotFoundError(argv[0])
        return self.current.run(argv, input_text)

    def simulating(self):
        return replaced(self._replacements)

    @contextlib.contextmanager
    def confined_to(self, machine):
        """Make the machine's folder the root of the file system. None is the controller."""
        previous = self.current
        if machine is previous:
            yield
            return
        directory = os.getcwd()
        try:
            self._change_root(machine)
            yield
        finally:
            self._change_root(previous)
            os.chdir(directory)

    def _change_root(self, machine):
        os.fchdir(machine.root if machine else self._real_root)
        os.chroot(".")
        self.current = machine

    # --- the truth, which tests compare with what the collection reports ---

    def listener(self, name):
        for process in self.machines[name].processes.values():
            if isinstance(process, Orchestrator) and process.listens:
                return process
        return None

    def responds(self, name):
        if name == MAC:
            return self.mac_is_up
        process = self.listener(name)
        return process is not None and not process.frozen

    def leaders(self):
        forced = [name for name in NODES if self.machines[name].is_forced]
        return [name for name in [*forced, *[MAC] * self.mac_leads] if self.responds(name)]

    def count_voters(self):
        """Return how many voters are up."""
        return sum(self.responds(name) for name in self.voters if name in (*self.machines, MAC))

    def jobs(self, machine):
        return [process for process in machine.processes.values() if isinstance(process, Job)]

    # --- time ---

    def sleep(self, seconds):
        """Let whole seconds pass, in which all processes act."""
        if self.program:
            self.program.sleep(math.ceil(seconds))
            return
        end = self.now + math.ceil(seconds)
        for machine in self.machines.values():
            machine.resume_checks()
        while True:
            actors = [actor for node in self.machines.values() for actor in (node.service, *node.processes.values())]
            actor = min(actors, key=lambda actor: actor.due)
            self._advance(min(end, actor.due))
            if actor.due > end:
                return
            actor.machine.wake(actor, quiet_until=end)

    def _advance(self, moment):
        if moment <= self.now:
            return
        self.now = moment
        self.heartbeats.update((name, moment) for name in (*self.machines, MAC) if self.responds(name))
        leaders = self.leaders()
        self.fewest_voters = min(self.fewest_voters, self.count_voters())
        self.last_leader = next(iter(leaders), self.last_leader)
        self.most_leaders = max(self.most_leaders, len(leaders))
        if moment >= self.next_gossip:
            self.next_gossip = moment + ROUND_SECONDS
            self._gossip()

    def _gossip(self):
        """Replace each running node's hosts file with that of another, if that is more than a minute newer."""
        with self.confined_to(None):
            copies = [f"{self.folder}/{name}{HOSTS_FILE}" for name in NODES if self.responds(name)]
            # The Mac's orchestrator reads and replaces the operator's file.
            copies += [self.hosts_file] if self.mac_is_up and self.mac_gossips else []
            newest = max(copies, key=os.path.getmtime, default=None)
            for copy in copies:
                if os.path.getmtime(copy) + 60 < os.path.getmtime(newest):
                    shutil.copy2(newest, copy)

    def _clock(self):
        cluster, real_stat = self, os.stat

        class Datetime(datetime.datetime):
            @classmethod
            def now(cls, tz=None):
                return cls.fromtimestamp(cluster.now, tz)

        def now():
            return self.now

        def stat(*arguments, **options):
            status = real_stat(*arguments, **options)
            return os.stat_result(status, {**status.__reduce__()[1][1], "st_ctime": status.st_mtime})

        return [
            *((time, name, now) for name in ("time", "monotonic")),
            (time, "clock_gettime", lambda _clock: self.now - self.EPOCH),
            (time, "sleep", self.sleep),
            (datetime, "datetime", Datetime),
            (voters.Clock, "now", staticmethod(now)),
            (voters.Clock, "sleep", staticmethod(self.sleep)),
            (TrialStore.__init__, "__defaults__", (now, None)),
            (api.sample_node, "__defaults__", (now,)),
            # The collection syncs every file and folder that it writes, which is when they get their time.
            (os, "fsync", lambda descriptor: os.utime(descriptor, (self.now, self.now))),
            (os, "stat", stat),
        ]

    # --- the network ---

    def _target(self, address):
        if address != "127.0.0.1:8770":
            return ADDRESSES[address.replace(TAILSCALE_PREFIX, PUBLIC_PREFIX)]
        return self.current.name if self.current else MAC

    def _connect(self, address, timeout, keep=False, directly=False):
        name = self._target(address)
        if self.mac_is_up if name == MAC else self.listener(name):
            return http.ConnectResult(True), object()
        return http.ConnectResult(False, f"{address}: Connection refused", True, "port_closed"), None

    def _response(self, method, address, path, *arguments, **options):
        status, body, error, clock = self._request(method, address, path, *arguments, **options)
        if status is None:
            return http.Response(None, None, error, self._connect(address, 0)[0].error_kind or "timed_out")
        return http.Response(status, body, error, "other" if error else None, clock)

    def _request(self, method, address, path, _timeout=None, headers=(), *_arguments, **_options):
        name = self._target(address)
        if not self.responds(name):
            return None, None, self._connect(address, 0)[0].error or f"{address}: timed out", None
        needs_token = method == "POST" or (path == api.LOOPS and self.is_today(self.listener(name).commit))
        if needs_token and self.is_prepared and "Authorization" not in headers:
            return 401, {}, f"{address}: responded with status 401", self.now
        if path == "/loops/status":
            return 200, self.listener(name).work.status(), None, self.now
        if path == "/models/inventory" and self.trainings:
            return 200, {"models": self._inventory(name)}, None, self.now
        if path == "/election/reset" and name == MAC:
            self.mac_leads = self.mac.insists
        elif path == "/election/reset":
            self.machines[name].is_forced = False
        elif method == "POST":
            return 404, {}, f"{address}: responded with status 404", self.now
        leaders = self.leaders()
        leader = name if name in leaders else next(iter(leaders), self.last_leader)
        body = {"node_id": name, "role": "leader" if name in leaders else "follower", "leader_id": leader}
        if path == "/status":
            peers = {other: {"last_heartbeat": moment} for other, moment in self.heartbeats.items() if other != name}
            body.update(peers=peers, voter_node_ids=list(self.voters), forced_leader_override=name in leaders)
            if name == MAC:
                with self.confined_to(None):
                    body["config_version"] = {"timestamp": self.hosts_file.stat().st_mtime}
            body["self"] = {"version": self.version_of(name)}
        else:
            process = self.mac if name == MAC else self.listener(name)
            started = process.started if process else self.EPOCH
            body.update(healthy=True, timestamp=self.now, uptime_seconds=self.now - started)
        return 200, body, None, self.now

    def _inventory(self, name):
        with self.confined_to(None):
            folder = self.folder / ("home/ai-service" if name == MAC else f"{name}{FOLDER}") / "models"
            files = {str(path): path.stat().st_mtime for path in folder.glob("*.pth")}
        return [{"path": path, "modified": date} for path, date in {**self.received_models, **files}.items()]

    def _network(self):
        def sample_round(endpoints, timeout, now=None):
            return {"time": self.now, "nodes": {name: api.sample_node(endpoints[name], timeout) for name in endpoints}}

        return [
            (http, "open_connection", self._connect),
            (_open_ports, "_lacks_route", lambda _address: False),
            (http, "_request", self._response),
            (api, "sample_round", sample_round),
            # Its thread would advance the clock out of turn, and a simulated process needs no waking.
            (http, "keep_awake", lambda _address: None),
            (socket, "gethostname", lambda: self.current.name if self.current else "controller"),
            (socket, "socket", _refuse),
        ]

    # --- processes ---

    def execute(self, machine, argv, **options):
        """Start a program."""
        if argv[0] != PYTHON:
            return linux.Script(machine, argv, **options)
        if "/etc/ringrift/keeper" not in argv:
            return Orchestrator(machine, argv, **options)
        arguments = argv[argv.index("/etc/ringrift/keeper") + 1 :]
        main, arguments = (keeper.watch, arguments[1:]) if arguments[0] == "--watch" else (keeper.keep, arguments)
        return Program(machine, argv, lambda: main(*arguments), **options)

    def start_training(self, machine):
        trainings.start(machine)

    def _fork(self):
        """Run the child of `manual_trial`, and return its PID."""
        frame = sys._getframe(1)
        if frame.f_code is not manual_trial.begin.__code__:
            _refuse("fork")
        parent = types.SimpleNamespace(**frame.f_locals)
        inherited_lock = contextlib.ExitStack()
        inherited_lock.enter_context(parent.store.trial())

        def child():
            with inherited_lock:
                has_worked = manual_trial.works(parent.parameters, parent.local, parent.old)
                manual_trial._finish(parent.store, parent.pending["generation"], bool(parent.written), has_worked)

        return Program(self.current, [PYTHON, "/etc/ringrift/undo.pyz"], child).pid

    def _processes(self):
        @contextlib.contextmanager
        def open_process(pid, ticks):
            if procfs.start_ticks(pid) != ticks:
                raise ProcessLookupError(pid)
            yield pid

        def kill(pid, number):
            self.current.kill(pid, number)

        def without_keeper(files, script_reader=discovery.script_reader):
            read = script_reader(files)
            return lambda path: None if path == "/etc/ringrift/keeper" else read(path)

        return [
            (command, "run", self.run_program),
            (subprocess, "Popen", _refuse),
            (cordon, "start", lambda: Cordon(self.current)),
            (os, "fork", self._fork),
            (os, "kill", kill),
            (os, "getpid", lambda real=os.getpid: self.program.pid if self.program else real()),
            (os, "getloadavg", lambda: (0.0, 0.0, 0.0)),
            (sys, "executable", PYTHON),
            (procfs, "_open_process", open_process),
            (procfs, "send_signal", kill),
            (procfs, "wait_for_exit", lambda pid, _timeout: pid not in self.current.processes),
            (module_utils._generation.preflight, "check_write_access", lambda _user, _paths: []),
            (shutil, "disk_usage", lambda _path: (10**12, 10**11, 9 * 10**11)),
            # These three only save time. An exec takes none, all files belong to root, and the keeper starts nothing.
            (procfs, "_read_after_exec", procfs._read_file),
            (safe_paths, "_walk", lambda path, actor, _links: (os.open(path, os.O_RDONLY | os.O_DIRECTORY), actor)),
            (discovery, "script_reader", without_keeper),
            # Threads would make the order of events depend on chance.
            (parallel, "map_in_threads", lambda function, items, _limit: list(map(function, items))),
            (ObservedNode, "run_with_timeout", lambda _node, _name, work, *_: work()),
            (ObservedNode, "start_in_background", lambda _node, query: query()),
        ]

    def _keeper(self):
        def set_property(option, value):
            if option == keeper.SET_NAME:
                self.program.name = value.decode()
                self.program.publish()

        def wait_for_signal(seconds):
            signals = self.program.pending_signals
            if not signals:
                self.program.sleep(max(seconds, keeper.TICK))
            return signals.pop(0) if signals else 0

        def start_child(child, start_script):
            child.adopter = Adopter(self.program, start_script)
            child.pid, child._job_pipes = child.adopter.orchestrator, {}

        return [
            (keeper, "prctl", set_property),
            (keeper, "log", lambda message: self.current.service.log.append(f"keeper: {message}")),
            *((keeper, name, lambda *_: None) for name in ("reap", "raise_file_limit", "run_in_child")),
            (keeper, "response_seconds", lambda _probe: 0.0),
            (keeper, "readable", lambda probes, _seconds: [probe for probe in probes if not probe.orchestrator.frozen]),
            (keeper.Child, "__init__", start_child),
            (keeper.Child, "exited", lambda child: child.adopter.report),
            (keeper, "next_signal", wait_for_signal),
            (socket, "create_connection", lambda *_: Probe(self.listener(self.current.name))),
        ]


def _refuse(*arguments, **_options):
    raise NotSimulated(f"a call that would leave the simulation: {arguments}")
