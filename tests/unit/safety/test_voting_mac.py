# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Mac is one of three voters and the controller, as in the manual. Every step that a run prints for it works."""

from __future__ import annotations

import os
import re

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.check import _local_tailscale
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _stay_awake
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY, STANDBY, OTHER = "ansible-playbook playbooks/", "vultr-1", "hetzner-0"
RESTART = f"restart.yml -l {MAC}"
TAKE_OVER, REPAIR_AND_TAKE_OVER = (f"{start} -e p2p_leader={MAC}" for start in (RESTART, "stabilize.yml"))


class Scene:
    def __init__(self, operator):
        self.operator, self.cluster, self.mac = operator, operator.cluster, Mac(operator.cluster)
        self.type("setup.yml")

    def type(self, words):
        return self.operator.type(PLAY + words)

    def after(self, events):
        """Play the methods with these names, and begin to count the voters."""
        for name in events.split():
            getattr(self, name)()
            self.cluster.sleep(600)
        self.cluster.fewest_voters = self.voters_before = self.cluster.count_voters()

    def mac_stops(self):
        self.mac.unload()

    def failover(self):
        self.mac.unload()
        self.cluster.sleep(600)
        self.type(f"stabilize.yml -e p2p_leader={STANDBY}")

    def mac_follows(self):
        self.type(RESTART)

    def mac_wakes(self):
        self.mac.load()

    def voter_stops(self):
        with self.cluster.machines[OTHER].entered():
            self.cluster.machines[OTHER].service.systemctl("stop")

    def voter_dies(self):
        self.cluster.machines[OTHER].power_off()
        self.cluster.without_ssh.add(OTHER)

    def standby_dies(self):
        self.cluster.machines[STANDBY].power_off()
        self.cluster.without_ssh.add(STANDBY)

    def push(self):
        self.operator.push()

    def assert_quorum_was_kept(self):
        assert self.cluster.fewest_voters >= min(2, self.voters_before), self.operator.transcript()


@pytest.fixture
def scene(monkeypatch):
    monkeypatch.setattr(_local_tailscale, "read", lambda _entries: _local_tailscale.ControllerTailscale())
    with simulation.at_work(workers=1, mac_votes=True) as operator:
        yield Scene(operator)


def status(run):
    return run.report["result"]["status"]


@pytest.mark.parametrize(
    ("events", "words"),
    [
        ("failover", TAKE_OVER),
        ("failover", REPAIR_AND_TAKE_OVER),
        ("failover voter_stops", REPAIR_AND_TAKE_OVER),
        ("failover mac_follows voter_stops", REPAIR_AND_TAKE_OVER),
        ("failover mac_wakes voter_stops", REPAIR_AND_TAKE_OVER),
    ],
)
def test_the_voters_that_a_takeover_starts_go_first(scene, events, words):
    scene.after(events)
    preview = scene.type(f"{words} --check")
    assert (status(preview), preview.report["stopped"] or None) == ("preview", None), scene.operator.transcript()
    assert status(scene.type(words)) == "done", scene.operator.transcript()
    assert scene.cluster.leaders() == [MAC]
    assert f"preferred_leader: {MAC}\n" in scene.cluster.hosts_file.read_text()
    assert scene.cluster.most_leaders == 1 + ("mac_wakes" in events)
    scene.assert_quorum_was_kept()


def test_the_mac_keeps_running_if_the_voter_that_it_awaits_does_not_start(scene):
    scene.after("failover mac_follows voter_stops")
    scene.cluster.machines[OTHER].reflog.append((scene.cluster.now, "bad".ljust(40, "0")))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(simulation.simulated, "BAD_COMMIT_SECONDS", 0)
        pid, run = scene.mac.pid, scene.type(REPAIR_AND_TAKE_OVER)
        scene.cluster.sleep(300)
    assert (status(run), scene.mac.pid) == ("failed", pid), scene.operator.transcript()
    assert scene.cluster.leaders() == [STANDBY]
    for text in (scene.cluster.hosts_file.read_text(), scene.operator.hosts_file(STANDBY)):
        assert f"preferred_leader: {STANDBY}\n" in text, scene.operator.transcript()


@pytest.mark.parametrize("events", ["failover standby_dies", "failover mac_follows standby_dies"])
def test_the_mac_replaces_a_leader_that_has_died_too(scene, events):
    scene.after(events)
    run = scene.type(f"{REPAIR_AND_TAKE_OVER} -e p2p_switched_off={STANDBY}")
    assert (status(run), scene.cluster.leaders()) == ("done", [MAC]), scene.operator.transcript()


def test_the_start_of_the_mac_does_not_wait_for_a_dead_leader(scene):
    scene.after("failover standby_dies")
    run = scene.operator.follow(scene.type("diagnose.yml"))
    assert (status(run), scene.cluster.count_voters()) == ("done", 2), scene.operator.transcript()
    assert run.report["next"]["why"].startswith("LEADER_DOWN"), scene.operator.transcript()


