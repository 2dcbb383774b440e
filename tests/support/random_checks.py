# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of a cluster with chosen problems, and the channel that gets their alerts."""

from __future__ import annotations

import copy
import json

from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Observation, RunningOrchestrator
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _alerts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from hypothesis import strategies as st

TEXT = healthy.hosts_file(5, voters=3)
HEALTHY = healthy.cluster(TEXT)
NODES = list(HEALTHY)
VOTERS, WORKER = NODES[:3], NODES[3]
GPU = {"index": 0, "name": "NVIDIA GeForce RTX 4090", "used_mib": 1, "needs": None}
SSH_ERRORS = {
    "no network": "ssh: connect to host 192.0.2.1 port 22: Network is unreachable",
    "no agent": "root@192.0.2.1: Permission denied (publickey).",
    "ssh timeout": "ssh: connect to host 192.0.2.1 port 22: Operation timed out",
}
FAILED_PROBES = (*SSH_ERRORS, "sudo", "invalid", "status too large", "overloaded", "processes", "gpus", "disk")


def cluster():
    observed = copy.deepcopy(HEALTHY)
    observed[WORKER]["observation"]["gpus"] = {"present": True, "found": [dict(GPU)], "error": None}
    for item in observed.values():
        item["observation"]["token"] = {"configured": True, "fingerprint": "the cluster's"}
    observed[WORKER]["observation"]["orchestrator"]["torch"].update(version="2.7.1+cu128", cuda="12.8")
    return observed


def fail_probe(observed, name, probe):
    """Make a probe fail, without changing anything about the node itself."""
    observation = observed[name]["observation"]
    if probe in SSH_ERRORS:
        observed[name] = {"unreachable": True, "msg": SSH_ERRORS[probe]}
    elif probe == "sudo":
        observed[name] = {"failed": True, "msg": "Missing sudo password"}
    elif probe == "invalid":
        observed[name] = {"observation_invalid": "observation: expected a mapping"}
    elif probe == "status too large" and observation["view"]["answers"]:
        observation["view"]["peers"] = {}
        observation["status_error"] = "the response is larger than the limit of 4 MiB"
    elif probe in ("overloaded", "processes"):
        observation["view"].update(answers=False, samples=11, failures=11, window=60.0, error="timed out", peers={})
        observation["resources"]["load_per_core"] = 9.0
        observation.update(health=None, health_error="timed out")
        if probe == "processes":
            observation.update(
                processes=[], running=empty_record(RunningOrchestrator), errors={"processes": "no result within 10 s"}
            )
    elif probe == "gpus" and observation["gpus"]:
        observation["gpus"].update(found=[], error="no answer within 10 s", timed_out=True)
    elif probe == "disk":
        observation.update(disk=empty_record(Observation)["disk"], errors={"disk": "no result within 10 s"})


def check(observed, scope=tuple(NODES), verified=False):
    """Return the report of a check of the nodes in `scope`."""
    inside = {name: observed[name] for name in scope}
    outside = {name: observed[name].get("observation", {}).get("view") for name in VOTERS if name not in scope}
    judged = healthy.judge(TEXT, list(scope), inside, outside=outside)
    run = {**cases.RUN, "diagnose_only": True, "limit": "" if len(scope) == len(NODES) else ",".join(scope)}
    before, observations = judged["before"], _inputs.observations(inside)
    return _report.build(
        before, before if verified else None, {}, run, cluster=judged["cluster"], observations=observations
    )


class Channel:
    """Sends each report to a channel, and returns the message."""

    def __init__(self):
        self.memory, self.now = _alerts.parse_state(None), 1e9

    def __call__(self, report):
        look = _alerts.check_result(report, _alerts.known_problems(self.memory), self.memory.get("witnesses"))
        decision = _alerts.decide(look, self.memory, self.now)
        self.memory, self.now = _alerts.parse_state(json.loads(json.dumps(decision.if_delivered))), self.now + 1800
        return decision.text or ""

    @property
    def open(self):
        return set(self.memory["told"])


failed_probes = st.dictionaries(st.sampled_from(NODES), st.sampled_from(FAILED_PROBES))
scopes = st.one_of(st.just(NODES), st.lists(st.sampled_from(NODES), min_size=1, unique=True))
PROBLEMS = {
    f"SERVICE_DOWN {NODES[4]}": lambda observed: healthy.down(observed, NODES[4]),
    f"GPU_UNUSABLE.needs_reset {WORKER}": lambda observed: observed[WORKER]["observation"]["gpus"]["found"][0].update(
        needs="Reset"
    ),
    f"DISK_LOW.full {VOTERS[0]}": lambda observed: observed[VOTERS[0]]["observation"]["disk"].update(used_percent=99.0),
    "TOKEN_MISMATCH.differs": lambda observed: observed[WORKER]["observation"]["token"].update(fingerprint="other"),
    "QUORUM_AT_RISK.no_spare": lambda observed: healthy.down(observed, VOTERS[1]),
    "NO_MAJORITY": lambda observed: healthy.down(observed, *VOTERS[1:]),
}


def with_problems(problems, failures=()):
    observed = cluster()
    for key in problems:
        PROBLEMS[key](observed)
    for name, probe in dict(failures).items():
        fail_probe(observed, name, probe)
    return observed
