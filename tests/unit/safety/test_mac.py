# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Mac gets the care of any other node. The playbooks run on a simulated cluster whose controller is that Mac."""

from __future__ import annotations

import os
import re

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _evaluation
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.cluster import BAD_COMMIT, MAC
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow
PLAY = "ansible-playbook playbooks/"
RESTART, UPDATE = f"{PLAY}restart.yml -l {MAC}", f"{PLAY}update.yml"


@pytest.fixture
def operator(request):
    with simulation.at_work(**{"mac_votes": True, **getattr(request, "param", {})}) as operator:
        yield operator


@pytest.fixture
def mac(operator):
    mac = Mac(operator.cluster)
    operator.finish(f"{PLAY}setup.yml")
    return mac


def is_untouched(mac):
    return mac.started == mac.cluster.EPOCH and mac.head == mac.commit


def outcome(run):
    return run.report["result"]["status"], run.report["next"]["command"]


def test_a_preview_shows_the_step_and_the_trainings_at_risk(operator, mac):
    operator.start_training("lambda-3")
    lines = operator.type(f"{RESTART} --check").plan_lines
    assert lines[0] == f"plan     restart {MAC} as the leader, as requested"
    assert lines[1].startswith("at risk  lambda-3: a training")
    assert is_untouched(mac)


@simulation.with_earlier_version
def test_a_saved_plan_that_skips_the_mac_does_not_restart_it(operator, mac):
    operator.push()
    mac.has_edits = True
    command = outcome(operator.type(f"{UPDATE} --check"))[1]
    mac.has_edits = False
    assert outcome(operator.type(command))[0] == "refused", operator.transcript()
    assert is_untouched(mac)


def test_another_controller_refuses_and_says_where_to_run_it(operator):
    before, run = operator.processes(), operator.type(RESTART)
    assert outcome(run) == ("refused", None), operator.transcript()
    why = run.report["next"]["why"]
    assert f"Run this in a terminal on {MAC}" in why and f"`{RESTART}`" in why
    assert operator.processes() == before


def test_a_pause_is_respected(operator, mac):
    operator.type(f"{PLAY}pause.yml -e p2p_pause_reason=test")
    assert outcome(operator.type(RESTART))[0] == "refused", operator.transcript()
    assert is_untouched(mac)


def test_the_leases_are_held_during_the_restart(operator, mac):
    calls = [(module, result.get("held")) for _node, module, result in operator.type(RESTART).calls]
    confirmation = [module for module, _held in calls].index("cluster_health")
    assert calls[:confirmation].count(("restart_lease", True)) == 1 + len({*operator.cluster.voters} - {MAC})
    assert ("restart_lease", False) not in calls[:confirmation]


def test_only_jobs_that_the_operator_gives_up_are_killed(operator, mac):
    mac.jobs = ["python3 scripts/train.py"]
    assert "1 training" in "".join(operator.type(f"{RESTART} -e p2p_busy_wait=6h").screen)
    assert is_untouched(mac)
    assert outcome(operator.type(f"{RESTART} -e p2p_busy=restart"))[0] == "done", operator.transcript()


def test_a_broken_node_is_not_repaired_by_a_run_on_the_mac_alone(operator, mac):
    with operator.cluster.machines["lambda-3"].entered():
        operator.cluster.machines["lambda-3"].service.systemctl("stop")
    operator.cluster.sleep(300)
    before = operator.processes()
    assert outcome(operator.type(RESTART))[0] == "done", operator.transcript()
    assert operator.processes() == before


def test_a_failed_evaluation_does_not_widen_the_request(operator, mac, monkeypatch):
    monkeypatch.delattr(_evaluation, "survey")
    run = operator.type(RESTART)
    assert is_untouched(mac)
    assert list(run.report["run"]["progress"]["remaining"]) == [MAC]


@pytest.mark.parametrize("task", ["update", "restart"])
def test_a_task_whose_limit_omits_the_mac_never_changes_it(operator, mac, task):
    operator.push()
    run = operator.type(f"{PLAY}{task}.yml -l {','.join(operator.nodes)}")
    assert is_untouched(mac)
    assert outcome(run)[1] == (f"{UPDATE} -l {MAC}" if task == "update" else None), operator.transcript()


