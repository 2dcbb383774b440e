# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of an uninstall only lists the faults that the nodes' original files have."""

from __future__ import annotations

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY, NODE = "ansible-playbook playbooks/", "vultr-1"


@pytest.mark.parametrize(("leaders", "count"), [([NODE], 1), ([NODE, MAC], 0), ([NODE, MAC, NODE], 1)])
def test_only_the_present_leader_misses_the_variable(leaders, count):
    with simulation.at_work(workers=0, mac_votes=True) as operator:
        Mac(operator.cluster)
        for name in leaders:
            operator.type(f"{PLAY}stabilize.yml -e p2p_leader={name}")
        lines = operator.type(f"{PLAY}uninstall.yml --check").plan_lines
    assert lines[0].startswith("plan     uninstall from"), operator.transcript()
    expected = f"returns  {NODE}: RINGRIFT_IS_COORDINATOR is missing on the node that should lead"
    assert [line for line in lines if "RINGRIFT_IS_COORDINATOR is" in line] == [expected][:count]
