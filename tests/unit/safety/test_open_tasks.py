# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An unfinished task is remembered, and `next` offers it until it is fulfilled or replaced."""

from __future__ import annotations

import json
import os
import re
import shutil
import time

import pytest

if os.geteuid() != 0:
    pytest.skip("only root can confine code to the folder of a simulated machine", allow_module_level=True)

from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _open_tasks
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _preparation
from ansible_collections.ringrift.p2p.tests.simulation.sequences import cluster as simulated
from ansible_collections.ringrift.p2p.tests.simulation.sequences import controller
from ansible_collections.ringrift.p2p.tests.simulation.sequences import operating as simulation
from ansible_collections.ringrift.p2p.tests.simulation.sequences.mac import Mac

pytestmark = pytest.mark.slow

PLAY = "ansible-playbook playbooks/"
UPDATE, ROLLBACK, DIAGNOSE = (f"{PLAY}{name}.yml" for name in ("update", "rollback", "diagnose"))
AWAY, OTHER = "lambda-3", "hetzner-4"
RESTART = f"{PLAY}restart.yml -l {AWAY},{OTHER}"


@pytest.fixture
def operator():
    with simulation.at_work() as operator:
        operator.type(f"{PLAY}setup.yml")
        yield operator


def without_ssh(name=AWAY):
    run_module = controller.Run._module

    def module(run, task, arguments):
        if task.node == name:
            return {
                "failed": True,
                "unreachable": True,
                "msg": "ssh: connect to host node port 22: Connection timed out",
            }
        return run_module(run, task, arguments)

    return simulated.replaced([(controller.Run, "_module", module)])


def leave_unfinished(operator, line):
    with without_ssh():
        run = operator.type(line)
    assert run.report["result"]["status"] == "unfinished", operator.transcript()
    return run


def leave_rollback(operator, options=""):
    """Return the commits before and after an update whose rollback has missed one node."""
    old, new = operator.cluster.newest_commit, operator.push()
    operator.type(UPDATE)
    leave_unfinished(operator, ROLLBACK + options)
    return old, new


def open_tasks(operator):
    return [(task["request"]["task"], task["nodes"]) for task in operator.type(DIAGNOSE).report["run"]["open_tasks"]]


def offered(operator):
    return operator.type(DIAGNOSE).report["next"]["command"] or ""


@pytest.mark.parametrize("line", [DIAGNOSE, f"{PLAY}stabilize.yml", f"{DIAGNOSE} -l {OTHER}"])
def test_next_finishes_a_rollback_that_has_missed_a_node(operator, line):
    old, _new = leave_rollback(operator)
    run = operator.type(line)
    assert any(text.startswith("task     The rollback") and AWAY in text for text in run.screen), operator.transcript()
    operator.follow(run)
    assert operator.on(old) == list(operator.nodes), operator.transcript()
    assert open_tasks(operator) == []


def test_an_update_is_finished_with_its_own_commit(operator):
    commit = operator.push()
    leave_unfinished(operator, UPDATE)
    operator.push()
    operator.follow(operator.type(DIAGNOSE))
    assert operator.on(commit) == list(operator.nodes), operator.transcript()
    assert open_tasks(operator) == []


def test_a_restart_is_finished_only_on_the_node_that_it_has_missed(operator):
    leave_unfinished(operator, RESTART)
    before = operator.processes()
    operator.follow(operator.type(DIAGNOSE))
    assert [name for name, pid in operator.processes().items() if pid != before[name]] == [AWAY], operator.transcript()


def test_a_removal_is_offered_before_the_protection_of_the_other_nodes(operator):
    leave_unfinished(operator, f"{PLAY}uninstall.yml")
    assert offered(operator) == f"{PLAY}uninstall.yml -l {AWAY}", operator.transcript()
    operator.type(f"{PLAY}uninstall.yml")
    assert open_tasks(operator) == []