@simulation.with_earlier_version
def test_a_long_wait_ends_with_the_update_of_the_mac(operator, mac):
    commit = operator.push()
    operator.start_training("lambda-3", 900)
    run = operator.type(f"{UPDATE} -e p2p_busy_wait=6h")
    assert operator.on(commit) == list(operator.nodes)
    assert outcome(run) == ("done", None), operator.transcript()
    assert mac.commit == commit
    assert mac.started > max(process.started for process in operator.cluster.starts)


@pytest.mark.parametrize("waits", [False, True])
def test_an_update_names_the_programs_that_keep_the_old_code(operator, mac, waits):
    (mac.home / "ai-service/scripts").mkdir()
    (mac.home / "ai-service/scripts/master_loop.py").touch()
    mac.programs = ["python3 scripts/master_loop.py"]
    operator.push()
    if waits:
        operator.start_training("lambda-3", 900)
    (note,) = operator.type(f"{UPDATE} -e p2p_busy_wait=6h").report["run"]["notes"]
    assert note.endswith("until you restart them: master_loop.py (PID 3).")


def test_a_commit_that_fails_on_a_node_never_reaches_the_mac(operator, mac):
    operator.push(BAD_COMMIT)
    assert outcome(operator.type(UPDATE))[0] == "failed"
    assert is_untouched(mac)


def test_an_update_with_another_limit_leaves_the_mac_alone(operator, mac):
    operator.push()
    operator.type(f"{UPDATE} -l lambda-3")
    assert is_untouched(mac)


@simulation.with_earlier_version
def test_edits_in_the_checkout_only_hold_up_the_mac(operator, mac):
    commit, mac.has_edits = operator.push(), True
    status, command = outcome(operator.type(UPDATE))
    assert (status, command.split()[-1]) == ("unfinished", "status"), operator.transcript()
    assert operator.on(commit) == list(operator.nodes)
    assert is_untouched(mac)


def test_an_update_of_the_mac_alone_leads_to_the_commit_that_the_nodes_run(operator, mac):
    commit = operator.push()
    operator.type(f"{UPDATE} -l {','.join(operator.nodes)}")
    operator.push()
    assert outcome(operator.type(f"{UPDATE} -l {MAC}")) == ("done", None), operator.transcript()
    assert mac.commit == commit


def test_a_second_update_has_nothing_to_do(operator, mac):
    operator.push()
    operator.finish(UPDATE)
    assert not operator.type(UPDATE).report["changes"]


@pytest.mark.parametrize("operator", [{}, {"earlier": True}], indirect=True, ids=["today", "earlier"])
def test_after_a_rollback_next_leads_a_mac_that_was_moved_by_hand_to_the_nodes_commit(operator, mac):
    first = mac.head
    operator.push()
    undo, pid = operator.type(UPDATE).undo, mac.pid
    mac.moved_to = None
    assert outcome(operator.type(undo))[1].endswith(f"reset --keep {first[:7]}"), operator.transcript()
    assert mac.pid == pid
    mac.head = first
    # Today's leader has to follow, so the undo has been refused.
    line = f"{UPDATE} -l {MAC}" if operator.on(first) else undo
    assert outcome(operator.type(line))[0] == "done", operator.transcript()
    assert (mac.commit, operator.on(first)) == (first, list(operator.nodes))


def keep_a_gpu_from_training(operator):
    """Give a worker an entry that a repair corrects. The leader only reads that at its start."""
    file = operator.cluster.hosts_file
    before, entry = file.read_text().split("  lambda-3:\n")
    entry = re.sub(r"role: .*\n", "role: coordinator\n", entry.replace("gpu: none", "gpu: H100", 1), count=1)
    file.write_text(f"{before}  lambda-3:\n{entry}")
    os.utime(file, (operator.cluster.now, operator.cluster.now))
    operator.cluster.sleep(300)


