# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Random edits of the hosts file, each followed by a run on simulated nodes.

The run's decisions are the real ones (`begin`, `judge`). This test does what the modules would do on the nodes: it
writes files and starts processes.
"""

from __future__ import annotations

import copy
import hashlib

import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._node.records import empty_record
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Observation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _probe_plan
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, precondition, rule

NAMES = [f"{provider}-{number}" for number in range(3) for provider in healthy.PROVIDERS]
ROLES = ("gpu_selfplay", "gpu_training", "gpu_training_primary", "backup", "coordinator")
# The list of voters changes one by one, so several rounds may be needed.
ROUNDS = 8
NOT_RUNNING = ("processes", "view", "service", "health")


def sha256(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


class Node:
    """A machine, with its files and the generation that runs."""

    def __init__(self) -> None:
        self.files: dict[str, str] = {}
        self.modes: dict[str, str] = {}
        self.generation = self.path = None
        self.is_coordinator = False


class HostsFile(RuleBasedStateMachine):
    """Edits the file at random, and runs."""

    @initialize(count=st.integers(3, 7), voters=st.sampled_from([1, 3]))
    def first_hosts(self, count: int, voters: int) -> None:
        self.nodes: dict[str, Node] = {}
        # The hosts that were edited since the last run, and whether the edits may affect others, too.
        self.edited: set[str] = set()
        self.affects_all = True
        self.hosts = {}
        for number, name in enumerate(NAMES[:count]):
            entry = {"ssh_host": f"192.0.2.{number + 1}", "ssh_user": "root", "role": "gpu_selfplay", "gpu": "RTX 4090"}
            self.hosts[name] = {**entry, "role": "coordinator", "p2p_voter": True} if number < voters else entry

    @rule(name=st.sampled_from(NAMES), number=st.integers(1, 12))
    def add_host(self, name: str, number: int) -> None:
        entry = {"ssh_host": f"192.0.2.{number}", "ssh_user": "root", "role": "gpu_selfplay", "gpu": "RTX 4090"}
        self.hosts.setdefault(name, entry)
        self.affects_all = True

    @precondition(lambda self: len(self.hosts) > 1)
    @rule(data=st.data())
    def remove_host(self, data: st.DataObject) -> None:
        del self.hosts[data.draw(st.sampled_from(sorted(self.hosts)))]
        self.affects_all = True

    @rule(data=st.data(), role=st.sampled_from(ROLES))
    def change_role(self, data: st.DataObject, role: str) -> None:
        name = data.draw(st.sampled_from(sorted(self.hosts)))
        # Coordinators are seeds for other nodes.
        self.affects_all |= "coordinator" in (self.hosts[name]["role"], role)
        self.hosts[name]["role"] = role
        self.edited.add(name)

    @rule(data=st.data(), number=st.integers(1, 12))
    def change_address(self, data: st.DataObject, number: int) -> None:
        self.hosts[data.draw(st.sampled_from(sorted(self.hosts)))]["ssh_host"] = f"192.0.2.{number}"
        self.affects_all = True

    @rule(data=st.data())
    def change_vote(self, data: st.DataObject) -> None:
        entry = self.hosts[data.draw(st.sampled_from(sorted(self.hosts)))]
        entry["p2p_voter"] = not entry.get("p2p_voter", False)
        self.affects_all = True

    @rule()
    def stabilize(self) -> None:
        before = copy.deepcopy(self.hosts)
        gone = {name: copy.deepcopy(vars(node)) for name, node in self.nodes.items() if name not in self.hosts}
        running_before = {name for name, node in self.nodes.items() if node.generation}
        restarted: set[str] = set()
        self.corrected: set[str] = set()
        try:
            for _number in range(ROUNDS):
                judgement = self.judge_cluster()
                if not judgement["act"]:
                    break
                self.work(judgement)
                restarted |= {name for wave in judgement["waves"] for name in wave}
        except _inputs.RunError as exc:
            # The error names a host or a key of the file.
            assert any(word in str(exc) for word in (*before, "p2p_voter", "hosts")), str(exc)
            return
        assert not judgement["act"], f"after {ROUNDS} rounds: {judgement['before']['problems']}"
        problems = judgement["before"]["problems"]
        if problems:
            assert self.is_impossible(), problems
            assert any(word in line for line in problems for word in (*before, "voter", "leader")), problems
        # A run changes no other entries than those that it reports.
        assert all(before[name] == self.hosts[name] for name in before if name not in self.corrected)
        assert {name: vars(node) for name, node in self.nodes.items() if name not in self.hosts} == gone
        if not self.affects_all:
            assert restarted & running_before <= self.edited, "an edit has restarted other nodes"
        self.edited, self.affects_all = set(), False

    def is_impossible(self) -> bool:
        """Whether the file can't work: it has no voter, or two hosts with the same address."""
        addresses = [entry["ssh_host"] for entry in self.hosts.values()]
        return not any(entry.get("p2p_voter") for entry in self.hosts.values()) or len(set(addresses)) < len(addresses)

    # --- the simulated world ---

    def text(self) -> str:
        return yaml.safe_dump({"hosts": self.hosts}, sort_keys=False)

    def judge_cluster(self) -> dict:
        """Observes the nodes, and returns the judgement."""
        text = self.text()
        members = _probe_plan.plan_probes(text.encode(), "hosts.yaml", healthy.SETTINGS, [])["expected"]
        running = [name for name in members if name in self.nodes and self.nodes[name].generation]
        voting = [name for name in running if self.hosts[name].get("p2p_voter")]
        leader = min(voting, key=lambda name: not self.nodes[name].is_coordinator, default=None)
        observed = {name: {"observation": self.observation(name, running, leader)} for name in members}
        self.targets = {
            name: node.generation["target"] for name, node in healthy._nodes(text, members, observed).items()
        }
        return healthy.judge(text, members, observed)

    def observation(self, name: str, running: list[str], leader: str | None) -> dict:
        node = self.nodes.setdefault(name, Node())
        seen = healthy.observation(name, running, leader)
        if name not in running:
            seen.update({part: nothing for part, nothing in empty_record(Observation).items() if part in NOT_RUNNING})
        if node.is_coordinator:
            seen["coordinator_environment"] = [{"location": "unit", "line": 1, "value": "true", "effective": True}]
        kept = {"exists": True, "owner": "root", "group": "root", "size": 1, "modified": None}
        seen["files"] = {
            path: {**kept, "sha256": digest, "mode": node.modes.get(path, "0644")}
            for path, digest in node.files.items()
        }
        if node.path:
            seen["orchestrator"].update(path=node.path, folder=node.path, present=True)
            hosts_path = f"{node.path}/config/distributed_hosts.yaml"
            seen["files"].pop(hosts_path)
            seen["hosts_file"].update(path=hosts_path, sha256=node.files[hosts_path], exists=True)
        if node.generation:
            seen["running"].update(pid=700, generation=node.generation, started_at=healthy.NOW - 4000, argv=["python3"])
        return seen

    def work(self, judgement: dict) -> None:
        """Writes the files and restarts the nodes, as the modules would."""
        for name in judgement["configure"]:
            work, node = judgement["nodes"][name], self.nodes[name]
            wanted = self.targets[name]["files"]
            node.files = {
                item["path"]: sha256(item["content"]) if "content" in item else wanted[item["path"]]
                for item in work["files"]
                # Links have no content.
                if "content" in item or item["path"] in wanted
            }
            node.files.update({path: wanted[path] for path in work["secrets"]})
            node.is_coordinator = work["planned"]["coordinator"]
            node.modes = self.targets[name]["modes"]
            node.path = next(path for path in node.files if path.endswith("/config/distributed_hosts.yaml")).rpartition(
                "/config/"
            )[0]
        for name in (name for wave in judgement["waves"] for name in wave):
            self.nodes[name].generation = judgement["nodes"][name]["generation"]
        for name, edit in judgement["edits"].items():
            self.hosts[name].update(edit)
            self.corrected.add(name)


TestHostsFile = HostsFile.TestCase
TestHostsFile.settings = settings(max_examples=15, stateful_step_count=12, deadline=None, derandomize=True)