@pytest.mark.parametrize("task", ["update", "rollback"])
def test_an_interrupted_task_is_remembered(operator, task):
    old, new = operator.cluster.newest_commit, operator.push()
    if task == "rollback":
        operator.type(UPDATE)
    assert operator.type(f"{PLAY}{task}.yml", cancel_in=("orchestrator_service", 1, 0)).report is None
    operator.cluster.sleep(600)
    operator.follow(operator.type(DIAGNOSE))
    assert operator.on(new if task == "update" else old) == list(operator.nodes), operator.transcript()


@pytest.mark.parametrize("task", ["setup", "protect"])
def test_a_protection_that_has_missed_a_node_is_remembered(task):
    with simulation.at_work() as operator:
        leave_unfinished(operator, f"{PLAY}{task}.yml")
        assert open_tasks(operator) == [(task, [AWAY])]
        assert offered(operator) == f"{PLAY}{task}.yml -l {AWAY}", operator.transcript()
        operator.type(offered(operator))
        assert open_tasks(operator) == []


@pytest.mark.parametrize("later", ["rollback", "uninstall", "protect"])
def test_an_unfinished_set_up_ends_with_its_undo_or_with_the_keeper(later):
    with simulation.at_work() as operator:
        leave_unfinished(operator, f"{PLAY}setup.yml")
        operator.type(f"{PLAY}{later}.yml")
        assert open_tasks(operator) == [], operator.transcript()


@pytest.mark.parametrize("by_hand", [False, True], ids=["by next", "by hand"])
@pytest.mark.parametrize("line", [UPDATE, f"{PLAY}restart.yml -l {AWAY},{simulated.MAC}"], ids=["update", "restart"])
def test_a_task_that_has_missed_the_mac_is_remembered(operator, line, by_hand):
    if line == UPDATE:
        mac = Mac(operator.cluster)
        commit, mac.has_edits = operator.push(), True
        operator.type(f"{line} -l {','.join(operator.nodes)},{simulated.MAC}")
        mac.has_edits = False
    else:
        # The controller is not the Mac yet.
        operator.type(line)
        mac = Mac(operator.cluster)
        commit = mac.commit
    operator.cluster.sleep(120)
    run = operator.type(DIAGNOSE)
    assert [task["nodes"] for task in run.report["run"]["open_tasks"]] == [[simulated.MAC]], operator.transcript()
    assert f"-l {simulated.MAC}" in run.report["next"]["command"], operator.transcript()
    if by_hand:
        mac.head = commit
        mac.unload()
        mac.load()
        operator.cluster.sleep(120)
    else:
        operator.follow(run)
    assert (mac.commit, open_tasks(operator)) == (commit, []), operator.transcript()


def test_the_rollback_itself_leads_to_the_node_that_it_has_missed(operator):
    operator.push()
    operator.type(UPDATE)
    why = leave_unfinished(operator, ROLLBACK).report["next"]["why"]
    assert why.startswith("UNREACHABLE") and AWAY in why, operator.transcript()


def test_a_severe_finding_comes_first_and_the_task_stays(operator):
    leave_rollback(operator)
    with without_ssh():
        assert operator.type(DIAGNOSE).report["next"]["why"].startswith("UNREACHABLE"), operator.transcript()
    assert "rollback" in offered(operator)


@pytest.mark.parametrize("value", ["restart", "Restart"])
def test_giving_up_jobs_is_not_remembered(operator, value):
    leave_rollback(operator, f" -e p2p_busy={value}")
    command = offered(operator)
    assert "rollback" in command
    assert "p2p_busy" not in command


def test_a_preview_leaves_no_task_and_ends_none(operator):
    leave_rollback(operator)
    operator.type(f"{UPDATE} --check")
    operator.type(f"{DIAGNOSE} --check")
    assert open_tasks(operator) == [("rollback", [AWAY])]


def test_a_restart_ends_when_the_node_has_a_new_process(operator):
    leave_unfinished(operator, RESTART)
    assert open_tasks(operator) == [("restart", [AWAY])]
    operator.crash(AWAY, "KeyError")
    operator.cluster.sleep(120)
    assert open_tasks(operator) == []


