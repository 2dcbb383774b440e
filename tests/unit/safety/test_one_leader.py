# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No task adds a second leader, and a failover works with the dead Mac as one of three voters."""

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible.errors import AnsibleConnectionFailure
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import machine as linux
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY, NEW, OTHER = "ansible-playbook playbooks/", "hetzner-0", "vultr-1"
LINE = "Environment=RINGRIFT_IS_COORDINATOR=true\n"
FAILOVER = f"{PLAY}stabilize.yml -e p2p_leader={NEW}"


def status(run):
    return run.report["result"]["status"]


@pytest.mark.parametrize("undo", ["rollback.yml", "rollback.yml -e p2p_run=0"])
def test_a_rollback_skips_a_second_leader_until_its_line_is_deleted(undo):
    with simulation.at_work() as operator:
        cluster = operator.cluster
        cluster.add_coordinator_line(OTHER)
        cluster.sleep(600)
        operator.type(f"{PLAY}stabilize.yml")
        run = operator.type(PLAY + undo)
        cluster.sleep(120)
        assert (status(run), cluster.leaders()) == ("unfinished", [MAC]), operator.transcript()
        assert f"delete RINGRIFT_IS_COORDINATOR from {linux.UNIT_FILE}" in run.report["next"]["why"]
        assert run.report["run"]["open_tasks"] == []

        unit = cluster.folder / f"{OTHER}{linux.UNIT_FILE}"
        unit.write_text(unit.read_text().replace(LINE, ""))
        assert status(operator.type(PLAY + undo)) == "done", operator.transcript()
        cluster.sleep(120)
        assert cluster.leaders() == [MAC]


@pytest.mark.parametrize("undo", ["rollback.yml", "uninstall.yml"])
def test_a_second_leader_that_was_started_by_hand_does_not_return(undo):
    with simulation.at_work(by_hand=[OTHER]) as operator:
        cluster = operator.cluster
        old = cluster.listener(OTHER)
        with old.machine.entered():
            old.exit(0)
            variables = {"RINGRIFT_IS_COORDINATOR": "true"}
            simulated.Orchestrator(old.machine, old.argv, environment=variables, directory=simulated.FOLDER)
        cluster.sleep(600)
        operator.type(f"{PLAY}stabilize.yml")
        assert cluster.leaders() == [MAC]
        operator.type(PLAY + undo)
        cluster.sleep(120)
        assert cluster.leaders() == [MAC], operator.transcript()


@pytest.fixture
def operator():
    """Return the operator of a cluster whose leader, the Mac, is one of three voters and has just died."""
    with simulation.at_work(mac_votes=True) as operator:
        operator.type(f"{PLAY}setup.yml")
        operator.cluster.mac_is_up = False
        operator.cluster.sleep(600)
        yield operator


def test_a_voter_takes_over_and_hands_back(operator):
    cluster, before = operator.cluster, operator.processes()
    why = operator.type(f"{PLAY}diagnose.yml").report["next"]["why"]
    assert any(f"p2p_leader={name}" in why for name in (NEW, OTHER)), operator.transcript()
    failover = f"{FAILOVER} -e p2p_switched_off={MAC}"
    assert not operator.type(f"{failover} --check").report["stopped"], operator.transcript()
    run = operator.type(failover)
    assert (status(run), run.failed, cluster.leaders()) == ("done", False, [NEW]), operator.transcript()
    assert operator.processes()[OTHER] == before[OTHER]
    assert "When mac-studio is back, its agent waits" in run.report["next"]["why"], operator.transcript()

    Mac(cluster)
    cluster.sleep(120)
    run = operator.type(f"{PLAY}restart.yml -l {MAC} -e p2p_leader={MAC}")
    assert (status(run), cluster.leaders()) == ("done", [MAC]), operator.transcript()


def test_no_voter_restarts_for_anything_else_while_the_mac_is_dead(operator):
    before = operator.processes()
    operator.type(f"{PLAY}restart.yml -l {NEW},{OTHER}")
    assert operator.processes() == before, operator.transcript()


def test_the_last_voter_does_not_restart_to_take_over(operator, monkeypatch):
    operator.cluster.machines[OTHER].power_off()
    operator.cluster.sleep(600)
    before, call = operator.processes(), Run._module

    def without_ssh(run, task, arguments):
        if task.node == OTHER:
            raise AnsibleConnectionFailure("ssh: connect to host node port 22: Connection timed out")
        return call(run, task, arguments)

    monkeypatch.setattr(Run, "_module", without_ssh)
    assert status(operator.type(FAILOVER)) == "refused", operator.transcript()
    assert operator.processes() == before
