# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated voter with its own clock, for injecting a fault into every call that a restart makes.

The simulation only plays the operating system and the other programs. The real preparation, `NodeRestart`,
`RestartWithFallback` and `Restart` decide what happens. Its orchestrator treats jobs as RingRift's does: a graceful
stop kills its own jobs, and a start kills those that init has adopted.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import itertools
import signal

from ansible_collections.ringrift.p2p.plugins.module_utils._node import launch
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import GENERATION_VARIABLE
from ansible_collections.ringrift.p2p.plugins.module_utils._service import local_processes
from ansible_collections.ringrift.p2p.plugins.module_utils._service.internal_jobs import OwnWork
from ansible_collections.ringrift.p2p.plugins.module_utils._service.job_processes import Job
from ansible_collections.ringrift.p2p.plugins.module_utils._service.manager import ServiceState
from ansible_collections.ringrift.p2p.plugins.module_utils._service.watchdogs import Change, Survey
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.mechanisms import Mechanism

NAME, VOTERS = "a", ["a", "b", "c"]
SERVICE, PORT = "ringrift-p2p", 8770
# Generations with which the orchestrator exits at once, or runs without joining the cluster.
CRASHES, NEVER_JOINS = "crashes", "never-joins"
INIT, KEEPER = 1, 2
STOP_SECONDS, CRON_SECONDS = 2.0, 60.0


@dataclasses.dataclass
class Process:
    """An orchestrator or a job."""

    pid: int
    parent: int
    generation: str | None = None
    in_service: bool = False
    exits_at: float | None = None


@dataclasses.dataclass
class Watchdog:
    """A program that starts an orchestrator when none runs."""

    kind: str
    name: str
    pid: int
    # Whether the orchestrator becomes its child.
    supervises: bool = False
    # active, paused or disabled
    state: str = "active"
    original_startup: bool = False

    def described(self):
        return {"kind": self.kind, "name": self.name, "location": "/x", "line": None, "pid": self.pid}


class SimulatedNode:
    """The processes, files and clock of one voter. Two other voters are healthy unless `peers_down` names them."""

    def __init__(self, own_service=None, watchdogs=(), on_start_script=False):
        """`own_service` is the manager of the node's own service: systemd or supervisord."""
        self.time, self._pids = 0.0, itertools.count(100)
        self.own_service, self.on_start_script = own_service, on_start_script
        self.watchdogs = [dataclasses.replace(watchdog) for watchdog in watchdogs]
        self.orchestrators, self.jobs = [], []
        # The applied generations, oldest first, as [name, proved], and the one that a step forward brings back.
        self.generations, self.undone = [], None
        self.service_active, self.service_generation, self.recorded_startup = False, None, None
        self.peers_down, self.frozen = set(), False
        # After `protect`, a watcher starts the service when no orchestrator runs.
        self.has_watcher = False
        # The start script takes this long, and the keeper has no orchestrator until it has finished.
        self.start_script_seconds = self.start_script_until = 0.0
        # The content of the maintenance file, and the generation that the next restart writes.
        self.maintenance = self.staged = None
        # What an observer has seen.
        self.stops = 0
        supervisor = next((watchdog for watchdog in self.watchdogs if watchdog.supervises), None)
        if own_service:
            self.start_service()
        else:
            self.spawn(None, supervisor.pid if supervisor else INIT)

    # --- what the node does by itself ---

    @property
    def generation(self):
        """The generation of the files."""
        return self.generations[-1][0] if self.generations else None

    @property
    def serving(self):
        """The orchestrator that responds, if any."""
        return next((process for process in self.orchestrators if process.exits_at is None and not self.frozen), None)

    @property
    def has_keeper(self):
        return self.service_active and self.service_generation is not None

    def spawn(self, generation, parent, in_service=False):
        if self.orchestrators or generation == CRASHES:
            return
        self.jobs = [job for job in self.jobs if job.parent != INIT]
        self.orchestrators.append(Process(next(self._pids), parent, generation, in_service))
        self.frozen = False

    def add_job(self):
        self.jobs.append(Process(next(self._pids), self.orchestrators[0].pid))

    def terminate(self, process):
        """Send SIGTERM to an orchestrator."""
        if process.exits_at is None:
            self.stops += 1
            process.exits_at = self.time + STOP_SECONDS
            self.jobs = [job for job in self.jobs if job.parent != process.pid]

    def kill(self, process):
        self.stops += process.exits_at is None
        self.orchestrators.remove(process)
        for job in self.jobs:
            if job.parent == process.pid:
                job.parent = KEEPER if process.parent == KEEPER and self.has_keeper else INIT

    def start_service(self):
        if not self.service_active and (self.generation or self.own_service):
            self.service_active, self.service_generation = True, self.generation
            self.start_script_until = self.time + self.start_script_seconds
            self._keep_service_running()

    def stop_service(self):
        for process in self.orchestrators:
            if process.in_service:
                self.terminate(process)
        self.service_active = False
        for job in self.jobs:
            if job.parent == KEEPER:
                job.parent = INIT

    def _keep_service_running(self):
        if self.service_active and (self.generation or self.own_service) and self.time >= self.start_script_until:
            self.spawn(self.generation, KEEPER if self.has_keeper else INIT, in_service=True)

    def now(self):
        return self.time

    def sleep(self, seconds):
        cron_is_due = (self.time + seconds) // CRON_SECONDS > self.time // CRON_SECONDS
        self.time += seconds
        for process in list(self.orchestrators):
            if process.exits_at is not None and process.exits_at <= self.time:
                self.kill(process)
        # Watchdogs win every race against the service.
        for watchdog in self.watchdogs:
            if watchdog.state == "active" and (watchdog.kind != "cron" or cron_is_due):
                self.spawn(None, watchdog.pid if watchdog.supervises else INIT)
        if self.has_watcher and self.generation and not self.orchestrators:
            self.start_service()
        self._keep_service_running()


