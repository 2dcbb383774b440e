# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose leader is a Mac that can die and return."""

from __future__ import annotations

import pickle

from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _rare_heartbeats
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.tests.support import acts, healthy, uncertain_cluster, untouched_cluster

MAC, NEW, OTHER, WORKER = "mac-studio", "vultr-1", "nebius-2", "nebius-6"
VOTERS = uncertain_cluster.VOTERS
HOSTS = healthy.hosts_file(7) + f"  {MAC}:\n    ssh_host: 192.0.2.90\n    ringrift_path: ~/Ring Rift\n"
STABILIZE = "ansible-playbook ringrift.p2p.stabilize"
SWITCH = {"location": "unit", "line": 1, "value": "true", "effective": True}


def hosts(leader, more=""):
    return (f"preferred_leader: {leader}\n" if leader else "") + more + HOSTS


# Unpacking a copy is much faster than building the observations for each test.
_OBSERVED = pickle.dumps(untouched_cluster.untouched(hosts(MAC)))


class Cluster:
    """The observations of a cluster that the Mac leads. Its methods change them."""

    def __init__(self):
        self.observed = pickle.loads(_OBSERVED)
        self.mac = self.observed.pop(MAC)["observation"]["view"]
        self.mac.update(role="leader", roles_seen=["leader"], leader_id=MAC, leaders_seen=[MAC])
        for seen in self.all():
            seen.update(coordinator_environment=[], others={MAC: self.mac})
            seen["view"]["peers"][MAC] = {"moved": True, "silent": False, "quiet_for": 3.0}
            seen["hosts_file"]["preferred_leader"] = MAC
        self.follow(MAC)

    def __getitem__(self, name):
        return self.observed[name]["observation"]

    def all(self):
        return [item["observation"] for item in self.observed.values() if "observation" in item]

    def follow(self, leader):
        uncertain_cluster.follow(self.observed, leader)
        return self

    def mac_died(self, seconds_ago=100.0, refuses=True):
        for seen in self.all():
            seen.update(others={MAC: None}, not_listening=[MAC] if refuses else [])
            seen["view"]["peers"][MAC] = {"moved": False, "silent": False, "quiet_for": seconds_ago}
        return self

    def mac_stalls(self, error="/status of 192.0.2.90:8770: timed out", kind="timed_out"):
        self.mac_died(87.0, refuses=False).mac.update(answers=False, error=error, error_kind=kind, window=15.0)
        for seen in self.all():
            seen["others"] = {MAC: self.mac}
        return self

    def mac_follows(self, leader):
        self.mac.update(role="follower", roles_seen=["follower"], leader_id=leader, leaders_seen=[leader])
        return self

    def with_raft(self, names=tuple(VOTERS)):
        for name in names:
            self[name]["orchestrator"].update(engines={"pysyncobj": "0.3.17"}, modes={"raft": "true"})
        return self

    def taken_over_by(self, name, switch=True):
        self[name].update(coordinator_environment=[SWITCH] * switch, forced_leader=True)
        self[name]["hosts_file"]["preferred_leader"] = name
        return self.follow(name)

    def spread(self, preferred):
        """Give all nodes a hosts file with this preferred leader."""
        for seen in self.all():
            seen["hosts_file"]["preferred_leader"] = preferred
        return self

    def judge(self, preferred=MAC, leader="", more="", settings=None, **inputs):
        observed = _rare_heartbeats.with_recent_heartbeats(self.observed, VOTERS)
        outside = {MAC: self.mac} if self.all()[0]["others"].get(MAC) else {}
        settings = {"p2p_leader": leader, **(settings or {})}
        return uncertain_cluster.judge(observed, hosts(preferred, more), outside=outside, settings=settings, **inputs)


def report_of(judgement):
    run = {"diagnose_only": True, "required_step": judgement["required_step"]}
    return _report.build(judgement["before"], None, {}, run)


def waits(judgement, outcome=None):
    return _finalize.waits_for_cluster(acts.state(judgement, outcome and dict.fromkeys(judgement["touched"], outcome)))


def behind_router(cluster, claims_lead):
    """Let a managed node lead, while the Mac only shows in heartbeats."""
    for seen in cluster.taken_over_by(NEW).spread(NEW).all():
        seen["others"] = {MAC: None}
        seen["view"]["peers"][MAC]["claims_lead"] = claims_lead
    # One node still has an old record.
    cluster[WORKER]["view"]["peers"][MAC]["claims_lead"] = not claims_lead
    return cluster
