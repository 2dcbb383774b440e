# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A few random sequences of runs and events, and those that have shown defects. `make sequences` plays many more."""

from __future__ import annotations

import contextlib
import os
import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _ownership
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _open_tasks
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _leader_rollback
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan.trainings._planning import Planning
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _training_stop

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import steps
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import MAC, SETTING, VOTERS, WORKERS
from ansible_collections.ringrift.p2p.tests.simulation.sequences.invariants import Violation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.machine import NEVER

FIRST, SECOND, THIRD = VOTERS
(WORKER,) = WORKERS


@pytest.fixture
def play():
    sequence = steps.Sequences()
    yield sequence
    sequence.teardown()


@pytest.mark.slow
def test_random_sequences_violate_no_invariant():
    steps.played.clear()
    steps.search(sequences=10, steps=8, seed=1)
    assert steps.played["runs"] >= 4


@pytest.mark.slow
def test_a_reverted_update_does_not_undo_protect_or_bring_an_old_hosts_file_back(play):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    play.failover(SECOND)
    play.update(is_bad=True)
    play.reboot(FIRST)
    play.hang(WORKER)


@pytest.mark.slow
def test_a_removal_skips_a_crashing_node_that_nothing_else_would_restart(play):
    play.begin(leader=MAC, by_hand={WORKER}, protected=True)
    play.restart_task(limit=(WORKER,))
    play.restart_task(limit=(WORKER,))
    play.crash(WORKER)
    play.uninstall_task()
    assert play.checks.protected == {WORKER}
    assert "has just crashed" in play.last_run.report["run"]["progress"]["remaining"][WORKER]["detail"]
    with play.step():
        play.cluster.sleep(600)
    play.uninstall_task()
    assert play.last_run.report["result"]["status"] == "done" and not play.checks.protected


@pytest.mark.slow
@pytest.mark.parametrize("busy", ["never wait", "wait"])
def test_an_interrupted_run_leaves_no_files_on_a_node_that_it_was_going_to_skip(play, busy):
    play.begin(leader=MAC, by_hand={SECOND}, protected=False)
    play.new_job(SECOND, "train.py")
    before = play.checks.files()[SECOND]
    play.repair(setting="4", busy=busy, cancel_in=("orchestrator_service", 0, 0))
    assert play.checks.files()[SECOND] == before


@pytest.mark.slow
def test_the_first_change_after_protect_can_be_rolled_back_alone(play):
    play.begin(leader=MAC, by_hand={WORKER}, protected=True)
    play.repair(setting="4", limit=(WORKER,))
    play.rollback()
    assert SETTING not in play.cluster.listener(WORKER).environment and WORKER in play.checks.protected
    play.rollback()
    assert not play.checks.protected


@pytest.mark.slow
def test_a_stopped_node_stays_protected_after_an_update_that_is_reverted(play):
    play.begin(leader=MAC, by_hand={THIRD}, protected=True)
    play.systemctl(THIRD, "stop")
    play.update(is_bad=True)
    play.hang(THIRD)


@pytest.mark.slow
def test_a_stopped_node_does_not_start_with_a_setting_that_has_never_run(play):
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.systemctl(WORKER, "stop")
    play.repair(setting="1O", limit=(WORKER,), cancel_in=("node_config", 0, 0))
    play.reboot(WORKER)


@pytest.mark.slow
def test_the_preview_after_a_cancelled_run_shows_what_the_run_does(play):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    play.repair(setting="4", cancel_in=("node_config", 3, 0))
    play.repair(setting="4")


@pytest.mark.slow
def test_the_preview_of_a_rollback_needs_no_spare_voter_if_it_stops_none(play):
    play.begin(leader=FIRST, by_hand=(), protected=False)
    play.crash(SECOND)
    play.systemctl(SECOND, "stop")
    play.protect()
    play.rollback(limit=(FIRST,))


@pytest.mark.slow
@pytest.mark.parametrize("event", ["crash", "hang", "mac_dies"])
def test_following_next_ends_in_a_protected_cluster_or_a_task(play, event):
    play.begin(leader=MAC, by_hand={WORKER, THIRD}, protected=False)
    getattr(play, event)(*[WORKER] * (event != "mac_dies"))
    play.follow_next()
    if event == "mac_dies":
        # A failover ends with the warning about the Mac's return, and the next check continues.
        assert "second leader" in _next_step.next_step(play.last_run.report).why
        play.follow_next()
    assert WORKER in play.checks.protected and len(play.checks.leaders()) == 1