class Part:
    """One interface of the node."""

    def __init__(self, node):
        self.node = node


class Manager(Part):
    def state(self):
        node = self.node
        own = next((process.pid for process in node.orchestrators if process.in_service), None)
        active = node.service_active
        # In the simulation, a changed setting never changes the unit itself.
        can_reload = bool(node.generation) if node.has_keeper else None
        pid = KEEPER if node.has_keeper else own
        return ServiceState(
            "active" if active else "inactive", active, active and not own, pid=pid, can_reload=can_reload
        )

    def prepare(self):
        pass

    def find_successor(self):
        pass

    def enable(self):
        pass

    def stop(self, timeout):
        self.node.stop_service()

    def reload(self):
        for process in [process for process in self.node.orchestrators if process.parent == KEEPER]:
            self.node.kill(process)
        self.node.sleep(0.1)

    def start(self):
        self.node.start_service()

    def log(self, _count):
        return ["unrecognized arguments"]


class Processes(Part):
    def orchestrators(self, port, service):
        assert (port, service) == (PORT, SERVICE)
        return [
            local_processes.Orchestrator(item.pid, item.pid, item.parent, item.in_service)
            for item in self.node.orchestrators
        ]

    def duplicates(self, service):
        assert service == SERVICE
        return []

    def _find(self, pid):
        return next((process for process in self.node.orchestrators if process.pid == pid), None)

    def generation_of(self, pid):
        return self._find(pid) and self._find(pid).generation

    def start_ticks(self, pid):
        return pid if self._find(pid) or (pid == KEEPER and self.node.has_keeper) else None

    def signal(self, pid, ticks, number):
        assert ticks == pid and number in (signal.SIGTERM, signal.SIGKILL)
        if self._find(pid):
            (self.node.kill if number == signal.SIGKILL else self.node.terminate)(self._find(pid))

    def stop_stray(self, stray):
        if self._find(stray.pid):
            self.node.terminate(self._find(stray.pid))
            self.node.kill(self._find(stray.pid))
        return {"pid": stray.pid, "started_by": "a watchdog", "ended": True, "error": None}

    def move_jobs_out_of_units(self, pids, service):
        return set()

    def running_jobs(self, parents):
        visible = [job for job in self.node.jobs if job.parent in (INIT, KEEPER, *parents)]
        return [Job(job.pid, job.pid, "training", job.parent == INIT) for job in visible]

    def internal_jobs(self, orchestrator, jobs, read_loops):
        return OwnWork(None)

    def count_running(self, jobs):
        return sum(job.pid in [alive.pid for alive in self.node.jobs] for job in jobs)

    def stop_watchers(self):
        self.node.has_watcher = False

    def is_start_script_running(self):
        return self.node.time < self.node.start_script_until

    def read_maintenance(self):
        return self.node.maintenance

    def end_maintenance(self):
        self.node.maintenance = None
        return ["ended maintenance"]

    def has_firewall(self):
        return True


class Web(Part):
    def _body(self, name):
        node = self.node
        joined = node.serving and node.serving.generation != NEVER_JOINS
        alive = [other for other in VOTERS if other not in node.peers_down and (other != NAME or joined)]
        peers = {other: {"last_heartbeat": node.time} for other in alive if other != name and name in alive}
        role = "leader" if name == "b" else "follower"
        return {"node_id": name, "role": role, "leader_id": "b", "voter_node_ids": VOTERS, "peers": peers}

    def _responds(self, name):
        return self.node.serving is not None if name == NAME else name not in self.node.peers_down

    def sample_round(self, endpoints, timeout, now):
        self.node.sleep(0.01)
        failed = {"time": self.node.time, "status": None, "error": "connection refused"}
        nodes = {
            name: {"time": self.node.time, "status": self._body(name)} if self._responds(name) else failed
            for name in endpoints
        }
        return {"time": self.node.time, "nodes": nodes}

    def get_json(self, address, path, timeout):
        return (200, self._body(NAME), None) if self._responds(NAME) else (None, None, "connection refused")

    def keep_awake(self, address):
        pass

    def try_connect(self, address, timeout):
        return bool(self.node.orchestrators), None


