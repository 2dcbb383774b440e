# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A recovery also replaces a lost leader."""

import pytest
from ansible.errors import AnsibleConnectionFailure
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work

pytestmark = pytest.mark.slow


def test_a_lost_leader_is_replaced_by_the_command_that_the_refusal_prints(monkeypatch):
    with at_work(leader="hetzner-0", workers=3) as operator:
        *lost, survivor = operator.voters
        for name in lost:
            operator.cluster.machines[name].power_off()
        operator.cluster.sleep(900)
        call = Run._module

        def without_ssh(run, task, arguments):
            if task.node in lost:
                raise AnsibleConnectionFailure("ssh: connect to host node port 22: No route to host")
            return call(run, task, arguments)

        monkeypatch.setattr(Run, "_module", without_ssh)
        line = f"ansible-playbook playbooks/recover.yml -e p2p_survivors={survivor} -e p2p_gone={','.join(lost)}"
        refusal = " ".join(operator.type(line).report["problems"])
        # A simulated node never reports other voters, so only the change of leader can finish here.
        operator.type(refusal.split("`")[1])
        assert list(operator.cluster.leaders()) == [survivor], operator.transcript()
        assert f"preferred_leader: {survivor}" in operator.cluster.hosts_file.read_text()
