# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated training of 50 iterations meets six faults. `pytest -s` prints what has become of its rented hours."""

import collections
import os
import random
import statistics

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

pytestmark = pytest.mark.slow

HOUR, CHECK_SECONDS, ITERATIONS, SEED = 3600, 1800, 50, 1
# The operator acts so long after an alert, and a new machine then needs this time for its installation.
REACTION_SECONDS, INSTALLATION_SECONDS, GPU_DELAY_SECONDS = 4 * HOUR, 600, 1200
# The least, the deciles and the most of the hours per iteration in RingRift's reference run for hex8.
DECILES = (0.1, 0.1, 0.7, 1.2, 1.4, 3.8, 4.3, 7.4, 9.9, 14.7, 15.2)
FAULTS = ("hang", "crash", "late GPU", "bad commit", "reboot", "lost machine")
CAUSES = {
    "hang": "wrote nothing",
    "crash": "illegal memory",
    "bad commit": "illegal memory",
    "lost machine": "may be lost",
}


class Story:
    """Scheduled checks follow each fault. Between the faults, one check after each iteration stands for all."""

    def __init__(self, scene):
        self.scene, self.cluster, self.node = scene, scene.cluster, scene.first
        chance = random.Random(SEED)
        tenths = [chance.randrange(10) for _iteration in range(ITERATIONS)]
        self.seconds = [HOUR * chance.uniform(DECILES[tenth], DECILES[tenth + 1]) for tenth in tenths]
        self.faults = dict(zip(sorted(chance.sample(range(3, ITERATIONS - 4, 4), len(FAULTS))), FAULTS))
        self.cluster.loops.duration = lambda number: self.seconds[number - 1]
        self.lost, self.alerted = collections.Counter(), set()

    def finished(self):
        return len(self.scene.rows(self.node))

    def wait_until(self, condition, hours):
        deadline = self.cluster.now + hours * HOUR
        while not condition():
            assert self.cluster.now < deadline, self.scene.state(self.node)
            self.cluster.sleep(120)

    def wait_for(self, iteration):
        self.wait_until(lambda: self.finished() >= iteration, 60 * (iteration - self.finished()))

    def failures(self):
        return self.scene.state(self.node)["failures"]

    def expect_alert(self, fault):
        chat = " ".join(self.cluster.sleep(CHECK_SECONDS) or self.scene.check().chat for _check in range(2))
        assert CAUSES[fault] in chat or not (self.failures() or fault == "lost machine"), chat

    def reboot(self):
        self.cluster.machines[self.node].power_off()
        self.cluster.machines[self.node].boot()

    def meet(self, fault, iteration):
        """Let a fault happen in an iteration that has just begun, or in the next one. Return the last one it delays."""
        scene, loops = self.scene, self.cluster.loops
        if fault in ("hang", "crash", "bad commit"):
            if fault == "bad commit":
                loops.crashing_commits.add(scene.operator.push())
                scene.play("update")
            else:
                loops.faults.append(fault)
            self.wait_until(self.failures, 40)
            self.expect_alert(fault)
            return iteration + 1
        self.cluster.sleep(self.seconds[iteration - 1] / 2)
        if fault == "late GPU":
            loops.gpu_ready_at[self.node] = self.cluster.now + GPU_DELAY_SECONDS
        if fault != "lost machine":
            self.reboot()
            return iteration
        scene.lose(self.node)
        self.expect_alert(fault)
        self.cluster.sleep(REACTION_SECONDS + INSTALLATION_SECONDS)
        gone, self.node = self.node, scene.second
        scene.declare(self.node)
        scene.play(f"stabilize -e p2p_gone={gone}")
        return iteration

    def play(self):
        """Return the seconds from the first command to the operator's reaction to the end."""
        scene, began = self.scene, self.cluster.now
        self.cluster.sleep(INSTALLATION_SECONDS)
        scene.declare()
        scene.play()
        for before, fault in self.faults.items():
            self.wait_for(before)
            start = self.cluster.now
            scene.check()
            last = self.meet(fault, before + 1)
            self.wait_for(last)
            self.lost[fault] = self.cluster.now - start - sum(self.seconds[before:last])
        self.wait_for(ITERATIONS)
        end = self.cluster.now
        assert "has finished" in " ".join(self.cluster.sleep(CHECK_SECONDS) or scene.check().chat for _check in (1, 2))
        self.cluster.sleep(REACTION_SECONDS)
        self.lost["the end"] = self.cluster.now - end
        return self.cluster.now - began


def test_each_fault_ends_by_itself_or_reaches_the_chat_and_every_iteration_is_saved(scene):
    for node in scene.operator.workers:
        scene.describe(node, "gpu: GH200")
    story = Story(scene)
    rented = story.play()
    assert scene.saved() == {"lane": ITERATIONS}
    print(f"{sum(story.seconds) / rented:.1%} of {rented / HOUR:.0f} rented hours end in a saved iteration.")
    print(f"The median iteration has {statistics.median(story.seconds) / HOUR:.1f} h. These hours are lost:")
    print({fault: round(seconds / HOUR, 1) for fault, seconds in story.lost.most_common()})