@pytest.mark.parametrize("line", [UPDATE, ROLLBACK, f"{PLAY}uninstall.yml"])
def test_a_task_ends_when_another_controller_has_finished_it(operator, line):
    operator.push()
    if line == ROLLBACK:
        line = operator.type(UPDATE).undo
    leave_unfinished(operator, line)
    file = operator.cluster.folder / "reports/tasks.json"
    stored = file.read_text()
    operator.type(line)
    file.write_text(stored)
    assert open_tasks(operator) == []


def test_a_task_ends_when_its_node_is_retired(operator):
    leave_rollback(operator)
    operator.cluster.machines[AWAY].power_off()
    operator.cluster.sleep(600)
    operator.type(f"{PLAY}stabilize.yml -e p2p_gone={AWAY} --check")
    assert open_tasks(operator) == [("rollback", [AWAY])]
    assert operator.type(f"{PLAY}stabilize.yml -e p2p_gone={AWAY}").report["run"]["open_tasks"] == []
    assert open_tasks(operator) == []


def test_an_update_that_was_undone_is_not_offered(operator):
    operator.push()
    operator.type(leave_unfinished(operator, UPDATE).undo)
    assert open_tasks(operator) == []


def test_an_update_whose_commit_crashes_is_not_offered(operator):
    operator.push(simulated.BAD_COMMIT)
    assert operator.type(UPDATE).report["result"]["status"] == "failed"
    assert open_tasks(operator) == []


def test_a_later_update_that_reverts_itself_leaves_the_rollback_open(operator):
    leave_rollback(operator)
    operator.push(simulated.BAD_COMMIT)
    assert operator.type(UPDATE).report["result"]["status"] == "failed"
    assert open_tasks(operator) == [("rollback", [AWAY])], operator.transcript()


def test_an_update_to_an_unknown_revision_leaves_no_task_and_ends_none(operator):
    leave_rollback(operator)
    assert operator.type(f"{UPDATE} -e orchestrator_revision=no-such-branch").failed
    assert open_tasks(operator) == [("rollback", [AWAY])], operator.transcript()


def test_a_repair_that_starts_the_node_ends_its_restart(operator):
    leave_unfinished(operator, RESTART)
    with operator.cluster.machines[AWAY].entered():
        operator.cluster.machines[AWAY].service.stop()
    operator.cluster.sleep(600)
    assert operator.type(f"{PLAY}stabilize.yml").report["run"]["open_tasks"] == [], operator.transcript()


def test_a_later_update_of_the_node_replaces_the_rollback(operator):
    leave_rollback(operator)
    operator.push()
    operator.type(UPDATE)
    assert open_tasks(operator) == []


def test_finishing_a_rollback_keeps_a_later_update_of_another_node(operator):
    old, _new = leave_rollback(operator)
    fixed = operator.push()
    operator.type(f"{UPDATE} -l {OTHER}")
    operator.type(offered(operator))
    assert AWAY in operator.on(old), operator.transcript()
    assert operator.on(fixed) == [OTHER], operator.transcript()


def test_a_rollback_of_an_earlier_release_is_taken_from_its_report(operator):
    old, _new = leave_rollback(operator)
    operator.type(DIAGNOSE)
    reports = operator.cluster.folder / "reports"
    (reports / "tasks.json").unlink()
    for path in reports.glob("2*/report.json"):
        report = json.loads(path.read_text())
        del report["run"]["request"], report["run"]["open_tasks"]
        path.write_text(json.dumps(report))
    operator.type(f"{PLAY}stabilize.yml --check")
    operator.follow(operator.type(DIAGNOSE))
    assert operator.on(old) == list(operator.nodes), operator.transcript()


@pytest.mark.parametrize("content", ["", "[]", '{"format": 1, "tasks": [{"task": 1}]}', '{"format": 2}'])
def test_a_damaged_or_newer_file_stops_no_run(operator, content):
    file = operator.cluster.folder / "reports/tasks.json"
    file.write_text(content)
    leave_unfinished(operator, RESTART)
    is_newer = content == '{"format": 2}'
    assert (file.read_text() == content) is is_newer
    assert open_tasks(operator) == ([] if is_newer else [("restart", [AWAY])])


