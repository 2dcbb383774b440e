# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Leadership moves to and from the Mac in one run, and `next` ends a split. The controller is that Mac."""

from __future__ import annotations

import os
from unittest import mock

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _mac_restart
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY, NODE = "ansible-playbook playbooks/", "vultr-1"
RESTART, STABILIZE = f"{PLAY}restart.yml -l {MAC}", f"{PLAY}stabilize.yml"
commands = pytest.mark.parametrize("command", [RESTART, STABILIZE])


@pytest.fixture
def operator():
    with simulation.at_work(mac_votes=True) as operator:
        yield operator


@pytest.fixture
def mac(operator):
    mac = Mac(operator.cluster)
    operator.finish(f"{PLAY}setup.yml")
    return mac


def status(run):
    return run.report["result"]["status"]


def fail_over(operator, mac):
    mac.unload()
    operator.cluster.sleep(600)
    operator.type(f"{STABILIZE} -e p2p_leader={NODE}")


def return_with_old_file(operator, mac, note=""):
    """Fail over from another controller, which adds `note` to the hosts file. Gossip never corrects the Mac's file."""
    cluster = operator.cluster
    mac.keep_own_hosts_file()
    cluster.hosts_file.write_text(cluster.hosts_file.read_text() + note)
    fail_over(operator, mac)
    mac.hosts_file.replace(cluster.hosts_file)
    mac.hosts_file.symlink_to(cluster.hosts_file)
    mac.load()
    cluster.sleep(120)
    assert cluster.leaders() == [NODE, MAC]


def assert_only_leader(operator, name):
    """Check that one node leads, that every hosts file prefers it, and that this lasts."""
    cluster = operator.cluster
    assert cluster.leaders() == [name], operator.transcript()
    files = [cluster.hosts_file.read_text(), *map(operator.hosts_file, operator.nodes)]
    assert all(f"preferred_leader: {name}\n" in text for text in files), operator.transcript()
    cluster.sleep(300)
    assert cluster.leaders() == [name]
    assert not operator.type(STABILIZE).report["changes"], operator.transcript()


def restarted_since(operator, before):
    return [name for name, pid in operator.processes().items() if pid != before[name]]


@commands
@pytest.mark.parametrize("is_running", [True, False])
def test_one_run_hands_leadership_to_the_mac(operator, mac, command, is_running):
    fail_over(operator, mac)
    if is_running:
        operator.type(RESTART)
    before, line = operator.processes(), f"{command} -e p2p_leader={MAC}"
    preview = operator.type(f"{line} --check")
    assert operator.cluster.leaders() == [NODE]
    assert any("as a follower" in line for line in preview.plan_lines) != is_running
    run = operator.type(preview.report["next"]["command"])
    assert status(run) == "done", operator.transcript()
    assert {MAC, NODE} <= preview.report["changes"].keys()
    assert restarted_since(operator, before) == [NODE]
    assert operator.cluster.most_leaders == 1
    assert_only_leader(operator, MAC)


@commands
def test_one_run_takes_leadership_from_the_mac(operator, mac, command):
    before, line = operator.processes(), f"{command} -e p2p_leader={NODE}"
    preview = operator.type(f"{line} --check")
    assert operator.cluster.leaders() == [MAC]
    assert status(operator.type(preview.report["next"]["command"])) == "done", operator.transcript()
    assert restarted_since(operator, before) == [NODE]
    assert operator.cluster.listener(NODE).started < mac.started
    assert_only_leader(operator, NODE)


def test_a_handover_within_the_macs_limit_repairs_no_other_node(operator, mac):
    with operator.cluster.machines["lambda-3"].entered():
        operator.cluster.machines["lambda-3"].service.systemctl("stop")
    operator.cluster.sleep(300)
    before = operator.processes()
    assert status(operator.type(f"{RESTART} -e p2p_leader={NODE}")) == "done", operator.transcript()
    assert restarted_since(operator, before) == [NODE]


def test_a_limit_without_the_mac_keeps_it_out_of_a_change_of_leader(operator, mac):
    assert status(operator.type(f"{STABILIZE} -l {NODE} -e p2p_leader={NODE}")) == "refused"
    assert operator.cluster.leaders() == [MAC]


@commands
def test_jobs_on_the_mac_refuse_the_whole_change(operator, mac, command):
    mac.jobs, before = ["python3 scripts/train.py"], operator.processes()
    assert status(operator.type(f"{command} -e p2p_leader={NODE}")) == "refused", operator.transcript()
    assert operator.processes() == before
    assert_only_leader(operator, MAC)


def test_the_mac_does_not_take_over_from_a_node_that_cannot_step_down(operator, mac):
    fail_over(operator, mac)
    operator.type(RESTART)
    operator.cluster.machines["hetzner-0"].power_off()
    operator.cluster.sleep(300)
    assert status(operator.type(f"{RESTART} -e p2p_leader={MAC}")) == "refused", operator.transcript()
    assert operator.cluster.leaders() == [NODE]


@pytest.mark.parametrize("leader", [MAC, NODE])
def test_the_former_leader_stays_if_the_macs_restart_fails(operator, mac, monkeypatch, leader):
    if leader == NODE:
        fail_over(operator, mac)
        operator.type(RESTART)
    monkeypatch.setattr(_mac_restart, "run", lambda _order: {"changed": False, "done": [], "failed": True, "msg": "no"})
    run = operator.type(f"{RESTART} -e p2p_leader={NODE if leader == MAC else MAC}")
    assert status(run) == "failed", operator.transcript()
    assert_only_leader(operator, leader)


