# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether there is a cluster, and what each playbook does without one."""

import os
import pathlib
import platform
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts._cluster_mode import Evidence, decide
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.steps import _bundle

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences.obedience import MAX_RUN_SECONDS, OF_CLUSTERS
from ansible_collections.ringrift.p2p.tests.simulation.sequences.rentals import causes

PLAYBOOKS = sorted(path.stem for path in pathlib.Path(__file__).parents[3].glob("playbooks/*.yml"))
# What each playbook says beside a running training. A refusal has to name what does the job instead.
OUTCOMES = {
    "bundle": (None, "Nothing was sent"),
    "diagnose": ("checked", "No problem was found"),
    "fetch_hosts_file": (None, "has no hosts file"),
    "pause": (None, "p2p_paused"),
    "plan": ("checked", "No problem was found"),
    "protect": ("refused", "ringrift.p2p.stabilize"),
    "recover": ("refused", "ringrift.p2p.stabilize"),
    "restart": ("refused", "ringrift.p2p.stabilize -l"),
    "resume": (None, "No node has a pause"),
    "rollback": ("refused", "ringrift.p2p.update"),
    "schedule": (None, "every 30 minutes"),
    "setup": ("done", "No problem was found"),
    "stabilize": ("done", "nothing to do"),
    "status": (None, "iteration 3 of 50"),
    "uninstall": ("unfinished", "stops after its current iteration"),
    "update": ("done", "aaaaaaa"),
}


def has_cluster(run):
    return run.report["after"].get("has_cluster", True)


def play_quietly(life, playbook):
    """Run a playbook, and require that it neither waits nor speaks of a cluster's parts."""
    options = {"pause": "-e p2p_pause_reason=test", "restart": f"-l {life.first}"}
    run = life.play(f"{playbook} {options.get(playbook, '')}")
    assert run.seconds <= MAX_RUN_SECONDS
    assert not OF_CLUSTERS.search(run.text.partition("p2p: connected")[0]), run.text
    return run


@pytest.fixture(autouse=True)
def _known_platform(monkeypatch):
    # The real function starts a program, which the simulator refuses.
    monkeypatch.setattr(_bundle.platform, "platform", platform.system)


def test_every_playbook_does_its_job_or_names_the_command_that_does(trains):
    assert sorted(OUTCOMES) == PLAYBOOKS
    # The removal comes last, because it stops the training.
    for playbook in sorted(PLAYBOOKS, key="uninstall".__eq__):
        run = play_quietly(trains, playbook)
        status, words = OUTCOMES[playbook]
        assert run.status == status and words in run.text, run.text
        assert trains.running() == [trains.first]


def test_no_playbook_takes_an_empty_machine_for_a_broken_cluster(life):
    for playbook in sorted(PLAYBOOKS, key="bundle".__eq__):
        run = play_quietly(life, playbook)
        assert not (run.report and (causes(run) or has_cluster(run)))


@pytest.mark.parametrize("playbook", ["stabilize", "setup"])
def test_a_run_without_a_purpose_names_both_starts(life, playbook):
    run = life.play(playbook, "refused")
    assert "p2p_trainings" in run.next and "preferred_leader" in run.next


@pytest.mark.parametrize(
    ("evidence", "last_answer", "has_training", "expected"),
    [
        (Evidence(True, True, True), False, True, True),
        (Evidence(False, True, False), True, False, False),
        (Evidence(False, True, True), True, True, True),
        (Evidence(False, False, True), False, False, False),
        (Evidence(False, True, True), None, False, False),
        (Evidence(False, False, True), None, True, False),
        (Evidence(False, False, True), None, False, None),
    ],
)
def test_an_outage_keeps_the_last_answer(evidence, last_answer, has_training, expected):
    assert decide(evidence, last_answer, has_training) is expected


@pytest.mark.parametrize("statement", ["preferred_leader: {0}\n", "p2p_voters: [{0}]\n", "    role: coordinator\n"])
def test_the_hosts_file_states_a_cluster(life, statement):
    life.write_hosts(life.cluster.hosts_file.read_text() + statement.format(life.first))
    assert has_cluster(life.play("diagnose"))


@pytest.mark.slow
def test_started_orchestrators_are_a_cluster_also_during_an_outage(life_in_cluster):
    life = life_in_cluster
    text = re.sub(r"(?m)^(preferred_leader|p2p_voters):.*\n(\s+- .*\n)*", "", life.cluster.hosts_file.read_text())
    life.write_hosts(re.sub(r"(?m)^    role: .*coordinator.*\n", "", text))
    assert has_cluster(life.play("diagnose"))
    life.is_offline = True
    assert has_cluster(life.play("diagnose"))


def test_an_assumed_cluster_is_not_remembered(life):
    life.is_key_locked = True
    assert has_cluster(life.play("diagnose"))
    life.declare()
    assert not has_cluster(life.play("diagnose"))