def test_the_sample_of_format_1_opens_and_belongs_to_its_own_cluster(operator):
    file = operator.cluster.folder / "reports/tasks.json"
    shutil.copyfile(controller.ROOT / "tests/fixtures/tasks.json", file)
    assert open_tasks(operator) == []
    file.write_text(
        file.read_text().replace("/srv/distributed_hosts.yaml", os.path.realpath(operator.cluster.hosts_file))
    )
    # The sample is older than a week.
    started = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(operator.cluster.now - 60))
    file.write_text(re.sub(r'"started": "[^"]*"', f'"started": "{started}"', file.read_text()))
    assert offered(operator) == f"{ROLLBACK} -l {AWAY} -e p2p_run=20010101T030000.000000Z -e p2p_batch=50"


@pytest.mark.parametrize("option", ["orchestrator_revision=main", "p2p_run=0", "p2p_check_interval=5m"])
def test_a_diagnosis_does_not_pass_on_a_setting_that_the_repair_refuses(operator, option):
    with operator.cluster.machines[AWAY].entered():
        operator.cluster.machines[AWAY].service.stop()
    operator.cluster.sleep(600)
    run = operator.type(f"{DIAGNOSE} -e {option}")
    assert run.report["next"]["command"] == f"{PLAY}stabilize.yml", operator.transcript()


def pull(operator, names, commit):
    for name in names:
        operator.cluster.machines[name].reflog.append((operator.cluster.now, commit))
    operator.cluster.sleep(100)


@pytest.mark.parametrize("names", [(AWAY,), (OTHER,), None], ids=["the missed node", "another node", "all nodes"])
def test_an_update_ends_when_a_node_gets_a_newer_commit(operator, names):
    operator.push()
    leave_unfinished(operator, UPDATE)
    pull(operator, names or operator.nodes, operator.push())
    assert open_tasks(operator) == []


@pytest.mark.parametrize("limit", [AWAY, OTHER])
def test_an_update_is_only_offered_by_a_check_that_compares_both_commits(operator, limit):
    operator.push()
    leave_unfinished(operator, UPDATE)
    pull(operator, [AWAY], operator.push())
    assert "update" not in (operator.type(f"{DIAGNOSE} -l {limit}").report["next"]["command"] or "")


def test_a_task_ends_after_a_week(operator):
    leave_unfinished(operator, RESTART)
    with simulated.replaced([(_open_tasks, "KEPT_SECONDS", 600)]):
        assert open_tasks(operator) == [("restart", [AWAY])]
        operator.cluster.sleep(600)
        assert open_tasks(operator) == []


def test_a_task_that_has_changed_nothing_is_not_remembered(operator):
    operator.start_training(AWAY)
    assert operator.type(f"{PLAY}restart.yml -l {AWAY} -e p2p_busy=leave").report["result"]["status"] == "unfinished"
    assert open_tasks(operator) == []


def cancel_before_any_change(operator, line):
    def cancel(_state):
        raise controller.Cancelled

    with simulated.replaced([(_preparation, "hosts_edit", cancel)]):
        assert operator.type(line).report is None


@pytest.mark.parametrize("line", [UPDATE, ROLLBACK, RESTART, f"{PLAY}uninstall.yml"])
def test_a_task_that_was_cancelled_before_any_change_is_not_remembered(operator, line):
    operator.push()
    cancel_before_any_change(operator, line)
    assert operator.type(f"{DIAGNOSE} -l {AWAY}").report["run"]["open_tasks"] == []
    assert open_tasks(operator) == []
    assert json.loads((operator.cluster.folder / "reports/tasks.json").read_text())["tasks"] == []


def test_a_rollback_after_a_cancelled_removal_only_undoes_the_last_run(operator):
    operator.push()
    update = operator.type(UPDATE).report["run"]["id"]
    cancel_before_any_change(operator, f"{PLAY}uninstall.yml")
    assert operator.type(ROLLBACK).report["run"]["undoes"] == update, operator.transcript()
