# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose workers claim, train and deliver over time."""

from __future__ import annotations

import json

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report, work_queue
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Gpu, Gpus, LoggedError
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _history
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, VOTERS, WORKER, Cluster, report_of

HOUR, MODEL = 3600.0, "candidate_hex8_2p.pth"
CODES = ("NO_WORK", "WORK_STUCK", "RECURRING_ERROR", "TRAINING_KILLED")


class WorkingCluster(Cluster):
    """A cluster whose worker runs self-play, and whose checks hand their activity on through the report."""

    def __init__(self):
        super().__init__()
        self.report, self.items, self.models, self.leader_started = None, [], {}, self.now - 10 * HOUR
        self.gpu = {**empty_record(Gpu), "name": "RTX 4090", "used_mib": 9000, "utilization": 60}
        self.worker["gpus"] = {**empty_record(Gpus), "present": True, "found": [self.gpu]}
        self.worker["orchestrator"]["torch"] = {"version": "2.7.1", "cuda": "12.8"}
        self.said = {name: self_report.summarize({}, {}, None) for name in (WORKER, MAC)}
        self.worker["self_reports"] = self.said
        self.hung, self.leader = set(), MAC
        self.worker["models"] = []
        self.worker["processes"][0]["started_at"] = self.now - 10 * HOUR
        self.run("selfplay")

    @property
    def worker(self):
        return self[WORKER]

    @property
    def now(self):
        return self.worker["time"]

    def today(self, autostart=True):
        """Give the nodes today's version of RingRift, and return the cluster."""
        healthy.today({seen["node_id"]: {"observation": seen} for seen in self.all()}, autostart)
        return self

    def run(self, *kinds, age=HOUR):
        """Replace the worker's jobs. A training that ends has written its model."""
        if self.worker["jobs"].get("training") and "training" not in kinds:
            self.write_model()
        self.worker["jobs"] = {"training": 0, "selfplay": 0, **{kind: kinds.count(kind) for kind in kinds}}
        job = {"start_ticks": int(self.now), "started_at": self.now - age, "cpu_ticks": 1, "unsaved_seconds": None}
        self.worker["job_times"] = [{**job, "pid": pid, "kind": kind} for pid, kind in enumerate(kinds, 100)]

    def idle(self, used_mib=3):
        self.run()
        self.gpu.update(used_mib=used_mib, utilization=0)

    def add(self, work_type, status, age=60.0, count=1, took=600.0, **fields):
        end = self.now - age
        times = {"pending": {"created_at": end}, "claimed": {"created_at": end, "claimed_at": end}}
        finished = {"created_at": end - took, "claimed_at": end - took, "completed_at": end}
        self.items += [{"work_type": work_type, "status": status, **times.get(status, finished), **fields}] * count

    def write_model(self, age=0.0, name=MODEL, is_finished=True, node=WORKER):
        file = {"path": f"/r/models/{name}", "modified": self.now - age, "is_finished": is_finished}
        self[node]["models"] = [*(other for other in self[node]["models"] or () if other["path"] != file["path"]), file]

    def train(self, age, arrives, name=MODEL):
        """Complete a training. As in RingRift, its result has no samples, and the leader's copy keeps the date."""
        result = {"model_path": f"models/{name}", "training_samples": 0}
        self.add("training", "completed", age, claimed_by=WORKER, result=result)
        self.write_model(age + 5, name)
        if arrives:
            self.models[name] = self.now - age - 5

    def log(self, message, name=WORKER, ago=0.0, **fields):
        entry = {**empty_record(LoggedError), "level": "error", "message": message, "count": 9, **fields}
        self[name]["journal"]["errors"].append({**entry, "first": self.now - ago - 300, "last": self.now - ago})

    def check(self, after=0.0, has_queue=True, has_models=True, **arguments):
        now = self.now + after
        queue = {
            "leader_uptime": now - self.leader_started,
            "types": work_queue.summarize(self.items, now),
            "trainings": work_queue.trainings(self.items),
        }
        for seen in self.all():
            seen.update(time=now, work_queues={self.leader: queue} if has_queue else {})
            seen["leader_models"] = {self.leader: dict(self.models)} if has_models else {}
        for job in self.worker["job_times"]:
            job["cpu_ticks"] += job["pid"] not in self.hung
        activity = _history.parse(json.loads(json.dumps(self.report)))["activity"]
        self.report = report_of(self.judge(**{"activity": activity, **arguments}))
        self.findings = [item for item in self.report["after"]["findings"] if item["code"] in CODES]
        return [item["cause_name"] for item in self.findings]

    def watch(self, hours, **arguments):
        """Check now, and then every hour. Return the causes of the last check."""
        return [self.check(HOUR * bool(number), **arguments) for number in range(hours + 1)][-1]

    def keep_queue_moving(self):
        self.add("selfplay", "pending")
        self.add("selfplay", "claimed", claimed_by=VOTERS[0])

    @property
    def evidence(self):
        return "\n".join(line for finding in self.findings for line in finding["evidence"])
