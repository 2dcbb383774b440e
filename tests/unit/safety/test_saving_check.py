# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The scheduled check that saves a training keeps working."""

import errno
import os

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule, _schedule_choice
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _report_files
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _stay_awake

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences.rentals import WEBHOOK, causes


def crontab(life):
    return life.cluster.folder / "crontab"


def make_job_of_earlier_release(life, options=""):
    """Such a job did not name who had scheduled it, and only used the chat if it had an option for that."""
    text = crontab(life).read_text().replace("P2P_SCHEDULED_BY=run ", "")
    crontab(life).write_text(text.replace(" >>", f"{options} >>"))


# --- it comes first ---


@pytest.mark.parametrize("tasks", range(0, 12, 2))
def test_no_interruption_leaves_a_training_without_the_check(life, tasks):
    life.declare()
    life.type("ansible-playbook playbooks/stabilize.yml", cancel_in=("training", tasks, 0))
    life.cluster.sleep(600)
    assert life.job() or not life.running()


def test_a_training_starts_although_the_schedule_fails(life):
    def fail(_command):
        raise ValueError("the key is not available to a scheduled job")

    life.cluster.try_schedule = fail
    life.declare()
    run = life.play()
    assert life.running() and run.status != "done" and "no check saves the training" in run.text


# --- it is kept ---


@pytest.mark.parametrize("playbook", ["stabilize", "setup"])
def test_a_run_renews_the_check_after_the_folder_has_moved(trains, playbook):
    trains.play("schedule -e p2p_check_interval=15m -e p2p_notify=false")
    trains.move_folder()
    assert trains.check() is None
    run = trains.play("diagnose")
    assert "SCHEDULE_BROKEN" in causes(run) and run.report["verdict"] != "healthy"
    assert "ringrift.p2p.stabilize" in run.next and "does not exist" in trains.play("status").text
    assert "AT RISK the controller " in run.text and "stabilize fixes it." in run.text

    assert not causes(trains.play(playbook, "done"))
    assert "*/15 " in crontab(trains).read_text() and "p2p_notify=false" in trains.job()
    trains.wait(2)
    assert trains.saved() == {"lane": 3}


def test_a_preview_does_not_renew_the_check(trains):
    job = trains.job()
    trains.move_folder()
    assert "renew the scheduled check" in trains.play("stabilize --check", "preview").text and trains.job() == job


def test_a_check_that_works_stays_as_it_is(trains, monkeypatch):
    before = crontab(trains).read_text()
    monkeypatch.chdir(trains.home)
    trains.play("stabilize -e p2p_check_interval=10m", "done")
    assert crontab(trains).read_text() == before


def test_a_cron_line_of_the_operator_stays(life):
    line = "7 * * * * cd /gone && ansible-playbook playbooks/diagnose.yml\n"
    crontab(life).write_text(line)
    life.declare()
    assert not causes(life.play(status="done")) and crontab(life).read_text() == line


@pytest.mark.parametrize("by_hand", [True, False])
def test_a_removed_check_stays_away(trains, by_hand):
    if by_hand:
        crontab(trains).write_text("")
    else:
        trains.play("schedule -e p2p_check_interval=0")
    assert "SCHEDULE_BROKEN" not in causes(trains.play(status="done")) and not trains.job()


def test_a_broken_check_does_not_matter_once_the_training_is_saved(trains):
    trains.end()
    trains.move_folder()
    assert "SCHEDULE_BROKEN" not in causes(trains.play("diagnose"))


def test_another_controller_schedules_nothing(trains):
    (trains.cluster.folder / "identity").write_text("0123456789abcdef\n")
    (trains.cluster.folder / "schedule-chosen").unlink()
    trains.archive.rename(trains.archive.with_name("elsewhere"))
    crontab(trains).write_text("")
    trains.play()
    assert not trains.job() and not trains.record()["is_own"]


# --- it reads the chat when it runs ---


