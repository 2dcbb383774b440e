# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RingRift's jobs, and how their results reach the leader.

Only the orchestrator that has started a training or a gauntlet delivers its result. After a training, it uploads the
model and then reports to the leader, which only fetches the model if it has assigned the item within the last hour.
"""

from __future__ import annotations

import os
import time

from ansible_collections.ringrift.p2p.plugins.module_utils._service import cordon
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NEVER, PYTHON, Process

LOG = "/root/ringrift/ai-service/logs/p2p_orchestrator.log"
OUTPUT, JOURNAL = "/root/nohup.out", "socket:[1]"
HANDOVER_SECONDS, CLAIM_SECONDS = 20, 3600
# Unless its owner has raised that limit, the earlier orchestrator abandons a training after this many seconds.
PULL_SECONDS = 300


class Item:
    """A training or a gauntlet that an orchestrator has claimed. `is_delivered` is set once it has reported the end."""

    def __init__(self, orchestrator, kind):
        self.orchestrator, self.kind, self.world = orchestrator, kind, orchestrator.world
        self.node, self.claimed_at = orchestrator.machine.name, self.world.now
        self.leader = next(iter(self.world.leaders()), None)
        self.number = len(self.world.items)
        self.model = f"candidate_{self.number}"
        # Its next step is due then: the end of a gauntlet, or the report.
        self.due, self.has_ended = NEVER, False
        self.is_delivered = self.is_fetched = self.is_abandoned = False
        # The model's file on the node, if its training saves one.
        self.path = None
        self.world.items.append(self)
        orchestrator.work.claim(self)

    @property
    def is_open(self):
        return not (self.is_delivered or self.is_abandoned) and self.orchestrator.status is None

    @property
    def is_lost(self):
        return not (self.is_delivered or self.is_open)

    def end(self, line, seconds):
        self.has_ended, self.due = True, self.world.now + seconds
        self.orchestrator.work.log(line)

    def wake(self):
        if self.kind == "training" and not self.has_ended:
            self.is_abandoned, self.due, self.orchestrator.work.timed_out_at = True, NEVER, self.world.now
            self.orchestrator.work.log(
                f"[worker_pull] _run_once() timed out after {PULL_SECONDS:.1f}s (consecutive: 1)"
            )
            return
        if not self.has_ended:
            self.orchestrator.work.log(f"GAUNTLET SUMMARY: {self.model}")
            self.end(f"Gauntlet completed: models/{self.model}.pth (work_id={self.number})", 1)
            return
        self.due, self.is_delivered = NEVER, True
        self.is_fetched = self.leader in self.world.leaders() and self.world.now - self.claimed_at < CLAIM_SECONDS
        if self.is_fetched and self.path:
            self.world.received_models[os.path.basename(self.path)] = os.path.getmtime(self.path)


class WorkLoop:
    """The loop in which an orchestrator executes items, and the log that it keeps of them."""

    def __init__(self, orchestrator):
        self.orchestrator, self.items, self.timed_out_at = orchestrator, [], 0.0

    def log(self, message):
        """Log a line. Today's RingRift only prints it, which ends in the journal if a unit runs it."""
        process, world = self.orchestrator, self.orchestrator.world
        moment = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(world.now))
        line = f"{moment},000 - p2p_orchestrator - INFO - {message}"
        number, target = (1, JOURNAL if process.unit else OUTPUT) if world.is_today(process.commit) else (3, LOG)
        descriptor = f"/proc/{process.pid}/fd/{number}"
        with process.machine.entered():
            os.makedirs(os.path.dirname(descriptor), exist_ok=True)
            if not os.path.lexists(descriptor):
                os.symlink(target, descriptor)
            if target == JOURNAL:
                process.machine.service.log.append(line)
                return
            os.makedirs(os.path.dirname(target), exist_ok=True)
            with open(target, "ab", 0) as stream:
                stream.write(f"{line}\n".encode())
            os.utime(target, (world.now, world.now))

    def claim(self, item):
        self.items.append(item)
        if self.orchestrator.world.is_today(self.orchestrator.commit) and item.number % 2:
            self.log("[WorkerPull] Batch claimed 1 items (slots: 8, avg: 1.0)")
        else:
            self.log(f"[WorkerPull] Claimed work {item.number}: {item.kind} (source: leader)")
        self.log(f"Executing {item.kind} work {item.number}: models/{item.model}.pth (hex8/2p)")

    def next_due(self):
        return min((item.due for item in self.items), default=NEVER)

    def wake(self):
        for item in self.items:
            if item.due <= self.orchestrator.world.now:
                item.wake()
        world, machine = self.orchestrator.world, self.orchestrator.machine
        is_busy = any("train_" in " ".join(process.argv) for process in machine.processes.values())
        is_busy = is_busy or any(isinstance(job, Training) for job in world.jobs(machine))
        if world.queued_trainings.get(machine.name) and not (is_busy or any(item.is_open for item in self.items)):
            Training(self.orchestrator, world.queued_trainings[machine.name].pop(0))

    def status(self):
        """Return the response to `/loops/status`. A round only ends once its item is reported."""
        open_since = [item.claimed_at for item in self.items if item.is_open]
        round_end = min(open_since) - 10 if open_since else self.orchestrator.world.now
        return {
            "loops": {"worker_pull": {"stats": {"last_success_time": round_end, "last_error_time": self.timed_out_at}}}
        }


