# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback, a change of leader and `uninstall` leave the nodes of a simulated cluster as they say."""

from __future__ import annotations

import os
import pathlib

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.module_utils._node import hosts_digest
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC

pytestmark = pytest.mark.slow

PLAY = "ansible-playbook playbooks/"
FAILOVER = f"{PLAY}stabilize.yml -e p2p_leader=vultr-1 -e p2p_switched_off={MAC}"
NOTE = "# a machine that was added on the Mac\n"


@pytest.fixture
def operator():
    with simulation.at_work() as operator:
        operator.type(f"{PLAY}setup.yml")
        yield operator


def status(run):
    return run.report["result"]["status"]


def lose_the_mac(operator):
    operator.cluster.mac_is_up = False
    operator.cluster.sleep(600)


def edit_on_nodes(operator):
    """Give all nodes an edit that the operator's file lacks."""
    operator.cluster.sleep(600)
    for name in operator.nodes:
        file = pathlib.Path(f"{operator.cluster.folder}/{name}{simulated.HOSTS_FILE}")
        file.write_text(file.read_text() + NOTE)
        os.utime(file, (operator.cluster.now, operator.cluster.now))


def test_the_undo_of_a_limited_update_includes_the_earlier_runs_on_other_nodes(operator):
    old, (first, second) = operator.cluster.newest_commit, operator.workers[:2]
    operator.push()
    operator.type(f"{PLAY}update.yml -l {first}")
    operator.type(operator.type(f"{PLAY}update.yml -l {second}").undo)
    assert operator.on(old) == list(operator.nodes), operator.transcript()


def test_a_plain_rollback_undoes_one_run_and_offers_the_rest(operator):
    old, new = operator.cluster.newest_commit, operator.push()
    operator.type(f"{PLAY}update.yml -l lambda-3")
    operator.type(f"{PLAY}update.yml")
    run = operator.type(f"{PLAY}rollback.yml")
    assert operator.on(new) == ["lambda-3"] and f"from {new[:7]} to {old[:7]}" in "\n".join(run.plan_lines)
    assert operator.follow(run).report["next"]["command"] is None and operator.on(old) == list(operator.nodes)


@pytest.mark.parametrize("is_expected", [True, False], ids=["job in the plan", "job begins later"])
def test_a_node_that_a_rollback_skips_stays_as_it_was_and_follows_later(operator, is_expected, monkeypatch):
    old, new, busy = operator.cluster.newest_commit, operator.push(), operator.workers[0]
    operator.type(f"{PLAY}update.yml")
    operator.start_selfplay()
    if not is_expected:
        monkeypatch.setattr(
            f"{simulation.controller.PLUGINS}.plugin_utils._run.work._restart_node.NodeRestart._becomes_free",
            lambda *_: True,
        )
    machine, before = operator.cluster.machines[busy], operator.configuration()[busy]
    moves = len(machine.reflog)
    run = operator.type(f"{PLAY}rollback.yml -e p2p_busy=leave")
    assert status(run) == "unfinished" and operator.configuration()[busy] == before and busy in operator.on(new)
    assert (len(machine.reflog) == moves) is is_expected
    assert status(operator.follow(run)) == "done" and operator.on(old) == list(operator.nodes)


def test_a_rollback_is_not_done_while_a_node_with_the_change_is_in_maintenance(operator):
    operator.push()
    update = operator.type(f"{PLAY}update.yml")
    (operator.cluster.folder / "lambda-3/etc/ringrift/maintenance").touch()
    run = operator.type(update.undo)
    assert status(run) == "unfinished" and "End the maintenance of lambda-3" in run.report["next"]["why"]


@pytest.mark.parametrize("cancel_in", [None, ("orchestrator_service", 0, 0)], ids=["skipped", "interrupted"])
def test_a_change_of_leader_that_did_not_happen_leaves_no_file_with_the_new_name(cancel_in):
    with simulation.at_work(leader="nebius-2") as operator:
        operator.cluster.mac_gossips = True
        # Under the keeper, the training would not be in the way.
        operator.type(f"{PLAY}protect.yml")
        operator.start_training("hetzner-0")
        run = operator.type(f"{PLAY}stabilize.yml -e p2p_leader=hetzner-0", cancel_in)
        operator.cluster.sleep(600)
        texts = [operator.cluster.hosts_file.read_text(), *map(operator.hosts_file, operator.nodes)]
        assert set(map(hosts_digest.preferred_leader, texts)) == {"nebius-2"} and run.undo is None


