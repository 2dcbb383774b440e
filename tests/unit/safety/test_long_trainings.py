# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs on a cluster whose trainings take longer than RingRift's limit of 300 s, with and without that limit."""

from __future__ import annotations

import os
import shutil

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.module_utils._service import cordon
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _verdict
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import FOLDER, MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.jobs import Cordon, Gauntlet, Training
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac
from ansible_collections.ringrift.p2p.tests.simulation.sequences.operating import at_work, with_earlier_version

pytestmark = pytest.mark.slow
HOUR = 3600


def play(operator, words, **options):
    return operator.type(f"ansible-playbook playbooks/{words}", **options)


def in_service(operator):
    """Put every node under the keeper."""
    play(operator, "setup.yml")
    operator.push()
    play(operator, "update.yml")
    return operator


@pytest.fixture
def operator(request):
    with at_work(**getattr(request, "param", {})) as user:
        Mac(user.cluster)
        yield in_service(user)


def fill_queues(operator, seconds):
    operator.cluster.queued_trainings = {name: [seconds] * 20 for name in operator.workers}
    operator.cluster.sleep(40)


def cordoned(operator):
    machines = operator.cluster.machines.items()
    return [name for name, node in machines if any(isinstance(item, Cordon) for item in node.processes.values())]


def status(run):
    return run.report["result"]["status"]


def causes(run):
    return sorted(item["cause_name"] for item in run.report["after"]["findings"] if item["code"] == "NO_WORK")


def finish_training(operator, **options):
    training = Training(operator.cluster.listener(operator.workers[0]), 600, **options)
    operator.cluster.sleep(700)
    return training


def copies(folder):
    return [path.read_text() for path in folder.glob("models/recovered_*.pth")]


@with_earlier_version
def test_one_update_reaches_workers_with_full_queues_and_kills_no_training(operator):
    operator.cluster.abandons = True
    fill_queues(operator, HOUR)
    commit, began = operator.push(), operator.cluster.now
    run = play(operator, "update.yml")
    assert (status(run), operator.on(commit), operator.cluster.mac.commit) == ("done", list(operator.nodes), commit)
    assert [training.status for training in operator.cluster.trainings] == [None, None]
    assert operator.cluster.now - began < 900
    assert (cordoned(operator), run.report["work"]["lost"]) == ([], {})


@pytest.mark.parametrize(
    ("operator", "is_pushed"),
    [({"earlier": True}, False), ({}, True)],
    indirect=["operator"],
    ids=["abandoned", "pushed"],
)
def test_a_training_for_which_nobody_waits_delays_no_restart(operator, is_pushed):
    operator.cluster.abandons, worker = True, operator.workers[0]
    training = Training(operator.cluster.listener(worker), HOUR, is_pushed)
    operator.cluster.sleep(320)
    run = play(operator, f"restart.yml -l {worker}")
    assert (status(run), run.report["work"]["delayed"], training.status) == ("done", {}, None)


def test_todays_version_is_waited_for_until_each_model_is_on_the_leader(operator):
    operator.cluster.queued_trainings = dict(zip(operator.workers, ([1000], [3000])))
    operator.cluster.sleep(40)
    commit = operator.push()
    run = play(operator, "update.yml -e p2p_busy_wait=6h")
    assert (status(run), operator.on(commit), causes(run)) == ("done", list(operator.nodes), []), operator.transcript()
    assert [training.item.is_fetched for training in operator.cluster.trainings] == [True, True]
    # The first worker would be idle if the leader waited for the second one.
    assert operator.cluster.mac.commit == commit
    assert operator.cluster.mac.started < operator.cluster.listener(operator.workers[1]).started
    assert "300 s" not in operator.transcript()


def test_the_wait_of_cordoned_nodes_overlaps_the_soak_and_ends_after_six_minutes(operator):
    Gauntlet(operator.cluster.listener(operator.workers[1]), HOUR)
    operator.push()
    run = play(operator, "update.yml")
    delayed = run.report["work"]["delayed"][operator.workers[1]]
    assert (status(run), delayed["outcome"], cordoned(operator)) == ("unfinished", "skipped", [])
    assert delayed["waited"] <= 360 - 120


