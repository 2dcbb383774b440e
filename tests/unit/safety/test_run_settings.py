# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A setting of the whole run can't come from one node."""

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.controller import Run

pytestmark = pytest.mark.slow


def play(operator, words, node, name, value):
    run = Run(operator.cluster, simulation.parse(f"ansible-playbook playbooks/{words}"))
    run.hostvars[node][name] = value
    return run.execute()


@pytest.mark.parametrize(
    ("words", "node", "name", "value"),
    [
        ("update.yml", "hetzner-0", "p2p_busy", "restart"),
        ("setup.yml", "lambda-3", "p2p_paused", "disk swap"),
        ("restart.yml -l hetzner-4", "lambda-3", "p2p_paused", "disk swap"),
    ],
)
def test_a_run_that_changes_nodes_is_refused(words, node, name, value):
    with simulation.at_work() as operator:
        operator.push()
        run = play(operator, words, node, name, value)
        assert f"{name} applies to the whole run, but has another value for {node} " in str(run.error)
        assert not run.calls


@pytest.mark.parametrize("words", ["diagnose.yml", "stabilize.yml --check"])
def test_a_check_goes_on(words):
    with simulation.at_work() as operator:
        assert not play(operator, words, "lambda-3", "p2p_busy", "restart").failed