def test_the_alerts_of_a_cluster_end_with_it(life):
    text = life.cluster.hosts_file.read_text()
    life.write_hosts(f"{text}p2p_voters: [{life.first}]\n")
    for _check in range(3):
        life.cluster.sleep(1800)
        life.play("diagnose -e p2p_notify=true")
    assert "🔴" in " ".join(life.chat)
    life.write_hosts(text)
    life.declare()
    life.play(status="done")
    messages = " ".join(life.wait(2))
    life.cluster.sleep(86400)
    messages += " ".join(life.wait(1))
    assert messages and "🔴" not in messages and not OF_CLUSTERS.search(messages)
    assert "not seen to end" not in life.play("status").text


def test_a_spare_machine_is_unused_and_blocks_nothing(life):
    life.rent(life.second)
    life.declare()
    run = life.play(status="done")
    assert not causes(run) and life.running() == [life.first]
    assert re.search(rf"{life.second} unused ok", life.play("status").text)


def test_a_cluster_can_be_founded_beside_the_training(trains):
    trains.rent(trains.second)
    hosts = trains.cluster.hosts_file.read_text()
    trains.write_hosts(f"{hosts}preferred_leader: {trains.second}\np2p_voters: [{trains.second}]\n")
    run = trains.play("setup --check")
    assert has_cluster(run) and "stop on" not in run.text and trains.running() == [trains.first]


def test_an_uninstall_keeps_the_check_until_the_training_is_stopped_and_saved(trains):
    trains.play("uninstall", "unfinished")
    assert trains.job()
    trains.iterate()
    assert trains.play("uninstall", "done").next == "nothing"
    assert trains.saved() == {"lane": 3} and not trains.running() and not trains.job()


def test_an_uninstall_is_not_done_while_the_training_may_still_run(trains):
    trains.is_key_locked = True
    assert trains.play("uninstall").status != "done" and trains.job()


# --- the end ---


def retire_command(text):
    return re.search(r"ansible-playbook (\S+ -e p2p_gone=[\w-]+)", text)[0]


def test_obeying_the_end_is_quiet_and_leaves_no_schedule(trains):
    (message,) = [text for text in trains.end() if "has finished" in text]
    assert message.count("ansible-playbook") == 1
    trains.destroy(trains.first)
    (notice,) = trains.wait(4)
    assert "may still bill" in notice and "🔴" not in notice and retire_command(notice) == retire_command(message)
    trains.cluster.sleep(86400)
    (daily,) = trains.wait(1)
    assert "may still bill" in daily and trains.first in daily and "🔴" not in daily

    run = trains.type(retire_command(message))
    assert (run.status, run.next, trains.job()) == ("done", "nothing", None)
    for playbook in ("status", "diagnose", "stabilize", "uninstall"):
        assert not trains.play(playbook).failed

    trains.rent(trains.second)
    trains.declare(trains.second)
    trains.play(status="done")
    assert trains.job() and trains.finished(trains.second) == 3


def test_the_message_of_the_end_has_the_exact_path_of_the_network(life):
    life.settings(p2p_trainings={"my-_lane": life.entry(iterations=1)})
    life.play(status="done")
    assert f"{life.archive}/{life.first}/my-_lane-1/continue/models/best.pth" in " ".join(life.wait(4))


def test_an_idle_alert_ends_when_its_machine_falls_silent(trains):
    trains.rent(trains.second)
    assert "TRAINING_LOOP.idle" in " ".join(trains.wait(5))
    trains.destroy(trains.second)
    messages = trains.wait(3)
    trains.cluster.sleep(86400)
    assert not any("🔴" in text or "TRAINING_LOOP.idle" in text for text in [*messages, *trains.wait(1)])
    assert "not seen to end" not in trains.play("status").text


def test_a_retirement_keeps_a_schedule_that_the_operator_has_installed(trains):
    trains.play("schedule")
    trains.end()
    trains.destroy(trains.first)
    trains.play(f"stabilize -e p2p_gone={trains.first}", "done")
    assert trains.job()
    trains.play("schedule -e p2p_check_interval=0")
    assert not trains.job()


def test_a_retirement_keeps_the_schedule_for_another_machine(trains):
    trains.rent(trains.second)
    trains.play("diagnose")
    trains.destroy(trains.second)
    trains.play(f"stabilize -e p2p_gone={trains.second}", "done")
    assert trains.job() and trains.running() == [trains.first]


def test_a_hosts_file_without_members_is_a_problem_for_an_unfinished_training(trains):
    trains.write_hosts("hosts: {}\n")
    assert trains.play("diagnose").report["verdict"] != "healthy"
    assert trains.play().status != "done"
    trains.play("uninstall", "refused")
    assert trains.job()


@pytest.mark.slow
def test_a_hosts_file_without_members_is_refused_after_a_cluster(life_in_cluster):
    life_in_cluster.write_hosts("hosts: {}\n")
    run = life_in_cluster.play("diagnose")
    assert run.failed and "has no members" in run.text
    life_in_cluster.play("schedule -e p2p_check_interval=0")
    assert not life_in_cluster.job()