def test_after_a_failover_every_node_and_the_controller_name_the_new_leader(operator):
    lose_the_mac(operator)
    operator.cluster.next_gossip, original = float("inf"), operator.cluster.hosts_file.read_text()
    run = operator.type(FAILOVER)
    texts = {operator.cluster.hosts_file.read_text(), *map(operator.hosts_file, operator.nodes)}
    assert list(map(hosts_digest.preferred_leader, texts)) == ["vultr-1"]
    assert pathlib.Path(run.report["run"]["hosts_file"]["backup"]).read_text() == original


@pytest.mark.parametrize("command", ["stabilize.yml -e p2p_gone=lambda-3", "rollback.yml"])
def test_nothing_writes_the_hosts_file_while_the_voters_have_a_newer_one(operator, command):
    operator.cluster.machines["hetzner-4"].power_off()
    operator.cluster.sleep(600)
    operator.type(f"{PLAY}stabilize.yml -e p2p_gone=hetzner-4")
    operator.cluster.machines["lambda-3"].power_off()
    edit_on_nodes(operator)
    own = operator.cluster.hosts_file.read_text()
    run = operator.type(PLAY + command)
    assert status(run) == "refused" and "fetch_hosts_file" in run.report["next"]["command"], run.screen
    assert operator.cluster.hosts_file.read_text() == own and all(
        NOTE in operator.hosts_file(name) for name in operator.voters
    )


def test_a_rollback_of_code_leaves_the_nodes_their_newer_hosts_file(operator):
    old, _new = operator.cluster.newest_commit, operator.push()
    update = operator.type(f"{PLAY}update.yml")
    edit_on_nodes(operator)
    operator.type(update.undo)
    assert operator.on(old) == list(operator.nodes) and all(
        NOTE in operator.hosts_file(name) for name in operator.nodes
    )


def test_uninstall_keeps_the_code_the_hosts_file_and_the_leader_after_a_failover():
    with simulation.at_work(by_hand=["lambda-3"]) as operator:
        operator.type(f"{PLAY}setup.yml")
        commit = operator.push()
        operator.type(f"{PLAY}update.yml")
        lose_the_mac(operator)
        operator.type(FAILOVER)
        text = operator.cluster.hosts_file.read_text()
        run = operator.type(f"{PLAY}uninstall.yml")
        operator.cluster.sleep(120)
        assert status(run) == "done" and not run.failed, operator.transcript()
        assert operator.on(commit) == list(operator.nodes) and operator.cluster.leaders() == ["vultr-1"]
        assert {operator.cluster.hosts_file.read_text(), *map(operator.hosts_file, operator.nodes)} == {text}
        assert [line.split(":")[0] for line in run.plan_lines if "no original startup" in line] == ["warning  lambda-3"]
        again = operator.type(f"{PLAY}uninstall.yml")
        assert status(again) == "done" and not again.report["changes"]


def test_a_machine_that_the_collection_has_started_first_runs_on_after_uninstall():
    with simulation.at_work(by_hand=["lambda-3"]) as operator:
        operator.cluster.machines["lambda-3"].power_off()
        operator.cluster.machines["lambda-3"].boot()
        operator.cluster.sleep(600)
        operator.type(f"{PLAY}setup.yml")
        assert "stopped  lambda-3" in "\n".join(operator.type(f"{PLAY}rollback.yml -e p2p_run=0 --check").plan_lines)
        run = operator.type(f"{PLAY}uninstall.yml")
        assert status(run) == "done" and operator.cluster.responds("lambda-3"), operator.transcript()
        assert "warning  lambda-3: it has no original startup" in "\n".join(run.plan_lines)
