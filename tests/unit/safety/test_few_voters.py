# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a cluster with only one voter, and on one where SSH fails to one of three voters."""

from __future__ import annotations

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible.errors import AnsibleConnectionFailure
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run

pytestmark = pytest.mark.slow
PLAY, VOTER = "ansible-playbook playbooks/", simulated.VOTERS[0]


def status(run):
    return run.report["result"]["status"]


@pytest.mark.parametrize("leader", [VOTER, simulated.MAC])
def test_the_only_voter_is_updated_restarted_and_rolled_back(monkeypatch, leader):
    monkeypatch.setattr(simulated, "VOTERS", (VOTER,))
    with simulation.at_work(leader, workers=0) as operator:
        first = operator.cluster.newest_commit
        operator.push()
        for line in ("setup.yml", "update.yml", f"restart.yml -l {VOTER}", "rollback.yml"):
            assert not operator.type(f"{PLAY}{line} --check").report["stopped"], operator.transcript()
            assert status(operator.type(PLAY + line)) == "done", operator.transcript()
        assert operator.on(first) == list(operator.nodes)


@pytest.mark.parametrize("leader", [VOTER, simulated.MAC])
@pytest.mark.parametrize("line", ["update.yml", "restart.yml -l hetzner-0,vultr-1,nebius-2,lambda-3,hetzner-4"])
def test_the_preview_and_the_run_agree_if_ssh_fails_to_a_voter(monkeypatch, leader, line):
    with simulation.at_work(leader) as operator:
        operator.type(f"{PLAY}setup.yml")
        operator.push()
        lost, call = operator.voters[1], Run._module

        def without_ssh(run, task, arguments):
            if task.node == lost:
                raise AnsibleConnectionFailure("Permission denied (publickey).")
            return call(run, task, arguments)

        monkeypatch.setattr(Run, "_module", without_ssh)
        before, preview = operator.processes(), operator.type(f"{PLAY}{line} --check")
        run = operator.type(PLAY + line)
        restarted = {name for name, pid in operator.processes().items() if pid != before[name]}
        assert restarted == set(operator.nodes) - {lost}, operator.transcript()
        assert preview.report["changes"].keys() == restarted, operator.transcript()
        assert preview.report["stopped"] == run.report["stopped"], operator.transcript()
