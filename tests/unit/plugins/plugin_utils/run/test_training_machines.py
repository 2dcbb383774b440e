# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a training's machine needs: an environment for its GPU, and a controller that stays awake."""

import types

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.schema import Gpu, Gpus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _gpus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan.trainings import _entry
from ansible_collections.ringrift.p2p.tests.support import healthy

HOSTS = """hosts:
  vast-1: {ssh_host: 192.0.2.1, gpu: RTX 4090}
  vast-2: {ssh_host: 192.0.2.2, gpu: RTX 4090}
"""
OLD_DRIVER, NEW_DRIVER = [["535.1", "8.9"]], [["580.1", "8.9"]]


def cluster_of(text=HOSTS):
    return healthy._inputs.read_cluster(text.encode(), "hosts.yaml", healthy.SETTINGS)


def machine(name="vast-1", used_mib=()):
    observation = healthy.observation(name, [name], name)
    kind = {"driver": "580.1", "compute_capability": "8.9", "utilization": 0}
    found = [{**healthy.empty_record(Gpu), **kind, "used_mib": used} for used in used_mib]
    observation["gpus"] = {**healthy.empty_record(Gpus), "present": bool(found), "found": found}
    return observation


@pytest.mark.parametrize(("used_mib", "idle"), [([900], 0), ([900, 0, 0, 0], 3), ([0, 0, 0, 0], 3)])
def test_a_loop_uses_one_gpu_whatever_its_utilization(monkeypatch, used_mib, idle):
    monkeypatch.setattr(_gpus, "has_no_lasting_job", lambda _observation: False)
    observation = {**machine(used_mib=used_mib), "services": [{"role": "loop", "pid": 9}], "jobs": {"selfplay": 0}}
    assert _gpus._idle_count(observation, observation["gpus"]["found"]) == idle


@pytest.mark.parametrize(
    ("built_for", "phase", "expected"),
    [([], "running", NEW_DRIVER), (OLD_DRIVER, "running", OLD_DRIVER), (OLD_DRIVER, "waiting", NEW_DRIVER)],
)
def test_an_environment_is_replaced_once_it_does_not_fit_the_gpu(built_for, phase, expected):
    holder = types.SimpleNamespace(entry={"version": {"gpus": built_for}}, phase=phase)
    assert _entry._gpus(cluster_of()["hosts"]["vast-1"], machine(used_mib=[0]), holder) == expected


def test_a_scheduled_check_keeps_an_inventory_that_a_variable_has_chosen():
    variables = {"ANSIBLE_INVENTORY": "/home/ada/own.yml"}
    controller = _schedule.Controller(False, 501, "/home/ada", "/p2p", "/usr/bin/ansible-playbook", "", variables)
    assert " ANSIBLE_INVENTORY=/home/ada/own.yml " in _schedule.command(controller)


@pytest.mark.parametrize("is_mac", [True, False])
def test_a_mac_stays_awake_during_a_scheduled_check(is_mac):
    controller = _schedule.Controller(is_mac, 501, "/home/ada", "/home/ada/p2p", "/usr/bin/ansible-playbook", "", {})
    assert ("caffeinate -i /usr/bin/ansible-playbook" in _schedule.command(controller)) is is_mac
