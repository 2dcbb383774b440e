# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback leads to a generation that a process has joined the cluster with, or to the original files."""

from __future__ import annotations

import itertools

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.current_generation import read_current_generation
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.store import Store


@pytest.fixture
def place(tmp_path):
    path = tmp_path / "node.conf"
    path.write_text("own\n")
    return path


@pytest.fixture
def store(tmp_path):
    return Store(str(tmp_path / "state"), clock=itertools.count(100).__next__)


def write(store, place, generation, content=None, **more):
    """Write a generation as a run does, with the node's situation."""
    files = [{"path": str(place), "content": content or f"{generation}\n"}]
    return store.present(files, (), generation, **{"situation": {}, **more})


def test_generations_from_an_operators_playbook_need_no_proof(store, place):
    for generation in ("g1", "g2", "g3"):
        write(store, place, generation, situation=None)
    assert [store.rolled_back("g3")["generation"], store.rolled_back()["generation"]] == ["g2", "g1"]
    assert place.read_text() == "g1\n" and store.rolled_back()["changed"] and place.read_text() == "own\n"


def test_a_rollback_skips_generations_that_were_never_proved(store, place):
    write(store, place, "g1", situation={"connected": True})
    store.proved("g1")
    write(store, place, "g2", situation={"connected": True})
    write(store, place, "g3", situation={"connected": False})
    back = store.rolled_back()
    assert (back["previous"], back["generation"], place.read_text()) == ("g3", "g1", "g1\n")
    # The situation is that of g1, because g2 never ran.
    assert back["situation"] == {"connected": True}
    assert back["done"] == [f"rolled back from generation g3 to g1: {place} (changed)"]


def test_a_generation_that_is_connected_when_the_next_is_written_is_proved(store, place):
    """It was started while there was no quorum to join. A rollback must not skip it."""
    write(store, place, "g1")
    write(store, place, "g2", situation={"connected": True, "generation": "g1"})
    write(store, place, "g3", situation={"connected": False, "generation": "g2"})
    write(store, place, "g4", situation={"connected": True, "generation": "g2"})
    assert store.rolled_back()["generation"] == "g1" and place.read_text() == "g1\n"


def test_without_a_proved_generation_a_rollback_restores_the_original_files(store, place):
    for generation in ("g1", "g2", "g3"):
        write(store, place, generation)
    preview = store.rolled_back(check=True)
    assert preview["generation"] is None and place.read_text() == "g3\n"
    assert store.rolled_back() == preview and place.read_text() == "own\n"


def test_withdrawing_only_undoes_a_generation_that_is_not_proved(store, place):
    write(store, place, "g1")
    store.proved("g1")
    assert not store.withdrawn()["changed"] and place.read_text() == "g1\n"
    write(store, place, "g2")
    assert not store.withdrawn("g1")["changed"]
    assert store.withdrawn("g2")["generation"] == "g1" and place.read_text() == "g1\n"
    assert not store.withdrawn("g2")["changed"] and not store.withdrawn()["changed"]
    # A later rollback continues from g1.
    assert store.rolled_back()["generation"] is None and place.read_text() == "own\n"


def test_a_rollback_can_be_undone(store, place):
    write(store, place, "g1")
    store.proved("g1")
    write(store, place, "g2")
    store.proved("g2")
    store.rolled_back()
    assert store.forward(check=True)["generation"] == "g2" and place.read_text() == "g1\n"
    forward = store.forward()
    assert (forward["previous"], forward["generation"], place.read_text()) == ("g1", "g2", "g2\n")
    assert not store.forward()["changed"] and not store.withdrawn()["changed"]
    assert store.absent()["changed"] and place.read_text() == "own\n"
    assert store.forward()["generation"] == "g2" and place.read_text() == "g2\n"
    assert [store.rolled_back()["generation"] for _step in range(2)] == ["g1", None] and place.read_text() == "own\n"


def test_a_rollback_can_not_be_undone_after_another_change(store, place):
    write(store, place, "g1")
    store.rolled_back()
    write(store, place, "g2")
    assert not store.forward()["changed"] and place.read_text() == "g2\n"


def test_a_run_that_keeps_the_generation_is_rolled_back_separately(store, place):
    """The run changed seeds or relays, which do not cause a restart, or corrected a manual edit."""
    write(store, place, "g1")
    store.proved("g1")
    for content in ("seeds 1", "seeds 2", "seeds 3"):
        write(store, place, "g1", content)
        assert not store.withdrawn()["changed"]
    for content in ("seeds 2", "seeds 1", "g1\n"):
        assert store.rolled_back()["generation"] == "g1" and place.read_text() == content
    assert store.rolled_back()["generation"] is None and place.read_text() == "own\n"


def test_a_rollback_reports_which_runs_it_undoes(store, place):
    write(store, place, "g1", run="run 1")
    store.proved("g1")
    write(store, place, "g2", run="run 2")
    write(store, place, "g3", run="run 3")
    # No process ran with g2, so a rollback must not lead to it.
    assert store.rolled_back(check=True)["runs"] == ["run 2", "run 3"]
    assert store.rolled_back()["generation"] == "g1"
    assert store.rolled_back(check=True)["runs"] == ["run 1", "run 1"]
    assert "runs" not in store.rolled_back(run="run 2") and place.read_text() == "g1\n"


def test_a_rollback_to_before_a_run_also_undoes_the_later_ones(store, place):
    for number in range(1, 6):
        write(store, place, f"g{number}", run=f"run {number}", situation={"connected": number % 2 == 0})
        store.proved(f"g{number}")
    back = store.rolled_back(run="run 3")
    assert (back["generation"], back["runs"], back["situation"]) == ("g2", ["run 3", "run 5"], {"connected": False})
    assert place.read_text() == "g2\n"
    assert store.forward()["generation"] == "g5" and place.read_text() == "g5\n"
    # This run came from another controller, and never reached this node.
    assert store.rolled_back(run="run 4b")["runs"] == ["run 5", "run 5"]
    assert store.rolled_back(run="0")["generation"] is None and place.read_text() == "own\n"


def test_pruned_records_are_merged_into_the_oldest_kept_one(store, place, tmp_path):
    other = {"path": str(tmp_path / "other"), "content": "written once"}
    store.present([other], (), "g0", run="run 0")
    store.proved("g0")
    for number in range(1, 6):
        write(store, place, f"g{number}", run=f"run {number}", keep=3)
        store.proved(f"g{number}")
    assert read_current_generation(str(tmp_path / "state"))[1].keys() == {str(place), other["path"]}
    told = [store.rolled_back()["runs"] for _step in range(3)]
    assert told == [["run 5", "run 5"], ["run 4", "run 4"], ["run 0", "run 3"]]
    assert place.read_text() == "own\n" and not (tmp_path / "other").exists()


def test_only_the_current_generation_can_be_proved_and_no_file_changes(store, place):
    write(store, place, "g1")
    write(store, place, "g2")
    assert store.proved("g1") == {**store.proved("g2"), "generation": "g2"}
    assert not store.proved("g2")["changed"]
    write(store, place, "g3")
    assert store.rolled_back()["generation"] == "g2"


def test_in_check_mode_nothing_is_proved(store, place):
    write(store, place, "g1")
    store.proved("g1", check=True)
    write(store, place, "g2")
    assert store.rolled_back()["generation"] is None


def test_one_rollback_reaches_the_proved_generation_after_many_failures(store, place):
    write(store, place, "g0")
    store.proved("g0")
    for number in range(1, 20):
        write(store, place, f"g{number}", keep=3)
    assert store.withdrawn()["generation"] == "g0" and place.read_text() == "g0\n"