@pytest.mark.slow
@pytest.mark.parametrize("event", ["hang", "crash", "reboot"])
def test_a_cancelled_failover_makes_no_second_leader_later(play, event):
    play.begin(leader=FIRST, by_hand={*VOTERS, WORKER}, protected=True)
    play.failover(leader=THIRD, busy="restart", cancel_in=("node_config", 1, 0))
    getattr(play, event)(THIRD)
    assert play.checks.leaders() == {FIRST}
    play.follow_next()
    assert play.checks.leaders() == {FIRST}
    play.failover(leader=THIRD, busy="restart")
    assert play.checks.leaders() == {THIRD}


@pytest.mark.slow
@pytest.mark.parametrize("mac_gossips", [False, True])
@pytest.mark.parametrize("is_bad", [False, True], ids=["rollback", "revert"])
def test_undoing_an_update_loses_no_edit_of_the_hosts_file(play, mac_gossips, is_bad):
    play.begin(leader=MAC, by_hand=(), protected=True, mac_gossips=mac_gossips)
    play.add_note(at_once=True)
    play.update(is_bad)
    play.add_note()
    play.rollback()


@pytest.mark.slow
def test_a_staged_hosts_file_does_not_replace_a_later_edit(play):
    play.begin(leader=MAC, by_hand=(), protected=True, mac_gossips=True)
    play.update(is_bad=False, restarts=False)
    play.add_note()
    play.systemctl(WORKER, "restart")


@pytest.mark.slow
def test_the_rollback_of_a_failover_restores_a_hosts_file_that_gossip_has_changed_first(play):
    play.begin(leader=FIRST, by_hand=(), protected=True, mac_gossips=True)
    play.failover(SECOND)
    play.rollback()
    assert play.last_run.report["changes"]["controller"] == ["restored the hosts file"]


@pytest.mark.slow
def test_the_rollback_of_a_failover_loses_no_later_edit(play):
    play.begin(leader=FIRST, by_hand=(), protected=True, mac_gossips=True)
    play.failover(SECOND)
    play.add_note(at_once=True)
    play.rollback()


@pytest.mark.slow
def test_a_commit_that_only_crashes_on_voters_reaches_one_of_them(play, monkeypatch):
    start = simulated.Orchestrator.__init__

    def start_unharmed_on_workers(process, machine, *arguments, **options):
        start(process, machine, *arguments, **options)
        process.crashes_at = process.crashes_at if machine.name in VOTERS else NEVER

    monkeypatch.setattr(simulated.Orchestrator, "__init__", start_unharmed_on_workers)
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.update(is_bad=True)
    assert "ValueError: the orchestrator has crashed" in " ".join(play.last_run.report["problems"])


@pytest.mark.slow
def test_the_trial_of_an_update_on_one_node_soaks_and_is_reverted(play):
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.update(is_bad=True, limit=(WORKER,))
    assert not play.cluster.listener(WORKER).commit.startswith(simulated.BAD_COMMIT)


@pytest.mark.slow
def test_an_update_with_keep_trainings_passes_self_play_and_skips_a_training(play):
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.update(is_bad=False, limit=(WORKER,))
    play.new_job(WORKER, "run_gpu_selfplay.py")
    play.update(is_bad=False, busy="keep_trainings")
    assert [restart["node"] for restart in play.last_run.report["restarts"]] == [WORKER, *sorted(VOTERS)]
    assert play.cluster.listener(WORKER).commit == play.cluster.newest_commit
    play.new_job(WORKER, "train.py")
    play.update(is_bad=False, busy="keep_trainings")
    assert play.cluster.listener(WORKER).commit != play.cluster.newest_commit


@pytest.mark.slow
@pytest.mark.parametrize("limit", [(), (WORKER, FIRST)], ids=["all", "limited"])
@pytest.mark.parametrize(
    "cancel_in",
    [("node_config", 2, 0), ("orchestrator_service", 0, 0), ("orchestrator_service", 1, 0), ("cluster_health", 0, 0)],
    ids=["first files", "before a restart", "second node", "after the last restart"],
)
def test_repeating_an_interrupted_rollback_finishes_it(play, limit, cancel_in):
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.update(is_bad=False)
    good = play.cluster.newest_commit
    play.update(is_bad=False)
    # Each node's preview comes first.
    calls = len(limit or simulated.NODES) if cancel_in[0] == "node_config" else cancel_in[1]
    play.rollback(limit=limit, cancel_in=(cancel_in[0], calls, 0))
    assert play.last_run.report is None
    play.rollback(limit=limit)
    assert {play.cluster.listener(name).commit for name in limit or simulated.NODES} == {good}
    assert {play.cluster.machines[name].reflog[-1][1] for name in limit or simulated.NODES} == {good}
    play.rollback(limit=limit)
    assert play.cluster.listener(WORKER).commit != good


