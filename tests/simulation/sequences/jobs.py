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

from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NEVER, PYTHON, Process

LOG = "/root/ringrift/ai-service/logs/p2p_orchestrator.log"
HANDOVER_SECONDS, CLAIM_SECONDS = 20, 3600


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
        self.is_delivered = self.is_fetched = False
        self.world.items.append(self)
        orchestrator.work.claim(self)

    @property
    def is_open(self):
        return not self.is_delivered and self.orchestrator.status is None

    @property
    def is_lost(self):
        return not self.is_delivered and self.orchestrator.status is not None

    def end(self, line, seconds):
        self.has_ended, self.due = True, self.world.now + seconds
        self.orchestrator.work.log(line)

    def wake(self):
        if not self.has_ended:
            self.orchestrator.work.log(f"GAUNTLET SUMMARY: {self.model}")
            self.end(f"Gauntlet completed: models/{self.model}.pth (work_id={self.number})", 1)
            return
        self.due, self.is_delivered = NEVER, True
        self.is_fetched = self.leader in self.world.leaders() and self.world.now - self.claimed_at < CLAIM_SECONDS


class WorkLoop:
    """The loop in which an orchestrator executes items, and the log that it keeps of them."""

    def __init__(self, orchestrator):
        self.orchestrator, self.items = orchestrator, []

    def log(self, message):
        world, descriptor = self.orchestrator.world, f"/proc/{self.orchestrator.pid}/fd/3"
        moment = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(world.now))
        with self.orchestrator.machine.entered():
            for path in (LOG, descriptor):
                os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(LOG, "ab", 0) as stream:
                stream.write(f"{moment},000 - p2p_orchestrator - INFO - {message}\n".encode())
            os.utime(LOG, (world.now, world.now))
            if not os.path.lexists(descriptor):
                os.symlink(LOG, descriptor)

    def claim(self, item):
        self.items.append(item)
        self.log(f"[WorkerPull] Claimed work {item.number}: {item.kind} (source: leader)")
        self.log(f"Executing {item.kind} work {item.number}: models/{item.model}.pth (hex8/2p)")

    def next_due(self):
        return min((item.due for item in self.items), default=NEVER)

    def wake(self):
        for item in self.items:
            if item.due <= self.orchestrator.world.now:
                item.wake()

    def status(self):
        """Return the response to `/loops/status`. A round only ends once its item is reported."""
        open_since = [item.claimed_at for item in self.items if item.is_open]
        round_end = min(open_since) - 10 if open_since else self.orchestrator.world.now
        return {"loops": {"worker_pull": {"stats": {"last_success_time": round_end, "last_error_time": 0.0}}}}


class Job(Process):
    """A job in a process of its own. `item` is None unless it is a training."""

    def __init__(self, orchestrator, script, seconds):
        super().__init__(orchestrator.machine, [PYTHON, f"scripts/{script}"], orchestrator.pid, orchestrator.unit)
        self.due = self.started + seconds
        self.item = Item(orchestrator, "training") if "train" in script else None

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