class Watchdogs(Part):
    def __init__(self, node):
        super().__init__(node)
        self._supervisors, self._others = [], []

    def _named(self, described):
        return [watchdog for watchdog in self.node.watchdogs if watchdog.described() in described]

    def _set(self, watchdogs, state, action):
        for watchdog in watchdogs:
            watchdog.state = state
        return [Change(action, watchdog.described()) for watchdog in watchdogs]

    def recorded(self):
        return [watchdog.described() for watchdog in self.node.watchdogs if watchdog.state != "active"]

    def survey(self, orchestrator, with_others, node_is_down):
        process = next((process for process in self.node.orchestrators if process.pid == orchestrator), None)
        running = [item for item in self.node.watchdogs if item.kind != "cron" and item.state != "disabled"]
        supervisors = [item for item in running if process and item.pid == process.parent]
        others = [item for item in running if with_others and item not in supervisors and item.state == "active"]
        return Survey(
            [item.described() for item in supervisors],
            [item.described() for item in others],
            orchestrator=process and Original(self.node).capture(process.pid),
        )

    def pause(self, survey, run):
        self._supervisors += self._named(survey.supervisors)
        self._others += self._named(survey.others)
        self._set(self._supervisors, "paused", "paused")
        return self._set(self._named(survey.others), "paused", "paused")

    def resume(self):
        self._set([*self._supervisors, *self._others], "active", "restored")
        self._supervisors, self._others = [], []

    def replace_supervisors(self, survey, original_startup):
        replaced, self._supervisors = self._supervisors, []
        for watchdog in replaced:
            watchdog.original_startup = original_startup
        return self._set(replaced, "disabled", "replaced")

    def _disablable(self):
        parents = [process.parent for process in self.node.orchestrators]
        return [item for item in self.node.watchdogs if item.state != "disabled" and item.pid not in parents]

    def disablable(self):
        return [watchdog.described() for watchdog in self._disablable()]

    def disable(self):
        return self._set(self._disablable(), "disabled", "disabled")

    def restore(self, only_supervisors):
        recorded = [item for item in self.node.watchdogs if item.state != "active"]
        chosen = [item for item in recorded if item.original_startup or not only_supervisors]
        return self._set(chosen, "active", "restored"), []


class Original(Part):
    """A launch only has what the real code needs: an environment with the generation."""

    def capture(self, pid):
        generation = Processes(self.node).generation_of(pid)
        variable = f"{GENERATION_VARIABLE}={generation}" if generation else ""
        return {"environ_base64": base64.b64encode(variable.encode()).decode()}

    def record(self, orchestrator):
        self.node.recorded_startup = orchestrator

    def recorded(self):
        return self.node.recorded_startup

    def forget(self):
        self.node.recorded_startup = None

    def find_mechanism(self):
        if self.node.own_service == "systemd":
            return Mechanism("unit", "/own.service")
        if self.node.on_start_script:
            return Mechanism("on_start", "/root/onstart.sh")
        has_cron = any(item.kind == "cron" and item.state == "active" for item in self.node.watchdogs)
        return Mechanism("cron", "/etc/crontab") if has_cron else None

    def launch(self, orchestrator):
        self.node.spawn(launch.environment(orchestrator).get(GENERATION_VARIABLE), INIT)

    def launch_directly(self, orchestrator):
        self.launch(orchestrator)

    def run_script(self, path):
        self.node.spawn(None, INIT)


class Store(Part):
    def _step(self, generations, check, undone=None):
        node = self.node
        previous, generation = node.generation, generations[-1][0] if generations else None
        changed = generations != node.generations
        if changed and not check:
            node.generations, node.undone = generations, undone
        return {
            "changed": changed,
            "generation": generation,
            "previous": previous,
            "files": [{"path": "/etc/ringrift/start", "action": "changed"}] if changed else [],
            "done": [f"changed the files from {previous} to {generation}"] if changed else [],
            "diff": [],
            "situation": {"answered": True, "connected": True},
        }

    def present(self, generation):
        if generation == self.node.generation:
            return self._step(self.node.generations, False)
        return self._step([*(item for item in self.node.generations if item[1]), [generation, False]], False)

    def rolled_back(self, generation=None, check=False, run=None, hosts_file=None, retain=(), branch=None):
        generations = self.node.generations
        applies = generations and generation in (None, self.node.generation)
        return self._step(generations[:-1] if applies else generations, check, generations)

    def trial(self):
        return contextlib.nullcontext()

    def write_staged(self, generation):
        staged, self.node.staged = self.node.staged, None
        return self.present(staged) if staged else None

    def accept(self, generation):
        pass

    def withdrawn(self, generation=None, check=False):
        is_proved = self.node.generations and self.node.generations[-1][1]
        return self._step(self.node.generations, check) if is_proved else self.rolled_back(generation, check)

    def absent(self, check=False):
        return self._step([], check, self.node.generations)

    def forward(self, check=False):
        return self._step(self.node.undone or self.node.generations, check)

    def proved(self, generation):
        if generation == self.node.generation:
            self.node.generations[-1][1] = True

    def has_proved_generation(self):
        return any(proved for _name, proved in self.node.generations)

    def recover(self):
        pass