@pytest.mark.slow
def test_a_rollback_of_all_runs_restarts_no_process_that_is_older_than_all_of_them(play):
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.run("protect", {"orchestrator_hang_seconds": 600})
    assert play.last_run.report["changes"]
    before = len(play.cluster.starts)
    play.run("rollback", {"p2p_run": "0"})
    assert len(play.cluster.starts) == before and not play.checks.protected


@pytest.mark.slow
@pytest.mark.parametrize("flag", ["", "    training_enabled: false\n"], ids=["only the role", "training disabled"])
def test_the_leader_restarts_if_a_repair_changes_its_list_of_hosts(play, flag):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    file, leader = play.cluster.hosts_file, play.cluster.listener(FIRST)
    before, entry = file.read_text().split(f"  {WORKER}:\n")
    entry = re.sub(r"role: .*\n", f"role: coordinator\n{flag}", entry.replace("gpu: none", "gpu: H100", 1), count=1)
    file.write_text(f"{before}  {WORKER}:\n{entry}")
    os.utime(file, (play.cluster.now, play.cluster.now))
    play.repair()
    assert (play.cluster.listener(FIRST) is not leader) == bool(flag)
    if flag:
        assert play.last_run.report["restarts"][-1]["node"] == FIRST
        assert (play.cluster.folder / f"{FIRST}{simulated.HOSTS_FILE}").read_text() == file.read_text()
    leader = play.cluster.listener(FIRST)
    play.repair()
    assert play.cluster.listener(FIRST) is leader


@pytest.mark.slow
@pytest.mark.parametrize("call", [0, 1])
@pytest.mark.parametrize(
    ("module", "seconds"),
    [*(("orchestrator_service", seconds) for seconds in (0, 3, 12)), ("orchestrator_alive", 0), ("node_config", 0)],
)
def test_a_change_of_leader_that_is_cancelled_leaves_one_leader(play, module, call, seconds):
    play.begin(leader=FIRST, by_hand=(), protected=False)
    play.follow_next()
    play.failover(THIRD, busy="restart", cancel_in=(module, call, seconds))
    for name in (THIRD, FIRST):
        assert len(play.checks.leaders()) == 1
        play.reboot(name)


@pytest.mark.slow
def test_a_hung_leader_comes_back_after_the_hosts_file_has_named_the_mac(play):
    play.begin(leader=FIRST, by_hand={THIRD}, protected=True)
    play.hang(THIRD)
    play.follow_next()
    play.protect(cancel_in=("node_config", 0, 0))
    play.edit_hosts_file(MAC)
    play.hang(FIRST)


@pytest.mark.slow
def test_a_rollback_that_stops_a_node_says_so(play):
    play.begin(leader=SECOND, by_hand={*VOTERS, WORKER}, protected=False)
    play.reboot(WORKER)
    play.repair(limit=(WORKER,))
    play.rollback(limit=(WORKER,))
    assert not play.cluster.listener(WORKER)
    assert play.last_run.report["changes"][WORKER][-1].startswith("stopped the orchestrator")


@pytest.mark.slow
def test_next_repairs_the_second_leader_after_an_edit_by_hand_and_a_crash(play):
    play.begin(leader=MAC, by_hand=(), protected=True, mac_gossips=True)
    play.edit_hosts_file(FIRST)
    play.crash(FIRST)
    assert play.checks.leaders() == {MAC, FIRST}
    play.edit_hosts_file(MAC)
    play.follow_next()
    assert play.checks.leaders() == {MAC}


@pytest.mark.slow
def test_a_leader_outside_the_limit_is_not_missed_while_the_preferred_one_follows_it(play):
    play.begin(leader=FIRST, by_hand=(), protected=True, mac_gossips=True)
    play.edit_hosts_file(MAC)
    play.run("diagnose", {}, limit=(SECOND,))
    assert play.checks.leaders() == {FIRST}
    assert "LEADER_DOWN" not in [finding["code"] for finding in play.last_run.report["after"]["findings"]]