class Job(Process):
    """A job in a process of its own. `item` is None unless it is a training."""

    def __init__(self, orchestrator, argv, seconds, directory="/"):
        super().__init__(orchestrator.machine, argv, orchestrator.pid, orchestrator.unit, directory=directory)
        self.due, self.item = self.started + seconds, None

    def wake(self):
        self.exit(0)
        if self.item and self.item.is_open:
            self.item.end(f"Training completed successfully: (work_id={self.item.number})", HANDOVER_SECONDS)
            self.item.orchestrator.reschedule()

    def is_kept(self):
        """Return whether the job or its orchestrator is the child of an adopter."""
        parent = self.machine.processes.get(self.parent)
        grandparent = self.machine.processes.get(parent.parent) if parent else None
        return any(process and process.adopts_orphans for process in (parent, grandparent))


class Script(Job):
    """A job that runs one of RingRift's scripts."""

    def __init__(self, orchestrator, script, seconds):
        super().__init__(orchestrator, [PYTHON, f"scripts/{script}"], seconds)
        self.item = Item(orchestrator, "training") if "train" in script else None


class Training(Job):
    """A training with RingRift's command line, which saves a model. Nothing reports one that the leader has pushed."""

    def __init__(self, orchestrator, seconds, is_pushed=False):
        world = orchestrator.world
        folder = os.path.dirname(orchestrator.directory) if is_pushed else orchestrator.directory
        is_today, number = world.is_today(orchestrator.commit), len(world.trainings)
        name = f"models/candidate_hex{number}_2p{f'_job-{number:08x}-03fd5b21' if is_today else ''}.pth"
        argv = [PYTHON, "-m", "app.training.train", "--epochs", "50", "--save-path", name]
        super().__init__(orchestrator, argv, seconds, folder)
        self.path = f"{folder}/{name}"
        world.trainings.append(self)
        if not is_pushed:
            self.item = Item(orchestrator, "training")
            self.item.path, self.item.due = (
                self.path,
                self.started + PULL_SECONDS if world.abandons and not is_today else NEVER,
            )
            orchestrator.reschedule()

    def wake(self):
        os.makedirs(os.path.dirname(self.path), exist_ok=True)
        with open(self.path, "wb") as stream:
            stream.write(f"the weights of {self.pid}".encode())
        os.utime(self.path, (self.world.now, self.world.now))
        super().wake()


class Cordon(Process):
    """The sleeping process with which a run keeps a node from claiming work."""

    name = "sleep"

    def __init__(self, machine):
        super().__init__(machine, [cordon.NAME, str(cordon.LIFETIME_SECONDS)])
        self.due = self.started + cordon.LIFETIME_SECONDS

    def wake(self):
        self.exit(0)


class Gauntlet(Item):
    """A gauntlet, which runs in threads of the orchestrator."""

    def __init__(self, orchestrator, seconds):
        super().__init__(orchestrator, "gauntlet")
        self.end_in(seconds)

    def end_in(self, seconds):
        self.due = self.world.now + seconds
        self.orchestrator.reschedule()


class UsersJob(Process):
    """A training that a person has started in tmux."""

    def __init__(self, machine):
        server = Process(machine, ["/usr/bin/tmux", "new-session", "-d"])
        super().__init__(machine, [PYTHON, "scripts/train.py"], server.pid)
        with machine.entered():
            os.makedirs(f"/proc/{self.pid}/fd")
            os.symlink("/dev/nvidia0", f"/proc/{self.pid}/fd/3")
