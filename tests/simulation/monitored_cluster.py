# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A working cluster that a Mac leads, with scheduled checks and a chat.

Incidents are the truth. The nodes' observations follow from them, and everything after that is the product's own code.
"""

from __future__ import annotations

import json
import pickle
import time
import typing as t

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import self_report, work_queue
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Gpu, Gpus, LoggedError
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _activity
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _alerts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring.chat._terminal import Terminal
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy, partial, untouched_cluster

HOUR, DAY, INTERVAL = 3600.0, 86400.0, 1800.0
# A Monday, at 08:00 UTC.
START = 1772438400.0
MAC, VOTERS = "mac-studio", ("hetzner-cpu1", "hetzner-cpu2", "hetzner-cpu3")
WORKERS = (*(f"lambda-gh200-{number}" for number in range(1, 10)), *(f"nebius-h100-{number}" for number in (1, 2, 3)))
TERMINAL = Terminal(MAC, "/Users/operator", "/Users/operator/ringrift.p2p", "/Users/operator/ansible/bin")
TRAINING_ERROR, GAUNTLET_ERROR = "ModuleNotFoundError: No module named 'scripts'", "zero_games:hex8_2p"
BOARD_ERROR = "npz_corrupt:square8_4p:File is not a zip file"

Kind = t.Literal[
    "stale_lock", "stopped", "machine_off", "idle", "trainings_fail", "gauntlets_fail", "disk", "unheard", "ssh_fails",
    "gpu_probe_fails", "stall", "mac_dead", "mac_memory", "mac_asleep", "board_fails", "most_gauntlets_fail",
    "selfplay_hangs", "checkout_lost", "leader_port_closed",
]  # fmt: skip


class Incident(t.NamedTuple):
    """Something that is wrong with a node for some time. Times are seconds since START."""

    kind: Kind
    node: str
    start: float
    seconds: float

    def covers(self, moment):
        return self.start <= moment < self.start + self.seconds


def hosts_file(workers, voters=VOTERS):
    lines = [f"preferred_leader: {MAC}", f"p2p_voters: [{', '.join(voters)}]", "hosts:"]
    for number, name in enumerate((*VOTERS, *workers, MAC)):
        lines += [f"  {name}:", f"    ssh_host: {healthy.address(number)}", "    ssh_user: root"]
        lines += ["    role: gpu_training_primary", "    gpu: GH200"] if name in workers else ["    role: coordinator"]
    return "\n".join(lines) + "\n"


class MonitoredCluster:
    """Each call of `check` is one scheduled check on the Mac."""

    def __init__(self, incidents=(), workers=WORKERS, voters=VOTERS):
        self.incidents, self.workers, self.text = list(incidents), workers, hosts_file(workers, voters)
        self.report, self.state, self.messages = None, _alerts.parse_state(None), []
        self._healthy = pickle.dumps(self._healthy_observations())

    def _healthy_observations(self):
        observed = untouched_cluster.untouched(self.text)
        names = list(observed)
        del observed[MAC]
        for name, item in observed.items():
            seen = item["observation"]
            seen["view"] = healthy.view(name, names, MAC)
            seen.update(coordinator_environment=[], models=[], jobs={"training": 0, "selfplay": 0})
            seen["hosts_file"]["preferred_leader"] = MAC
            seen["orchestrator"]["revision"] = "7eddfab" + "0" * 33
            seen["processes"][0]["started_at"] = seen["running"]["started_at"] = START - DAY
            if name in self.workers:
                gpu = {**empty_record(Gpu), "name": "GH200", "used_mib": 9000, "utilization": 60}
                seen["gpus"] = {**empty_record(Gpus), "present": True, "found": [gpu]}
                seen["orchestrator"]["torch"].update(version="2.7.1", cuda="12.8")
            item["observation"] = partial.observation(seen)
        return observed

    def active(self, kind, moment):
        """Return the nodes that have an incident of this kind at that time."""
        return [incident.node for incident in self.incidents if incident.kind == kind and incident.covers(moment)]

    def play(self, seconds):
        """Check every half hour while the Mac is awake."""
        for number in range(int(seconds / INTERVAL) + 1):
            if not self.active("mac_asleep", number * INTERVAL):
                self.check(number * INTERVAL)
        return self

    def check(self, moment):
        """Run a check, and return its message."""
        now, (observed, mac) = START + moment, self._observe(moment)
        activity = _activity.parse(self.report and self.report["history"]["activity"])
        given = healthy.given
        inputs = {"outside": {MAC: mac} if mac else {}, "activity": activity, "local_logs": {MAC: self._log(moment)}}
        judged = healthy.judge_complete(self.text, list(observed), observed, given=given, **inputs)
        started = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now))
        run = {"id": time.strftime("%Y%m%dT%H%M%S.000000Z", time.gmtime(now)), "started": started, "finished": started}
        run.update(user="operator", controller=MAC, diagnose_only=True, playbook_folder="playbooks")
        report = _report.build(
            judged["before"], None, {}, run, cluster=judged["cluster"], observations=_inputs.observations(observed)
        )
        self.report = _report.with_history(report, self.report)
        result = _alerts.check_result(self.report, _alerts.known_problems(self.state), self.state["witnesses"])
        decision = _alerts.decide(result, self.state, now + 60, terminal=TERMINAL)
        self.state = _alerts.parse_state(json.loads(json.dumps(decision.if_delivered)))
        if decision.text:
            self.messages.append((moment, decision.text))
        return decision.text or ""

    def _log(self, moment):
        """Return the Mac's log, which has each stall once it has ended."""
        lines = []
        for incident in self.incidents:
            end = incident.start + incident.seconds
            if incident.kind == "stall" and moment - 2 * HOUR < end <= moment:
                logged_at = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(START + end))
                lines.append(f"{logged_at} - p2p - ERROR - Event loop blocked for {incident.seconds:.2f}s")
        return LocalLog(START + moment, {"/Users/operator/p2p.log": lines}, None, not self.active("mac_dead", moment))

    def _observe(self, moment):
        """Return each node's result, and the Mac's own view."""
        observed, now = pickle.loads(self._healthy), START + moment
        mac = healthy.view(MAC, [*observed, MAC], MAC)
        report = {**self_report.summarize({}, {}, None), "uptime_seconds": moment + DAY, "reported_at": now}
        report["memory_percent"] = 97.0 if self.active("mac_memory", moment) else 60.0
        queue = self._queue(moment)
        for name, item in observed.items():
            seen = item["observation"]
            seen.update(time=now, others={MAC: mac}, self_reports={MAC: report})
            seen.update(work_queues={MAC: queue}, leader_models={MAC: {}})
            if name in self.workers:
                self._add_work(seen, name, moment)
        is_dead = bool(self.active("mac_dead", moment))
        if is_dead or self.active("stall", moment):
            mac.update(answers=False, error="/status of the Mac: timed out", error_kind="timed_out", window=15.0)
            for item in observed.values():
                item["observation"].update(others={MAC: None if is_dead else mac}, not_listening=[MAC] * is_dead)
                item["observation"].update(self_reports={}, work_queues={}, leader_models={})
                item["observation"]["view"]["peers"][MAC].update(moved=False, quiet_for=87.0)
        self._add_faults(observed, mac, moment)
        return observed, None if is_dead else mac

    def _queue(self, moment):
        now = START + moment
        finished = {"created_at": now - 700, "claimed_at": now - 660, "completed_at": now - 60}
        items = [{"work_type": "selfplay", "status": "pending", "created_at": now - 60}]
        for name in self.workers:
            items.append({"work_type": "selfplay", "status": "completed", "claimed_by": name, **finished})
            if any(item.node == name and moment >= item.start + item.seconds for item in self.incidents):
                ended = {**finished, "claimed_at": now - 2 * HOUR}
                if name not in self.active("trainings_fail", moment):
                    items.append({"work_type": "training", "status": "completed", "claimed_by": name, **ended})
        gauntlet = {"work_type": "gauntlet", "status": "completed", "claimed_by": self.workers[0], **finished}
        failed = {**gauntlet, "status": "failed", "error": GAUNTLET_ERROR}
        items += [failed] * 5 if self.active("gauntlets_fail", moment) else [gauntlet]
        for incident in self.incidents:
            if incident.kind == "most_gauntlets_fail" and moment >= incident.start:
                items.append({**gauntlet, "claimed_by": incident.node})
        for name in self.active("most_gauntlets_fail", moment):
            items += [{**failed, "claimed_by": name, "completed_at": now - 300}] * 3
        items += self._trainings_of_boards(moment)
        types, trainings = work_queue.summarize(items, now), work_queue.trainings(items)
        return {"leader_uptime": moment + DAY, "types": types, "trainings": trainings}

    def _trainings_of_boards(self, moment):
        """Return the trainings of a node with a failing board and a good one, from the start of that incident."""
        now, items = START + moment, []
        for incident in self.incidents:
            if incident.kind == "board_fails" and moment >= incident.start:
                item = {"work_type": "training", "status": "completed", "claimed_by": incident.node}
                item.update(claimed_at=now - 900, completed_at=now - 200, config={"config_key": "square8_4p"})
                failure = {"status": "failed", "error": BOARD_ERROR} if incident.covers(moment) else {}
                items += [{**item, **failure}, {**item, "config": {"config_key": "hex8_2p"}}]
        return items

    def _add_work(self, seen, name, moment):
        now = START + moment
        if any(name in self.active(kind, moment) for kind in ("idle", "stale_lock", "stopped", "checkout_lost")):
            seen["gpus"]["found"][0].update(used_mib=3, utilization=0)
            return
        seen["jobs"]["selfplay"] = 1
        working = {"pid": 9, "start_ticks": int(now), "started_at": now - 900, "kind": "selfplay", "cpu_ticks": 1}
        seen["job_times"] = [{**working, "unsaved_seconds": 60.0}]
        if name in self.active("selfplay_hangs", moment):
            seen["job_times"] += [{**working, "pid": pid, "unsaved_seconds": 7 * HOUR} for pid in range(10, 25)]
            seen["jobs"]["selfplay"] = len(seen["job_times"])
        errors = ["192.0.2.99:8770: timed out"] if name in self.active("leader_port_closed", moment) else []
        seen["leader_ports"] = {MAC: {"addresses": ["192.0.2.99:8770"], "has_proxy": False, "errors": errors}}
        if name in self.active("trainings_fail", moment):
            error = {**empty_record(LoggedError), "level": "error", "message": "Training failed: hex8_2p"}
            seen["journal"]["errors"] = [
                {**error, "exception": TRAINING_ERROR, "count": 3, "first": now - 50, "last": now}
            ]

    def _add_faults(self, observed, mac, moment):
        for name in self.active("disk", moment):
            observed[name]["observation"]["disk"].update(path="/root/ringrift/ai-service", used_percent=78.0)
        for name in self.active("stale_lock", moment):
            lock = {"path": "/tmp/p2p_orchestrator.lock", "format": "pid", "owner_pid": 23817, "verdict": "stale"}
            observed[name]["observation"]["locks"] = [{**lock, "reason": "PID 23817 does not exist"}]
        for name in self.active("gpu_probe_fails", moment):
            observed[name]["observation"]["gpus"].update(found=[], error="no answer within 10 s", timed_out=True)
        for name in self.active("checkout_lost", moment):
            observed[name]["observation"]["orchestrator"].update(kind=None, present=False)
        stopped = {name for kind in ("stale_lock", "stopped", "checkout_lost") for name in self.active(kind, moment)}
        silent = {*stopped, *self.active("unheard", moment), *self.active("machine_off", moment)}
        healthy.unheard({**healthy.down(observed, *stopped), MAC: {"observation": {"view": mac}}}, *silent)
        for name in (*self.active("ssh_fails", moment), *self.active("machine_off", moment)):
            observed[name] = {"unreachable": True, "msg": "ssh: connect to host 192.0.2.1 port 22: Operation timed out"}