@pytest.mark.slow
def test_next_names_the_mac_if_it_follows_and_no_node_leads(play):
    play.begin(leader=FIRST, by_hand={FIRST}, protected=False, mac_gossips=True)
    play.edit_hosts_file(MAC)
    play.crash(FIRST)
    play.run("diagnose", {}, limit=(SECOND,))
    step = play.last_run.report["next"]
    assert step["why"].startswith("LEADER_DOWN.follows") and f"run this on {MAC}" in step["why"], step


@pytest.mark.slow
@pytest.mark.parametrize("gossips", [False, True])
def test_next_leaves_one_leader_after_the_mac_has_returned(play, gossips):
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.mac_dies()
    play.failover(SECOND)
    assert play.cluster.leaders() == [SECOND]
    play.mac_returns(gossips)
    assert play.cluster.leaders() == [SECOND]
    play.failover(MAC)
    assert play.cluster.leaders() == [MAC]


@pytest.mark.slow
def test_the_exception_for_a_hand_edit_ends_when_a_run_has_replaced_the_edit(play):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    play.edit_hosts_file(SECOND)
    assert play.checks.named_by_hand == {SECOND}
    play.failover(THIRD)
    with pytest.raises(Violation, match="leaders"), play.step():
        play.cluster.machines[SECOND].is_forced = True


@pytest.mark.slow
@pytest.mark.parametrize("has_fault", [False, True])
def test_the_invariant_notices_a_reminder_that_moves_a_node_back(play, monkeypatch, has_fault):
    if has_fault:
        monkeypatch.setattr(_open_tasks, "is_obsolete", lambda *_: False)
        monkeypatch.setattr(_open_tasks, "to_offer", lambda task, _report: task)
    play.begin(leader=MAC, by_hand=(), protected=True)
    play.toggle_maintenance(THIRD)
    play.update(is_bad=False)
    play.toggle_maintenance(THIRD)
    play.git_pull([THIRD])
    play.systemctl(THIRD, "restart")
    with pytest.raises(Violation, match="^reminder") if has_fault else contextlib.nullcontext():
        play.follow_next()


@pytest.mark.slow
@pytest.mark.parametrize("has_fault", [False, True])
def test_the_invariant_notices_a_rollback_that_adds_a_leader(play, monkeypatch, has_fault):
    if has_fault:
        monkeypatch.setattr(_leader_rollback, "_has_variable_afterwards", lambda *_: False)
    play.begin(leader=MAC, by_hand=(), protected=False)
    play.coordinator_line(SECOND)
    play.repair()
    with pytest.raises(Violation, match="leader") if has_fault else contextlib.nullcontext():
        play.rollback()


@pytest.mark.slow
def test_a_training_stays_on_one_machine_and_keeps_its_iterations():
    steps.search(sequences=4, steps=8, seed=1, kinds=("declare_training", "iteration_ends", "reboot", "update"))


@pytest.mark.slow
def test_a_move_without_the_stop_is_found(play, monkeypatch):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    play.declare_training(WORKER)
    monkeypatch.setattr(_training_stop, "halt", lambda _node, _stop: True)
    monkeypatch.setattr(_training_stop, "remove", lambda _node, _stop: None)
    monkeypatch.setattr(Planning, "add_remaining", lambda *_arguments: None)
    with pytest.raises(Violation, match="one machine"):
        play.declare_training(SECOND, busy="restart")


@pytest.mark.slow
def test_a_stop_before_a_failed_trial_is_found(play, monkeypatch):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    play.declare_training(WORKER)
    play.cluster.loops.unfit.add(SECOND)
    monkeypatch.setattr(_training_stop, "save_running", _training_stop.halt)
    monkeypatch.setattr(_training_stop, "resume", lambda *_arguments: None)
    with pytest.raises(Violation, match="keeps training"):
        play.declare_training(SECOND, busy="restart")


@pytest.mark.slow
def test_a_start_from_the_first_network_again_is_found(play, monkeypatch):
    play.begin(leader=FIRST, by_hand=(), protected=True)
    play.declare_training(WORKER)
    play.iteration_ends()
    play.declare_training(None, busy="restart")
    monkeypatch.setattr(_ownership, "find", lambda _directory: {})
    with pytest.raises(Violation, match="saved"):
        play.declare_training(SECOND)
