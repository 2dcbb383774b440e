# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`protect.yml` is only done if all nodes are protected afterwards, also those that it leaves to a repair."""

from __future__ import annotations

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _result
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation

pytestmark = pytest.mark.slow
PROTECT = "ansible-playbook playbooks/protect.yml"
# With this setting, all nodes have configuration drift.
DRIFT = """-e '{"orchestrator_environment": {"RINGRIFT_LOG_LEVEL": "DEBUG"}}'"""


@pytest.fixture
def operator():
    with simulation.at_work(mac_votes=True) as operator:
        yield operator


def test_a_protection_that_skips_all_nodes_for_their_drift_is_not_done(operator):
    run = operator.type(f"{PROTECT} {DRIFT}")
    assert _result.sentence(run.report).startswith("The protection is not finished: 0 of 5 nodes are protected.")
    assert {why["detail"] for why in run.report["run"]["progress"]["remaining"].values()} == {"it needs a repair first"}


def test_next_leads_from_drift_to_protected_nodes(operator):
    run = operator.type(f"{PROTECT} {DRIFT}")
    assert "playbooks/stabilize.yml" in run.report["next"]["command"], operator.transcript()
    nodes = operator.follow(run).report["after"]["nodes"]
    assert all(nodes[name]["protected"] for name in operator.nodes), operator.transcript()


def test_a_node_that_is_down_counts_as_remaining(operator):
    name = operator.workers[0]
    operator.cluster.machines[name].power_off()
    run = operator.type(PROTECT)
    assert (
        _result.sentence(run.report)
        == f"The protection is not finished: 4 of 5 nodes are protected. Remaining: {name}."
    )


def test_a_protected_node_stays_protected_despite_its_drift(operator):
    operator.type(PROTECT)
    run = operator.type(f"{PROTECT} {DRIFT}")
    assert _result.remaining(run.report) == []
