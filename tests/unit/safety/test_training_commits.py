# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Without a cluster, only a request changes the commit of a training that has finished an iteration."""

import os

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences.rentals import causes
from ansible_collections.ringrift.p2p.tests.simulation.sequences.trainings import BROKEN_LOOP


def commit_after_iteration(life, node=None):
    """Return the commit of an iteration that begins after now."""
    life.iterate(3)
    return life.rows(node or life.first)[-1]["git_sha"]


# --- updates and their undo ---


@pytest.mark.parametrize("revision", ["main", "v2", "commit", ""])
def test_an_update_takes_a_branch_a_tag_a_commit_or_the_clone(trains, revision):
    commits = {"v2": trains.commit(), "commit": trains.commit(), "": trains.commit()}
    commits["main"], trains.tags = trains.operator.push(), {"v2": commits["v2"]}
    option = f"-e orchestrator_revision={commits['commit'] if revision == 'commit' else revision}" if revision else ""
    run = trains.play(f"update {option}", "done")
    assert f"tries {commits[revision][:7]} after its current iteration" in run.text
    assert commits[revision].startswith(commit_after_iteration(trains))


def test_an_update_to_an_unknown_name_is_refused(trains):
    trains.commit()
    assert "no branch or tag mian" in trains.play("update -e orchestrator_revision=mian", "refused").text
    assert commit_after_iteration(trains).startswith("aaaaaaa")


def test_a_first_start_obeys_the_revision(life):
    life.tags = {"v2": life.commit()}
    life.commit()
    life.declare()
    run = life.play("stabilize -e orchestrator_revision=v2", "done")
    assert life.tags["v2"][:7] in run.text and life.tags["v2"].startswith(commit_after_iteration(life))


def test_without_a_clone_a_start_and_an_update_take_the_repositorys_main(life, monkeypatch):
    monkeypatch.setattr(life, "read_clone", lambda _folder: None)
    life.declare()
    assert "Set orchestrator_repository" in life.play(status="unfinished").text
    life.settings(p2p_trainings=life.declared(), orchestrator_repository="https://example.org/ringrift.git")
    life.play(status="done")
    life.wait(2)
    commit = life.commit()
    assert not life.play(status="done").report["changes"] and not causes(life.play("diagnose"))
    life.play("update", "done")
    assert commit.startswith(commit_after_iteration(life))


def test_a_revision_that_would_have_no_effect_is_refused(trains):
    trains.commit()
    run = trains.play("stabilize -e orchestrator_revision=main", "refused")
    assert "ringrift.p2p.update -e orchestrator_revision=main" in run.next
    trains.declare(revision="a" * 40)
    assert "pins its commit" in trains.play("update", "refused").text


@pytest.mark.parametrize("iterations", [0, 2])
def test_a_rollback_returns_to_the_commit_before_the_update(trains, iterations):
    trains.commit()
    trains.play("update", "done")
    trains.iterate(iterations)
    assert "aaaaaaa" in trains.play("rollback", "done").text
    assert commit_after_iteration(trains).startswith("aaaaaaa")
    trains.play(status="done")
    assert commit_after_iteration(trains).startswith("aaaaaaa")


def test_a_rollback_does_not_undo_an_edit(trains):
    trains.commit()
    trains.play("update", "done")
    trains.declare(options={"epochs": 3})
    trains.play(status="done")
    assert "undone by editing it" in trains.play("rollback", "refused").text


# --- the outcome of a new version ---


def test_the_chat_hears_once_that_a_new_version_works(trains):
    commit = trains.commit()
    trains.play("update", "done")
    assert trains.record()["next_commit"] == commit
    (message,) = [text for text in trains.wait(8) if "new version" in text]
    assert "has finished an iteration" in message and commit[:7] in message


def test_a_rejection_reaches_the_chat_the_status_and_the_next_update(trains):
    commit = trains.commit(BROKEN_LOOP)
    trains.play("update", "done")
    (message,) = [text for text in trains.wait(8) if commit[:7] in text]
    assert "export failed" in message and trains.running() == [trains.first]
    assert f"{commit[:7]} was rejected" in trains.play("status").text
    assert trains.play("update").status != "done"


# --- recoveries ---


def fail_three_times(life):
    life.cluster.loops.faults[:] = [9, 9, 9]
    life.wait(8)
    assert not life.running()
    life.play(f"stabilize -l {life.first}", "done")


def restart_pod(life):
    life.restart_pod(life.first)
    life.copy_port(life.first)
    life.play(status="done")


def move(life):
    life.rent(life.second)
    life.declare(life.second)
    life.play("stabilize -e p2p_busy=restart", "done")


def replace_machine(life):
    life.destroy(life.first)
    life.rent(life.second)
    life.declare(life.second)
    life.play(f"stabilize -e p2p_gone={life.first}", "done")


def stop_and_continue(life):
    life.settings(p2p_trainings={})
    life.play("stabilize -e p2p_busy=restart", "done")
    life.declare()
    life.play(status="done")


@pytest.mark.parametrize("recover", [fail_three_times, restart_pod, move, replace_machine, stop_and_continue])
@pytest.mark.parametrize("is_pushed", [True, pytest.param(False, marks=pytest.mark.slow)])
def test_a_recovery_keeps_the_commit_that_has_worked(trains, recover, is_pushed):
    trains.commit(pushed=is_pushed)
    recover(trains)
    (node,) = trains.running()
    assert commit_after_iteration(trains, node).startswith("aaaaaaa")


def test_a_move_leaves_a_rejected_commit_behind(trains):
    trains.commit(BROKEN_LOOP)
    trains.play("update", "done")
    trains.iterate(2)
    move(trains)
    assert commit_after_iteration(trains, trains.second).startswith("aaaaaaa")


@pytest.mark.parametrize("options", ["", "--check"])
def test_a_commit_that_is_not_pushed_is_refused(trains, options):
    trains.commit(pushed=False)
    assert "is not pushed" in trains.play(f"update {options}", "refused").text


def test_the_preview_of_a_first_start_names_a_commit_that_is_not_pushed(life):
    life.commit(pushed=False)
    life.declare()
    run = life.play("stabilize --check")
    assert "is not pushed" in run.text and "started the training" not in run.text


@pytest.mark.parametrize("has_edited_loop", [True, False])
def test_a_trial_that_fails_in_the_export_names_the_corrections(life, has_edited_loop):
    life.commit(BROKEN_LOOP)
    life.has_edited_loop = has_edited_loop
    life.declare()
    run = life.play()
    assert run.status != "done" and "docs/trainings.md#what-you-must-bring" in run.text
    assert ("uncommitted changes" in run.text) == has_edited_loop
    # Before the first iteration, the corrected clone counts.
    commit = life.commit()
    assert not causes(life.play(status="done")) and commit.startswith(commit_after_iteration(life))