@pytest.mark.parametrize("preview", [False, True])
def test_a_repair_that_needs_the_macs_restart_makes_it_last(operator, mac, preview):
    keep_a_gpu_from_training(operator)
    command = outcome(operator.type(f"{PLAY}stabilize.yml --check"))[1] if preview else f"{PLAY}stabilize.yml"
    assert is_untouched(mac)
    assert outcome(operator.type(command))[0] == "done", operator.transcript()
    assert mac.started > max(process.started for process in operator.cluster.starts)
    pid = mac.pid
    assert not operator.type(f"{PLAY}stabilize.yml").report["changes"]
    assert mac.pid == pid


@pytest.mark.parametrize("change", ["has_edits", "head"])
def test_a_repair_never_gives_the_mac_other_code_and_next_offers_the_restart(operator, mac, change):
    setattr(mac, change, operator.push())
    keep_a_gpu_from_training(operator)
    pid = mac.pid
    assert outcome(operator.type(f"{PLAY}stabilize.yml")) == ("unfinished", RESTART), operator.transcript()
    assert mac.pid == pid


def test_a_request_for_the_current_leader_does_not_load_the_macs_edits(operator, mac):
    mac.has_edits = True
    keep_a_gpu_from_training(operator)
    operator.type(f"{PLAY}stabilize.yml -e p2p_leader={MAC}")
    assert is_untouched(mac), operator.transcript()


@pytest.mark.parametrize(
    "line", ["stabilize.yml -l lambda-3", "diagnose.yml", "plan.yml", "protect.yml", "rollback.yml", "uninstall.yml"]
)
def test_no_other_run_restarts_the_mac_for_a_repair(operator, mac, line):
    keep_a_gpu_from_training(operator)
    operator.type(PLAY + line)
    assert is_untouched(mac)


def test_a_repair_does_not_start_a_mac_that_is_down(operator, mac):
    mac.unload()
    operator.cluster.sleep(600)
    keep_a_gpu_from_training(operator)
    assert outcome(operator.type(f"{PLAY}stabilize.yml"))[1] == RESTART, operator.transcript()
    assert mac.pid is None


@pytest.mark.parametrize("is_running", [True, False])
def test_a_mac_with_an_outdated_hosts_file_gets_its_role_from_the_voters(operator, mac, is_running):
    cluster = operator.cluster
    mac.keep_own_hosts_file()
    mac.unload()
    cluster.sleep(600)
    operator.finish(f"{PLAY}stabilize.yml -e p2p_leader=vultr-1")
    current = cluster.hosts_file.read_text()
    mac.hosts_file.replace(cluster.hosts_file)
    mac.hosts_file.symlink_to(cluster.hosts_file)
    if is_running:
        mac.load()
    cluster.sleep(120)
    preview, run = operator.type(f"{RESTART} --check"), operator.type(RESTART)
    assert outcome(run)[0] == "done", operator.transcript()
    assert preview.report["changes"] == run.report["changes"]
    assert (cluster.leaders(), cluster.hosts_file.read_text()) == (["vultr-1"], current)


def test_an_edit_of_the_preferred_leader_does_not_leave_the_cluster_without_one(operator, mac):
    hosts_file = operator.cluster.hosts_file
    hosts_file.write_text(hosts_file.read_text().replace(f"leader: {MAC}", "leader: vultr-1"))
    os.utime(hosts_file, (operator.cluster.now, operator.cluster.now))
    run = operator.type(RESTART)
    assert outcome(run) == ("refused", f"{RESTART} -e p2p_leader=vultr-1"), operator.transcript()
    assert is_untouched(mac)
    operator.follow(run)
    assert operator.cluster.leaders() == ["vultr-1"], operator.transcript()


def test_the_mac_does_not_step_down_for_a_node_that_cannot_take_over(operator, mac):
    operator.cluster.machines["vultr-1"].power_off()
    operator.cluster.sleep(300)
    assert outcome(operator.type(f"{RESTART} -e p2p_leader=vultr-1"))[0] == "refused", operator.transcript()
    assert is_untouched(mac)
