# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An operator who declares trainings on a simulated cluster."""

import contextlib
import json
import os
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._training import records
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _webhook
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring._schedule import COPY_VARIABLE
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _local_tailscale
from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work

BASE = "/root/ringrift-trainings"


class Scene:
    def __init__(self, operator):
        self.operator, self.cluster = operator, operator.cluster
        self.first, self.second = operator.workers[:2]
        self.archive, self.chat = self.cluster.folder / "networks", []
        self.network = self.cluster.folder / "first.pth"
        self.network.write_text("untrained")

    def settings(self, **values):
        path = self.cluster.folder / "group_vars/p2p.yml"
        path.parent.mkdir(exist_ok=True)
        path.write_text(json.dumps(values))

    def entry(self, node=None, **changes):
        entry = {"node": node or self.first, "network": str(self.network), "iterations": 50, **changes}
        return {key: value for key, value in entry.items() if value}

    def declare(self, node=None, **changes):
        self.settings(p2p_trainings={"lane": self.entry(node, **changes)})

    def describe(self, node, *lines):
        """Replace the role and the GPU in a node's entry of the hosts file."""
        path = self.cluster.hosts_file
        block = re.search(rf"(?m)^  {node}:\n(    .*\n)+", path.read_text())[0]
        kept = re.sub(r"(?m)^    (role|gpu):.*\n", "", block)
        path.write_text(path.read_text().replace(block, kept + "".join(f"    {line}\n" for line in lines)))
        os.utime(path, (self.cluster.now, self.cluster.now))

    def other_network(self, content="another one"):
        path = self.cluster.folder / f"{content}.pth"
        path.write_text(content)
        return str(path)

    def play(self, words="stabilize", status=None):
        playbook, _space, options = words.partition(" ")
        sent, run = len(self.chat), self.operator.type(f"ansible-playbook playbooks/{playbook}.yml {options}")
        run.chat = " ".join(" ".join(self.chat[sent:]).split())
        run.text = " ".join(" ".join([*run.plan_lines, *run.screen]).split())
        assert status is None or run.report["result"]["status"] == status, self.operator.transcript()
        return run

    def check(self):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv(COPY_VARIABLE, "800")
            return self.play("diagnose -e p2p_notify=https://chat.example.org/hooks/made-up")

    def iterate(self, count=1):
        self.cluster.sleep(count * trainings.ITERATION_SECONDS)

    def path(self, node, path):
        return self.cluster.folder / f"{node}{path}"

    def rows(self, node, folder="lane"):
        return [json.loads(line) for line in self.path(node, f"{BASE}/{folder}/metrics.jsonl").read_text().splitlines()]

    def running(self):
        return [name for name, machine in self.cluster.machines.items() if trainings.runners(machine)]

    def saved(self):
        return trainings.saved_iterations(self.cluster)

    def sets(self):
        """Return the iteration of each saved set, by its series."""
        paths = sorted(self.archive.glob("*/*/continue/set.json"))
        return {"/".join(path.parts[-4:-2]): json.loads(path.read_text())["iteration"] for path in paths}

    def state(self, node):
        return json.loads(self.path(node, f"{BASE}/{records.STATE}").read_text())

    def start(self, iterations=2, **changes):
        """Start the training on the first worker. A check saves it after so many iterations."""
        self.declare(**changes)
        self.play(status="done")
        self.iterate(iterations)
        self.check()
        assert self.saved() == {"lane": iterations}

    def lose(self, node):
        self.cluster.without_ssh = {*self.cluster.without_ssh, node}
        self.cluster.machines[node].power_off()
        self.cluster.sleep(600)

    def kill(self, node):
        machine = self.cluster.machines[node]
        with machine.entered():
            for process in [process for process in machine.processes.values() if BASE in str(process.argv)]:
                process.exit(137)
            for process in trainings.runners(machine):
                process.exit(137)


def loop_findings(run):
    found = run.report["after"]["findings"]
    return [(item["node"], item.get("obstacle")) for item in found if item["code"] == "TRAINING_LOOP"]


@contextlib.contextmanager
def protected_cluster(workers=2):
    """Yield the scene of a cluster after its set-up."""
    with pytest.MonkeyPatch.context() as patch, at_work(workers=workers) as operator:
        Mac(operator.cluster)
        scene = Scene(operator)
        patch.setattr(_local_tailscale, "read", lambda _entries: _local_tailscale.ControllerTailscale())
        patch.setattr(_webhook, "send", lambda _url, text: scene.chat.append(text or ""))
        scene.play("setup", "done")
        yield scene