@pytest.mark.parametrize("is_earlier_release", [False, True])
def test_the_chat_can_be_connected_and_changed_later(life, is_earlier_release):
    (life.home / ".ringrift_slack_webhook").unlink()
    life.start()
    if is_earlier_release:
        make_job_of_earlier_release(life)
        life.play(status="done")
    life.cluster.sleep(60)
    life.connect_chat()
    assert life.wait(1) and life.last_webhook == WEBHOOK
    life.connect_chat(f"{WEBHOOK}-2")
    life.destroy(life.first)
    assert "lane may be lost" in " ".join(life.wait(3)) and life.last_webhook == f"{WEBHOOK}-2"


def test_a_job_of_an_earlier_release_obeys_the_settings_after_the_next_run(trains):
    make_job_of_earlier_release(trains, " -e p2p_notify=true")
    trains.play(status="done")
    trains.settings(p2p_trainings=trains.declared(), p2p_notify=False)
    trains.destroy(trains.first)
    assert not trains.wait(3)


@pytest.mark.parametrize("is_typed", [True, False])
def test_a_chat_that_is_switched_off_stays_off(life, is_typed):
    life.settings(p2p_trainings={"lane": life.entry()}, **({} if is_typed else {"p2p_notify": False}))
    life.play("stabilize -e p2p_notify=false" if is_typed else "stabilize", "done")
    life.move_folder()
    life.play(status="done")
    life.destroy(life.first)
    assert not life.wait(3)


# --- nothing stops it silently ---


@pytest.fixture
def awake(monkeypatch):
    """This has the settings of each request to keep a Mac awake."""
    requests = []
    monkeypatch.setattr(_stay_awake, "for_trainings", requests.append)
    return requests


@pytest.mark.parametrize("stays_awake", [True, False])
def test_the_plan_says_that_the_mac_stays_awake(life, monkeypatch, stays_awake):
    monkeypatch.setattr(_schedule_choice, "inspect", lambda _this: _schedule_choice.Schedule(is_open=True, is_mac=True))
    life.settings(p2p_trainings={"lane": life.entry()}, p2p_mac_stays_awake=stays_awake)
    assert ("keep this Mac from sleeping" in life.play("stabilize --check").text) == stays_awake


def test_each_check_keeps_the_mac_awake_until_the_end(awake, trains):
    awake.clear()
    trains.play("diagnose")
    assert not awake
    trains.wait(2)
    assert len(awake) == 2
    trains.declare(iterations=4)
    trains.play(status="done")
    trains.wait(4)
    awake.clear()
    trains.wait(1)
    assert not awake


@pytest.mark.parametrize("stays_awake", [True, False])
def test_the_mac_stays_awake_on_mains_power_for_longer_than_any_interval(monkeypatch, stays_awake):
    started = []
    monkeypatch.setattr(_stay_awake.sys, "platform", "darwin")
    monkeypatch.setattr(_stay_awake.shutil, "which", lambda name, path: f"/usr/bin/{name}")
    monkeypatch.setattr(_stay_awake, "start", started.append)
    _stay_awake.for_trainings({"p2p_mac_stays_awake": stays_awake})
    assert started == [["/usr/bin/caffeinate", "-s", "-t", "4500"]] * stays_awake
    assert 60 * max(_schedule.MINUTES) < 4500


def test_a_check_that_cannot_store_its_report_says_so_once_a_day_and_still_saves(trains, monkeypatch):
    def fail(*_arguments):
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(_report_files, "write", fail)
    messages = [text for text in trains.wait(4) if "can't store its report" in text]
    assert len(messages) == 1 and "No space left" in messages[0] and trains.saved() == {"lane": 4}
    trains.cluster.sleep(86400)
    assert "can't store its report" in " ".join(trains.wait(1))


@pytest.mark.parametrize("network", ["~networks/first.pth", "a\0b.pth", 7])
@pytest.mark.parametrize("name", ["lane", pytest.param("other", marks=pytest.mark.slow)])
def test_an_invalid_entry_is_named_and_stops_no_saving(trains, name, network):
    trains.settings(p2p_trainings={"lane": trains.entry(), name: trains.entry(network=network)})
    trains.iterate()
    run = trains.check()
    (finding,) = [item for item in run.report["after"]["findings"] if item["cause_name"] == "TRAINING_LOOP.invalid"]
    assert name in finding["evidence"][0]
    assert trains.saved() == {"lane": 3}
    assert trains.play().failed and trains.running() == [trains.first]
