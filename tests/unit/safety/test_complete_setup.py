# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The set-up leaves no risk to a note: it restarts nodes under the keeper, and switches off what else restarts them."""

import os
import plistlib
import signal

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import HEALER_SWITCHES
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY, LEADER, WORKER = "ansible-playbook playbooks/", "hetzner-0", "lambda-3"
SETUP = f"{PLAY}setup.yml"
CRON_LINE = "* * * * * root pgrep -f p2p_orchestrator.py || systemctl restart ringrift-p2p\n"


def status(run):
    return run.report["result"]["status"]


def healers_off(environment):
    return [environment.get(name) == "0" for name in HEALER_SWITCHES]


@pytest.mark.parametrize("is_protected", [False, True])
def test_the_first_crash_after_the_set_up_kills_no_training(is_protected):
    with simulation.at_work() as operator:
        mac, before = Mac(operator.cluster), operator.processes()
        if is_protected:
            operator.type(f"{PLAY}protect.yml")
            operator.type(f"{PLAY}stabilize.yml")
            assert operator.processes() == before
        mac_pid = mac.pid
        assert status(operator.type(SETUP)) == "done", operator.transcript()
        assert mac.pid == mac_pid
        assert not operator.type(SETUP).report["changes"]
        operator.start_training(WORKER)
        operator.cluster.listener(WORKER).receive(signal.SIGKILL)
        operator.cluster.sleep(120)
        assert operator.cluster.jobs(operator.cluster.machines[WORKER])


def test_a_node_that_trains_is_protected_at_once_and_restarts_later():
    with simulation.at_work() as operator:
        item, pid = operator.start_training(WORKER, 3000), operator.processes()[WORKER]
        run = operator.type(SETUP)
        assert (status(run), operator.processes()[WORKER]) == ("unfinished", pid), operator.transcript()
        assert run.report["after"]["nodes"][WORKER]["protected"], operator.transcript()
        last = operator.follow(run)
        assert last.report["after"]["nodes"][WORKER]["under_keeper"], operator.transcript()
        assert not item.is_lost


def test_voters_that_quorum_needs_are_protected_without_a_restart():
    with simulation.at_work(leader=LEADER, mac_votes=True) as operator:
        operator.cluster.mac_is_up = False
        operator.cluster.sleep(600)
        pid, run = operator.processes()[LEADER], operator.type(SETUP)
        assert (status(run), operator.processes()[LEADER]) == ("unfinished", pid), operator.transcript()
        assert run.report["after"]["nodes"][LEADER]["protected"], operator.transcript()


def test_the_healers_stay_off_until_the_removal():
    with simulation.at_work(leader=LEADER) as operator:
        listener = operator.cluster.listener
        assert f"disable  {LEADER}: the remote healers that have a switch" in operator.type(SETUP).plan_lines
        assert all(healers_off(listener(LEADER).environment))
        operator.type(f"{PLAY}stabilize.yml -e p2p_leader=vultr-1")
        assert all(healers_off(listener("vultr-1").environment))
        operator.type(f"{PLAY}stabilize.yml -e p2p_leader={LEADER}")
        assert status(operator.type(f"{PLAY}uninstall.yml")) == "done", operator.transcript()
        assert not any(healers_off(listener(LEADER).environment))


def test_only_the_set_up_restarts_a_leader_whose_healers_were_kept():
    with simulation.at_work(leader=LEADER) as operator:
        operator.type(f"{SETUP} -e orchestrator_remote_healers=true")
        assert not any(healers_off(operator.cluster.listener(LEADER).environment))
        assert not operator.type(f"{PLAY}stabilize.yml").report["changes"]
        assert operator.type(SETUP).report["changes"].keys() == {LEADER}
        assert all(healers_off(operator.cluster.listener(LEADER).environment))


def test_the_macs_agent_has_the_healers_off_until_the_removal():
    with simulation.at_work() as operator:
        mac = Mac(operator.cluster)
        original = plistlib.loads(mac.plist.read_bytes())
        for line in (f"{SETUP} --check", f"{SETUP} -l {WORKER}"):
            operator.type(line)
            assert plistlib.loads(mac.plist.read_bytes()) == original
        operator.type(f"{SETUP} -e orchestrator_remote_healers=true")
        assert not any(healers_off(plistlib.loads(mac.plist.read_bytes())["EnvironmentVariables"]))
        operator.type(SETUP)
        assert all(healers_off(plistlib.loads(mac.plist.read_bytes())["EnvironmentVariables"]))
        operator.type(f"{PLAY}uninstall.yml")
        assert plistlib.loads(mac.plist.read_bytes()) == original


@pytest.mark.parametrize(("option", "is_disabled"), [("", True), (" -e orchestrator_disable_rivals=false", False)])
def test_a_watchdog_stays_disabled_until_the_removal(option, is_disabled):
    with simulation.at_work() as operator:
        table = operator.cluster.folder / WORKER / "etc/cron.d/p2p"
        table.parent.mkdir(exist_ok=True)
        table.write_text(CRON_LINE)
        run = operator.type(SETUP + option)
        assert any(line.startswith(f"disable  {WORKER}: the watchdog") for line in run.plan_lines) is is_disabled
        operator.type(f"{PLAY}restart.yml -l {WORKER}")
        assert (CRON_LINE not in table.read_text().splitlines(True)) is is_disabled, operator.transcript()
        operator.type(f"{PLAY}uninstall.yml")
        assert table.read_text() == CRON_LINE


def test_one_node_can_keep_its_watchdog():
    with simulation.at_work() as operator:
        table = operator.cluster.folder / WORKER / "etc/cron.d/p2p"
        table.parent.mkdir(exist_ok=True)
        table.write_text(CRON_LINE)
        run = Run(operator.cluster, simulation.parse(SETUP))
        run.hostvars[WORKER]["orchestrator_disable_rivals"] = False
        assert status(run.execute()) == "done"
        assert table.read_text() == CRON_LINE
