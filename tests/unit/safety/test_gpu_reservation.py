# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A declared training reserves its GPU through the node's policy. This runs in the simulator."""

import os

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.module_utils._generation import managed_files
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import ROLES_VARIABLE
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _desired_nodes

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import trainings

pytestmark = pytest.mark.slow


def roles_path(scene):
    return scene.cluster.listener(scene.first).environment.get(ROLES_VARIABLE)


def processes(scene):
    return {name: scene.cluster.listener(name).pid for name in scene.operator.nodes}


def restarted_since(scene, before):
    return [name for name, pid in processes(scene).items() if pid != before[name]]


def start_without_policy(scene, **settings):
    """Start the training as release 5.0.0 does, with nothing but --training-only."""
    scene.settings(p2p_trainings={"lane": scene.entry()}, **settings)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(_desired_nodes, "_with_reserved_gpu", lambda node, _observations: node)
        scene.play(status="done")
    assert not roles_path(scene)


@pytest.mark.parametrize("own", [None, "/srv/roles.yaml"])
def test_the_policy_lasts_as_long_as_the_training_and_restarts_no_other_node(scene, own):
    settings = {"orchestrator_environment": {ROLES_VARIABLE: own}} if own else {}
    scene.settings(**settings)
    scene.play(status="done")
    before, hosts = processes(scene), scene.cluster.hosts_file.read_text()

    scene.settings(p2p_trainings={"lane": scene.entry(iterations=1)}, **settings)
    scene.play(status="done")
    roles = yaml.safe_load(scene.path(scene.first, roles_path(scene)).read_text())["nodes"]
    assert list(roles.items()) == [("", {}), (scene.first, {"role": "trainer", "selfplay_enabled": False})]
    assert not scene.play(status="done").report["changes"]

    scene.iterate(2)
    scene.play(status="done")
    assert roles_path(scene) == own
    assert not scene.path(scene.first, managed_files.TRAINING_ROLES).exists()
    assert restarted_since(scene, before) == [scene.first]
    assert scene.cluster.hosts_file.read_text() == hosts


def test_a_training_of_an_earlier_release_gets_the_policy_if_self_play_can_reach_it(scene):
    start_without_policy(scene)
    before, runner = processes(scene), trainings.runners(scene.cluster.machines[scene.first])
    assert f"{scene.first}: restart with the role trainer" in scene.play(status="done").text
    assert roles_path(scene) == managed_files.TRAINING_ROLES
    assert restarted_since(scene, before) == [scene.first]
    assert trainings.runners(scene.cluster.machines[scene.first]) == runner


def test_while_work_is_off_the_policy_waits_for_another_change(scene):
    start_without_policy(scene, orchestrator_autostart=False)
    assert not scene.play(status="done").report["changes"]
    scene.settings(p2p_trainings={"lane": scene.entry()}, orchestrator_autostart=True)
    scene.play(status="done")
    assert roles_path(scene) == managed_files.TRAINING_ROLES