@pytest.mark.parametrize("is_running", [True, False])
@pytest.mark.parametrize("stays_down", [True, False])
def test_the_former_leader_leads_again_if_the_mac_exits_as_the_leader(operator, mac, is_running, stays_down):
    fail_over(operator, mac)
    if is_running:
        operator.type(RESTART)
    cluster, load, exits = operator.cluster, mac.load, []

    def load_and_exit():
        load()
        if mac.insists or (stays_down and exits):
            exits.append(cluster.now)
            cluster.mac_is_up, mac.pid = False, None

    mac.load = load_and_exit
    run = operator.type(f"{RESTART} -e p2p_leader={MAC}")
    assert status(run) == "failed", operator.transcript()
    assert f"rolled back {NODE}, so that it leads again" in run.report["problems"]
    assert len(exits) == 1 + stays_down
    assert cluster.responds(MAC) != stays_down
    mac.load = load
    operator.type(RESTART)
    assert_only_leader(operator, NODE)
    assert cluster.most_leaders == 1


def test_the_leader_is_not_restarted_for_a_stopped_mac_that_does_not_start(operator, mac):
    fail_over(operator, mac)
    mac.load, before = lambda: None, operator.processes()
    run = operator.type(f"{RESTART} -e p2p_leader={MAC}")
    assert status(run) == "failed", operator.transcript()
    assert f"{MAC} has not started as a follower" in " ".join(run.report["problems"])
    assert operator.processes() == before
    assert_only_leader(operator, NODE)


def test_the_leader_is_not_restarted_for_a_running_mac_with_an_invalid_agent(operator, mac, monkeypatch):
    fail_over(operator, mac)
    operator.type(RESTART)
    monkeypatch.setattr(_mac_restart, "validate", mock.Mock(side_effect=OSError("no valid property list")))
    before, run = operator.processes(), operator.type(f"{RESTART} -e p2p_leader={MAC}")
    assert status(run) == "failed", operator.transcript()
    assert "no valid property list" in " ".join(run.report["problems"])
    assert operator.processes() == before
    assert_only_leader(operator, NODE)


def test_a_mac_that_has_waited_with_its_old_file_takes_over(operator, mac):
    mac.keep_own_hosts_file()
    fail_over(operator, mac)
    mac.hosts_file.replace(operator.cluster.hosts_file)
    mac.hosts_file.symlink_to(operator.cluster.hosts_file)
    assert status(operator.type(f"{RESTART} -e p2p_leader={MAC}")) == "done", operator.transcript()
    assert_only_leader(operator, MAC)
    assert operator.cluster.most_leaders == 1


@pytest.mark.parametrize("seconds", [0, 5])
def test_ctrl_c_during_the_restart_of_the_former_leader_leaves_it_leading(operator, mac, seconds):
    fail_over(operator, mac)
    cluster, line = operator.cluster, f"{RESTART} -e p2p_leader={MAC}"
    run = Run(cluster, simulation.parse(line), ("orchestrator_service", 0, seconds)).execute()
    assert run.report is None
    cluster.sleep(300)
    assert cluster.leaders() == [NODE]
    cluster.sleep(3600)
    assert status(operator.type(line)) == "done", operator.transcript()
    assert_only_leader(operator, MAC)
    assert cluster.most_leaders == 1


@pytest.mark.parametrize("line", ["diagnose.yml", "stabilize.yml", "stabilize.yml --check", "update.yml -l lambda-3"])
def test_next_ends_the_split_after_the_mac_has_returned(operator, mac, line):
    return_with_old_file(operator, mac)
    pid, run = operator.processes()[NODE], operator.type(PLAY + line)
    assert operator.processes()[NODE] == pid
    assert run.report["next"]["command"] == RESTART, operator.transcript()
    operator.finish(RESTART, preview=True)
    assert_only_leader(operator, NODE)


def test_a_mute_does_not_hide_the_end_of_a_split(operator, mac):
    return_with_old_file(operator, mac)
    run = operator.type(
        f"""{PLAY}diagnose.yml -e '{{"p2p_muted_findings": ["LEADER_UNMANAGED", "HOSTS_FILE_OLDER"]}}'"""
    )
    assert run.report["next"]["command"] == RESTART, operator.transcript()


@pytest.mark.parametrize("leader", [MAC, NODE])
def test_the_returned_mac_makes_either_one_the_leader_in_one_run(operator, mac, leader):
    return_with_old_file(operator, mac)
    assert status(operator.type(f"{RESTART} -e p2p_leader={leader}")) == "done", operator.transcript()
    assert_only_leader(operator, leader)


@commands
def test_a_file_that_lacks_an_edit_changes_no_leader(operator, mac, command):
    return_with_old_file(operator, mac, "# an edit\n")
    before, run = operator.processes(), operator.type(f"{command} -e p2p_leader={MAC}")
    assert (status(run), run.report["next"]["command"]) == ("refused", RESTART), operator.transcript()
    assert operator.processes() == before
    operator.follow(run)
    assert_only_leader(operator, NODE)
    assert "# an edit" in operator.cluster.hosts_file.read_text()
