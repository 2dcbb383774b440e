# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs make a plan and follow it, with the real playbooks and simulated nodes."""

from __future__ import annotations

import copy
import json

import pytest
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.planned_runs import TEXT, VOTER, WORKER, Cluster

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def whole():
    return healthy.cluster(TEXT)


@pytest.fixture
def cluster(tmp_path, whole):
    return Cluster(tmp_path, copy.deepcopy(whole))


def test_each_node_is_observed_with_its_own_variables(cluster):
    own = {"p2p_path": "{{ home }}/ringrift", "home": "/srv", "p2p_port": 9000, "p2p_host": {"venv_activate": ". v"}}
    status, output, _touched, _report = cluster("diagnose", hosts={WORKER: own})
    assert status == 0, output
    asked = {node: given for node, name, given, _check in cluster.calls if name == "node_info"}
    assert set(asked) == set(cluster.observed)
    assert [asked[WORKER][name] for name in ("path", "port", "venv_activate")] == ["/srv/ringrift", 9000, ". v"]
    assert {"path", "port", "venv_activate", "revision"}.isdisjoint(asked[VOTER])
    assert asked[VOTER]["expected"] == list(cluster.observed) and asked[VOTER]["time_limit"] == 62


def test_a_plan_changes_nothing_and_a_later_run_follows_it(cluster):
    status, output, touched, report = cluster("plan")
    assert status == 0 and touched == [], output
    assert "2 nodes to change, 2 restarts in 2 waves" in output
    assert "quorum   can lose 1 of 3 voters; 0 during wave 2" in output
    plan = json.loads((report / "plan.json").read_text())
    assert [wave["nodes"] for wave in plan["waves"]] == [[WORKER], [VOTER]]
    assert "2 nodes would be changed" in (report / "plan.html").read_text()
    kept = (report / "plan.json").resolve()
    assert json.loads((report / "report.json").read_text())["run"]["plan"] == str(kept)

    # A minute later, self-play has started, which the run gives up anyway.
    cluster.node(WORKER)["jobs"]["selfplay"] = 2
    for name in cluster.observed:
        cluster.node(name)["time"] += 60
        cluster.node(name)["view"].update(samples=9, uptime_seconds=4060.0)
    _status, output, touched, report = cluster("stabilize", p2p_plan=str(kept))
    assert [node for node, name in touched if name == "orchestrator_service"] == [WORKER, VOTER], output
    assert "restart_lease" in {name for _node, name in touched} and f"follows  the plan {plan['id']}" in output
    assert not (report / "plan.json").exists()
    # Modules get durations in seconds, however they were written.
    given = {
        name: arguments for _node, name, arguments, _check in cluster.calls if arguments.get("state") != "released"
    }
    assert float(given["restart_lease"]["time_to_live"]) == 3600 and given["orchestrator_service"]["window"] == 2
    assert [float(given["cluster_health"][name]) for name in ("window", "stable_for", "timeout")] == [2, 5, 60]


def test_a_run_that_would_do_more_than_its_plan_is_refused(cluster):
    _status, _output, _touched, report = cluster("plan", "-l", WORKER)
    kept = str((report / "plan.json").resolve())
    cluster.node(WORKER)["jobs"]["training"] = 1
    for more in ((), ("--check",)):
        status, output, touched, report = cluster("stabilize", *more, p2p_plan=kept, p2p_busy="restart")
        assert touched == [] and (status == 0) == bool(more), output
        summary = json.loads((report / "report.json").read_text())
        assert "more than the plan 2" in summary["stopped"][0] and summary["changes"] == {} and not summary["reached"]
        for message in (f"also start or restart {VOTER}", "also lose the result of a training"):
            assert any(message in reason for reason in summary["stopped"]), summary["stopped"]
        assert not (report / "plan.json").exists()


@pytest.mark.parametrize(
    ("content", "message"),
    [(None, "can't be read"), ("{", "is not JSON"), ('{"schema": 1, "premises": {}}', "made by another release")],
)
def test_an_invalid_plan_file_is_refused_before_any_node_is_asked(cluster, content, message):
    path = cluster.folder / "plan.json"
    if content is not None:
        path.write_text(content)
    status, output, touched, _report = cluster("stabilize", p2p_plan=str(path), p2p_batch=0)
    assert status != 0 and touched == []
    flat = " ".join(output.split())
    # Together with all wrong settings.
    assert message in flat and "p2p_batch is 0" in flat and "Traceback" not in output, output
    assert "Observe each node" not in output


def test_a_rollback_refuses_a_plan(cluster):
    _status, _output, _touched, report = cluster("plan")
    kept = str((report / "plan.json").resolve())
    status, output, touched, _report = cluster("rollback", p2p_plan=kept)
    assert status != 0 and "a rollback cannot follow a saved plan" in output
    assert {name for _node, name in touched} <= {"node_config"}


def test_check_mode_shows_the_same_plan_as_the_playbook_plan(cluster):
    _status, output, _touched, report = cluster("plan")
    planned = json.loads((report / "plan.json").read_text())
    lines = [line.strip(" -\"',") for line in output.splitlines() if "wave " in line or "majority" in line]
    status, output, _touched, report = cluster("stabilize", "--check")
    assert status == 0, output
    assert lines and all(line in output for line in lines), output
    again = json.loads((report / "plan.json").read_text())
    assert again["premises"] == planned["premises"] and again["waves"] == planned["waves"]
    summary = json.loads((report / "report.json").read_text())
    # The report lists no restart, because there was none.
    assert summary["restarts"] == [] and summary["stopped"] == []
    assert "lease" not in json.dumps([summary["changes"], summary["problems"]])
    # A run can follow a plan from check mode.
    _status, output, touched, _report = cluster("stabilize", p2p_plan=str((report / "plan.json").resolve()))
    assert [node for node, name in touched if name == "orchestrator_service"] == [WORKER, VOTER], output


def test_check_mode_reports_too_few_leases(cluster):
    cluster.answers["restart_lease"] = {"*": {"changed": False, "held": False, "run_id": "r1"}}
    _status, _output, touched, report = cluster("stabilize", "--check")
    stopped = json.loads((report / "report.json").read_text())["stopped"]
    assert len(stopped) == 1 and "the leases of 2 of 3 voters are needed, but only 0 could be acquired" in stopped[0]
    assert {name for _node, name in touched} == {"restart_lease", "run_pause"}


def test_a_healthy_cluster_has_an_empty_plan(tmp_path, whole):
    cluster = Cluster(tmp_path, copy.deepcopy(whole))
    cluster.observed = copy.deepcopy(whole)
    status, output, touched, report = cluster("plan")
    assert status == 0 and touched == [], output
    plan = json.loads((report / "plan.json").read_text())
    assert plan["nodes"] == {} and plan["waves"] == []


def test_the_plan_lists_settings_of_the_old_start_that_will_be_dropped(cluster):
    cluster.node(WORKER)["files"]["/etc/ringrift/start"]["sha256"] = "0" * 64
    cluster.node(WORKER)["running"]["environment"]["RINGRIFT_P2P_VOTERS"] = "a,b"
    _status, output, _touched, report = cluster("plan")
    message = "RINGRIFT_P2P_VOTERS=a,b is not kept: the hosts file says who votes"
    assert f"dropped  {WORKER}: {message}" in output
    assert any(message in step for step in json.loads((report / "plan.json").read_text())["nodes"][WORKER]["does"])
