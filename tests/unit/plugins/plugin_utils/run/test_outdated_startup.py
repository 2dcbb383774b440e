# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that runs the command of a release before 1.4.0 is reported, and only a rollback or a removal changes it."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.managed_files import SETTINGS
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.tests.support import healthy

TEXT = healthy.hosts_file(4, voters=3)
LEADER, VOTER, OTHER_VOTER, WORKER = NAMES = list(healthy.cluster(TEXT))
PREVIEW = {
    "previous": "0123456789abcdef",
    "generation": None,
    "files": [{"path": _paths.UNIT, "action": "removed"}],
    "situation": {"answered": True, "connected": True, "leader_agreed": True},
}


def adapted(*names):
    """Return a cluster in which an early release has set these nodes up, and a later one has written their files."""
    observed = healthy.cluster(TEXT)
    for name in names:
        observation = observed[name]["observation"]
        files = {_paths.NODE_CONF: "e" * 64, SETTINGS: observation["files"][SETTINGS]["sha256"]}
        observation["written"].update(generation=observation["running"]["generation"], files=files)
    return observed


def outdated(*names, has_saved_it=False):
    """Return a cluster in which these nodes run the whole command, or have saved it as their original one."""
    observed = adapted(*names)
    for name in names:
        observation = observed[name]["observation"]
        written = observation["written"]
        written["command_has_our_options"] = has_saved_it
        if not has_saved_it:
            del written["files"][SETTINGS], observation["files"][SETTINGS]
            observation["running"]["generation"] = written["generation"] = PREVIEW["previous"]
    return observed


def judge(observed, task="stabilize", scope=NAMES, **more):
    return healthy.judge(TEXT, scope, observed, settings={"task": task}, **more)


def codes(run_plan):
    findings = run_plan["before"]["findings"]
    return [(finding["node"], finding["code"]) for finding in findings if finding["severity"] != "info"]


@pytest.mark.parametrize("has_saved_it", [False, True])
@pytest.mark.parametrize("name", [LEADER, VOTER, WORKER])
def test_it_has_one_finding_with_the_upgrade_step_and_nothing_else_changes(name, has_saved_it):
    run_plan = judge(outdated(name, has_saved_it=has_saved_it))
    assert codes(run_plan) == [(name, "STARTUP_OUTDATED")]
    assert "restart.yml -l NODE`" in run_plan["before"]["findings"][0]["remedy"]
    assert not run_plan["act"]


@pytest.mark.parametrize("task", ["stabilize", "setup", "update", "restart", "protect"])
def test_other_tasks_skip_it_even_if_it_is_down(task):
    run_plan = judge(healthy.down(outdated(*NAMES), WORKER), task)
    assert (run_plan["nodes"], run_plan["waves"]) == ({}, [])
    assert [run_plan["before"]["nodes"][name]["findings"] for name in NAMES] == [["STARTUP_OUTDATED"]] * 4


@pytest.mark.parametrize("name", [LEADER, VOTER, WORKER])
@pytest.mark.parametrize("task", ["rollback", "uninstall"])
def test_a_rollback_and_a_removal_change_it(task, name):
    run_plan = judge(outdated(*NAMES), task, [name], previews={name: PREVIEW})
    assert run_plan["waves"] == [[name]]
    assert not run_plan.get("refusals")


def test_a_node_that_a_later_release_has_adapted_is_managed():
    observed = adapted(VOTER)
    assert codes(judge(observed)) == []
    assert judge(observed, "restart", [VOTER])["waves"] == [[VOTER]]


@pytest.mark.parametrize(
    ("software", "code"),
    [({"kind": "embedded"}, "EMBEDDED_ORCHESTRATOR"), ({"kind": "field", "release": "1" * 16}, "DEPLOYED_CODE")],
)
def test_the_step_for_its_code_comes_first(software, code):
    observed = outdated(WORKER)
    orchestrator = observed[WORKER]["observation"]["orchestrator"]
    orchestrator.update(software, folder=f"{orchestrator['path']}/current")
    assert codes(judge(observed)) == [(WORKER, code)]


@pytest.mark.parametrize("is_down", [False, True])
def test_its_vote_counts_like_that_of_any_voter(is_down):
    def restart_beside(observed):
        run_plan = judge(healthy.down(observed, VOTER) if is_down else observed, "restart", [OTHER_VOTER])
        return run_plan["before"]["state"]["quorum"], run_plan["waves"], run_plan["nodes"].get(OTHER_VOTER)

    quorum, waves, work = restart_beside(outdated(VOTER))
    assert (VOTER in quorum["alive_ids"]) is not is_down
    assert waves == ([] if is_down else [[OTHER_VOTER]])
    assert (quorum, waves, work) == restart_beside(healthy.cluster(TEXT))


def test_no_voter_restarts_in_the_hope_that_the_run_starts_it():
    assert judge(healthy.down(outdated(VOTER), VOTER), "restart")["waves"] == [[WORKER]]