def test_the_long_wait_reaches_a_full_queue_after_the_model_has_arrived_and_then_the_mac(operator):
    fill_queues(operator, 3000)
    commit = operator.push()
    run = play(operator, "update.yml -e p2p_busy_wait=6h")
    assert (status(run), operator.on(commit), operator.cluster.mac.commit) == ("done", list(operator.nodes), commit)
    assert [training.item.is_fetched for training in operator.cluster.trainings[:2]] == [True, True]
    assert not any(item.is_lost for item in operator.cluster.items)
    assert (cordoned(operator), MAC in run.report["changes"]) == ([], True)


def test_the_long_wait_starts_nothing_after_its_deadline(operator):
    fill_queues(operator, 3000)
    before, mac = operator.processes(), operator.cluster.mac.pid
    operator.push()
    run = play(operator, "update.yml -e p2p_busy_wait=30m")
    assert (status(run), operator.processes(), operator.cluster.mac.pid) == ("unfinished", before, mac)
    assert cordoned(operator) == []


def test_a_cordon_ends_by_itself_if_the_controller_dies(operator):
    fill_queues(operator, 200)
    operator.push()
    play(operator, "update.yml", cancel_in=("orchestrator_service", 0, 0))
    assert cordoned(operator) == list(operator.workers)
    operator.cluster.sleep(cordon.LIFETIME_SECONDS + 40)
    assert cordoned(operator) == []
    assert {item.node for item in operator.cluster.items if item.is_open} == set(operator.workers)


def test_a_preview_cordons_nothing(operator):
    fill_queues(operator, HOUR)
    operator.push()
    run = play(operator, "update.yml --check")
    assert "orchestrator_cordon" not in [module for _node, module, _result in run.calls]


@with_earlier_version
def test_a_repair_copies_an_abandoned_model_to_the_mac_once(operator):
    operator.cluster.abandons, folder = True, operator.cluster.mac.home / "ai-service"
    training = finish_training(operator)
    check = play(operator, "diagnose.yml")
    assert causes(check) == ["NO_WORK.model_stranded", "NO_WORK.training_abandoned"]
    preview = play(operator, "stabilize.yml --check")
    assert (list(preview.report["changes"]), copies(folder)) == ([MAC], [])
    assert preview.plan_lines == [f"plan     copy 1 missing model from {training.machine.name} to {MAC}"]
    before, run = operator.processes(), play(operator, "stabilize.yml")
    assert (status(run), causes(run)) == ("done", ["NO_WORK.training_abandoned"])
    assert (copies(folder), operator.processes()) == ([f"the weights of {training.pid}"], before)
    assert "quick_gauntlet.py --model models/recovered_hex0_2p_" in " ".join(run.screen)
    assert play(operator, "stabilize.yml").report["changes"] == {}


def test_a_stranded_model_is_not_healthy_and_next_fetches_it(operator):
    finish_training(operator, is_pushed=True)
    check = play(operator, "diagnose.yml")
    assert _verdict.has_faults(check.report)
    run = operator.type(check.report["next"]["command"])
    # The simulated cluster has standing risks, such as its open ports.
    assert (causes(run), _verdict.has_faults(run.report)) == (["NO_WORK.training_pushed"], False)


def test_a_full_leader_gets_no_copy_and_an_update_is_still_done(operator, monkeypatch):
    finish_training(operator, is_pushed=True)
    cluster = operator.cluster
    with monkeypatch.context() as patch:
        patch.setattr(shutil, "disk_usage", lambda _path: (10**12, 10**11, 9 * 10**11 if cluster.current else 10**10))
        repair = play(operator, "stabilize.yml")
        operator.push()
        update = play(operator, "update.yml")
    assert (status(repair), status(update), copies(cluster.mac.home / "ai-service")) == ("unfinished", "done", [])
    assert "must leave 10 GB" in " ".join(repair.screen)


def test_a_managed_leader_gets_the_copy():
    with at_work(leader="hetzner-0") as operator:
        training = finish_training(in_service(operator), is_pushed=True)
        run = play(operator, "stabilize.yml")
        assert (status(run), causes(run)) == ("done", ["NO_WORK.training_pushed"])
        assert copies(operator.cluster.folder / f"hetzner-0{FOLDER}") == [f"the weights of {training.pid}"]


def test_another_controller_says_where_to_fetch():
    with at_work() as operator:
        finish_training(in_service(operator), is_pushed=True)
        run = play(operator, "stabilize.yml")
        assert status(run) == "unfinished"
        assert f"only a run on {MAC} can write to that machine" in " ".join(run.screen)
