# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The `next` of a preview works on a cluster that keeps working, and never does more than the preview has shown."""

from __future__ import annotations

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY = "ansible-playbook playbooks/"


@pytest.fixture
def operator():
    with simulation.at_work() as operator:
        yield operator


@pytest.fixture
def mac(operator):
    mac = Mac(operator.cluster)
    operator.finish(f"{PLAY}setup.yml")
    return mac


def previewed(operator, task):
    command = operator.type(f"{PLAY}{task} --check").report["next"]["command"]
    assert "p2p_plan=" in command, operator.transcript()
    return command


def test_an_update_goes_on_after_selfplay_has_started(operator, mac):
    commit = operator.push()
    command = previewed(operator, "update.yml")
    operator.start_selfplay()
    assert operator.type(command).report["result"]["status"] == "done", operator.transcript()
    assert operator.on(commit) == list(operator.nodes)
    assert mac.head == commit


def test_an_update_is_refused_after_another_push(operator, mac):
    shown = operator.push()
    command, before = previewed(operator, "update.yml"), operator.processes()
    pushed = operator.push()
    run = operator.type(command)
    assert run.report["result"]["status"] == "refused", operator.transcript()
    assert f"would get the code {pushed[:12]} instead of {shown[:12]}" in "\n".join(run.report["stopped"])
    assert operator.processes() == before
    operator.follow(run)
    assert operator.on(pushed) == list(operator.nodes), operator.transcript()


@pytest.mark.parametrize(("was_training", "status"), [(True, "done"), (False, "refused")])
def test_the_leaders_restart_only_risks_a_training_if_the_preview_has_shown_one(operator, mac, was_training, status):
    if was_training:
        operator.start_training(operator.workers[0])
    command = previewed(operator, f"restart.yml -l {MAC}")
    operator.start_training(operator.workers[1])
    run = operator.type(command)
    assert run.report["result"]["status"] == status, operator.transcript()
    assert "nothing to do" not in "".join(run.plan_lines)