def test_the_stopped_mac_starts_while_another_voter_is_dead(scene):
    scene.after("mac_stops voter_dies")
    scene.operator.follow(scene.type("diagnose.yml"))
    assert (scene.cluster.count_voters(), scene.cluster.leaders()) == (2, [MAC]), scene.operator.transcript()


def test_a_refused_takeover_is_repeated_with_its_own_limit(scene):
    scene.after("failover")
    run = scene.type(f"""{TAKE_OVER} -e '{{"p2p_maintenance": "repairs"}}'""")
    assert status(run) == "refused"
    assert f"{RESTART} -e" in run.report["next"]["why"], scene.operator.transcript()


@pytest.mark.parametrize("events", ["mac_stops", "failover"])
def test_a_restart_of_all_voters_starts_the_stopped_mac_first(scene, events):
    scene.after(events)
    before, run = scene.operator.processes(), scene.type(f"{RESTART},{STANDBY},{OTHER}")
    assert status(run) == "done", scene.operator.transcript()
    assert all(scene.operator.processes()[name] != before[name] for name in (STANDBY, OTHER))
    scene.assert_quorum_was_kept()


@pytest.mark.parametrize(
    ("events", "words"),
    [
        ("mac_stops voter_stops", "diagnose.yml"),
        ("failover", "diagnose.yml"),
        ("failover", f"restart.yml -l {STANDBY}"),
        ("failover", f"{RESTART} -e p2p_leader={OTHER}"),
        ("failover push", "update.yml"),
        ("failover voter_stops", "diagnose.yml"),
        ("failover voter_stops", TAKE_OVER),
        ("failover voter_stops", f"{RESTART} -e p2p_leader={OTHER}"),
        ("failover mac_follows voter_stops", TAKE_OVER),
        ("failover mac_wakes voter_stops", "diagnose.yml"),
        ("failover mac_wakes voter_stops", f"{RESTART} -e p2p_leader={OTHER}"),
        ("voter_stops", RESTART),
        ("voter_stops", f"{RESTART} -e p2p_leader={STANDBY}"),
    ],
)
def test_next_leads_to_three_voters_and_one_leader(scene, events, words):
    scene.after(events)
    scene.operator.follow(scene.type(words))
    assert (scene.cluster.count_voters(), len(scene.cluster.leaders())) == (3, 1), scene.operator.transcript()
    scene.assert_quorum_was_kept()


@pytest.mark.parametrize("events", ["mac_stops", "failover", "failover mac_wakes"])
def test_the_alternative_that_a_diagnosis_offers_is_accepted(scene, events):
    scene.after(events)
    (alternative,) = re.findall(r"`(ansible-playbook [^`]+)`", scene.type("diagnose.yml").report["next"]["why"])
    assert status(scene.operator.type(alternative)) == "done", scene.operator.transcript()
    assert scene.cluster.leaders() == [alternative.rpartition("=")[2]]


@pytest.mark.parametrize("stays_awake", [True, False])
def test_a_set_up_keeps_the_running_leader_awake_unless_that_is_declined(scene, monkeypatch, stays_awake):
    started, pid = [], scene.mac.pid
    monkeypatch.setattr(_stay_awake, "missing_command", lambda _agent, own: None if started else ["caffeinate", own])
    monkeypatch.setattr(_stay_awake, "start", started.append)
    words = f"setup.yml -e p2p_mac_stays_awake={stays_awake}"
    assert any("caffeinate" in line for line in scene.type(f"{words} --check").plan_lines) == stays_awake
    assert not started
    assert status(scene.type(words)) == "done", scene.operator.transcript()
    assert started == ([["caffeinate", pid]] if stays_awake else [])
    assert scene.mac.pid == pid
    assert (_stay_awake.VARIABLE in scene.mac.plist.read_text()) == stays_awake


def test_the_alternative_is_for_the_same_cluster(scene):
    scene.after("failover")
    step = scene.type("diagnose.yml -e ansible_port=2222").report["next"]
    assert step["command"] == f"{PLAY}{RESTART} -e ansible_port=2222"
    assert f"`{PLAY}{TAKE_OVER} -e ansible_port=2222`" in step["why"]


@pytest.mark.parametrize(
    ("events", "words"),
    [
        ("failover mac_follows voter_dies", TAKE_OVER),
        ("failover mac_follows voter_dies", f"{RESTART} -e p2p_leader={OTHER}"),
        ("failover mac_wakes voter_dies", "diagnose.yml"),
        ("voter_dies", RESTART),
    ],
)
def test_a_dead_voter_is_the_next_step_if_the_guard_needs_it(scene, events, words):
    scene.after(events)
    run = scene.operator.follow(scene.type(words))
    assert run.report["next"]["command"].startswith(f"ansible {OTHER} -m ping"), scene.operator.transcript()
    scene.assert_quorum_was_kept()
