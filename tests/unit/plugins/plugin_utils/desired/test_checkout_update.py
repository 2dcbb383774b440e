# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates of git checkouts on nodes: which revision they get, and which nodes restart."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _checkout_update
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _environments, _restart_effects
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.resume import _fulfilment
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.checkout_updates import (
    NEW,
    NEWER,
    OLD,
    TEXT,
    checkouts,
    given,
    offered,
)

COORDINATOR = "vultr-1"


@pytest.fixture
def observed(monkeypatch):
    return checkouts(monkeypatch)


def judge(observed, updates=None, task="stabilize", **settings):
    return healthy.judge(
        TEXT, sorted(observed), observed, given=given(**settings), updates=updates or {}, settings={"task": task}
    )


def test_all_nodes_get_the_same_revision_until_the_end_of_the_run(observed):
    assert not judge(observed)["act"]
    first = next(iter(observed))
    updates = offered(observed, **{first.replace("-", "_"): NEW})
    judgement = judge(observed, updates, task="update")
    assert judgement["configure"] == sorted(observed) and sorted(sum(judgement["waves"], [])) == sorted(observed)
    for node in judgement["nodes"].values():
        assert {**node["files"][0], "path": ""} == {"path": "", "revision": NEW, "branch": "main"}
        # Only the new revision needs a restart.
        assert (node["fetches"]["revision"], node["state"]) == (NEW, "restarted")
    assert not set(judgement["waves"][0]) & set(judgement["voters"])

    for item in observed.values():
        item["observation"]["orchestrator"].update(revision=NEW, running_revision=NEW)
        item["observation"]["offered"] = None
    assert not judge(observed, updates, task="update")["act"]


def test_a_node_whose_remote_fails_is_reported_and_not_changed(observed):
    alone = sorted(observed)[-1]
    judgement = judge(observed, offered(observed, **{alone.replace("-", "_"): None}), task="update")
    assert alone not in judgement["touched"] and len(judgement["touched"]) == len(observed) - 1
    assert judgement["refused"] == {alone: ["its code can't be updated: git ls-remote: Permission denied (publickey)."]}


def test_a_process_that_is_older_than_its_checkout_restarts(observed):
    pulled, itself = list(observed)[-2:]
    for name in (pulled, itself):
        observed[name]["observation"]["orchestrator"].update(revision=NEW)
    updating = [{"location": "/etc/cron.d/pull", "line": 1, "command": "git pull"}]
    observed[itself]["observation"]["orchestrator"].update(self_updating=updating)
    judgement = judge(observed)
    assert judgement["waves"] == [[pulled]] and judgement["configure"] == []
    assert judgement["nodes"][pulled]["state"] == "restarted"
    assert judgement["before"]["nodes"][pulled]["findings"] == ["RESTART_PENDING"]


@pytest.mark.parametrize("revision", [None, OLD], ids=["no checkout", "remote unreachable"])
def test_an_update_that_no_node_can_do_is_refused_and_not_ignored(observed, revision):
    updates = offered(observed, **{name.replace("-", "_"): None for name in observed})
    for item in observed.values():
        item["observation"]["orchestrator"].update(revision=revision, running_revision=revision)
    judgement = judge(observed, updates, task="update")
    assert sorted(judgement["refused"]) == sorted(observed) and judgement["touched"] == []
    assert "Permission denied" in judgement["refused"][COORDINATOR][0]


@pytest.mark.parametrize(("written", "accepted"), [("1.10", False), ("off", False), ('"1.10"', True), ("v1.10", True)])
def test_a_revision_that_yaml_has_converted_is_rejected(written, accepted):
    _found, faults = given(orchestrator_revision=yaml.safe_load(written))()
    assert (faults == []) if accepted else ("Put it in quotes" in faults[0])


def test_packages_are_looked_for_where_the_orchestrator_finds_them(observed):
    paths = {"folders": ["/opt/lib"], "user_base": "/home/ubuntu/.local"}
    for item in observed.values():
        item["observation"]["orchestrator"]["imports"].update(paths)
    for node in judge(observed, offered(observed), task="update")["nodes"].values():
        assert [node["fetches"]["import_folders"], node["fetches"]["user_base"]] == list(paths.values())


def findings_of(run_plan, node):
    return {item["cause_name"]: item for item in run_plan["before"]["findings"] if item["node"] == node}


def test_a_mixed_checkout_is_reported_with_a_command_that_keeps_its_commit(observed):
    observed["lambda-3"]["observation"]["orchestrator"].update(stale_files=["ai-service/app/main.py"])
    run_plan = judge(observed)
    finding = findings_of(run_plan, "lambda-3")["CHECKOUT_DIFFERS.mixed"]
    assert "ai-service/app/main.py" in finding["evidence"][0] and finding["severity"] == "high"
    assert finding["first"].endswith(f"-e orchestrator_revision={OLD[:12]}")
    assert run_plan["touched"] == []


def test_an_update_to_its_own_commit_repairs_and_restarts_a_mixed_checkout(observed):
    observed["lambda-3"]["observation"]["orchestrator"].update(stale_files=["ai-service/app/main.py"])
    updates = offered(observed, **{name.replace("-", "_"): OLD for name in observed})
    run_plan = judge(observed, updates, task="update")
    assert list(findings_of(run_plan, "lambda-3")) == ["CONFIG_DRIFT.update"]
    assert run_plan["waves"] == [["lambda-3"]]
    work = run_plan["nodes"]["lambda-3"]
    assert (work["fetches"]["revision"], work["files"][0]["revision"], work["state"]) == (OLD, OLD, "restarted")


def test_edits_are_reported_unless_the_collection_has_made_them(observed):
    observation = observed["lambda-3"]["observation"]
    observation["written"]["files"]["/root/ringrift/ai-service/.env"] = "0" * 64
    own = ["ai-service/.env", "ai-service/config/distributed_hosts.yaml"]
    observation["orchestrator"].update(edited_files=[*own, "ai-service/app/main.py"])
    finding = findings_of(judge(observed), "lambda-3")["CHECKOUT_DIFFERS.edited"]
    assert finding["evidence"] == ["edited: ai-service/app/main.py"]


def test_a_short_commit_id_that_one_node_has_resolved_counts_for_all(observed):
    for item in observed.values():
        item["observation"]["offered"] = {"name": NEW[:7], "reference": None, "revision": None, "error": "timed out"}
    observed["lambda-3"]["observation"]["offered"].update(revision=NEW, error=None)
    updates = _checkout_update.agreed_revisions(observed)
    run_plan = judge(observed, updates, task="update", orchestrator_revision=NEW[:7])
    assert [work["fetches"]["revision"] for work in run_plan["nodes"].values()] == [NEW] * len(observed)


@pytest.mark.parametrize("stale_files", [[], ["ai-service/app/main.py"]])
def test_an_update_is_not_fulfilled_on_a_node_with_files_of_another_commit(observed, stale_files):
    observation = observed["lambda-3"]["observation"]
    observation["orchestrator"].update(stale_files=stale_files)
    check = SimpleNamespace(plan={"commits": {"lambda-3": OLD}}, needs_work=set())
    assert _fulfilment._LastCheck.runs_commit(check, "lambda-3", observation) == (not stale_files)


def preview(error="", sets_aside=False, **other):
    environment = {"target": ".managed-venvs/0123456789ab", "is_built": not other, "sets_aside": sets_aside}
    return {
        "revision": NEWER,
        "has_access_policy": None,
        "error": error,
        "install": "",
        "environment": environment,
        **other,
    }


def test_only_nodes_that_get_the_commit_and_lack_its_environment_build_one(observed):
    unbuilt, built, failed = list(observed)[-3:]
    observed[unbuilt]["update_preview"] = preview(build={"path": "/ai-service"})
    observed[built]["update_preview"] = preview()
    observed[failed]["update_preview"] = preview("the disk is full", build={})
    judgement = judge(observed, offered(observed), task="update")
    assert judgement["builds"] == {
        unbuilt: {"path": "/ai-service", "gpus": judgement["nodes"][unbuilt]["fetches"]["gpus"]}
    }
    assert list(judgement["refused"]) == [failed]


@pytest.mark.parametrize(
    ("changes_python", "named_base", "is_refused"),
    [(True, "/usr/bin/python3.11", True), (True, None, False), (False, "/usr/bin/python3.11", False)],
)
def test_an_update_never_replaces_the_python_that_the_operator_has_named(changes_python, named_base, is_refused):
    environment = {**preview()["environment"], "changes_python": changes_python}
    assert ("Remove that setting" in _environments.obstacle(environment, named_base, {})) == is_refused


@pytest.mark.parametrize("sets_aside", [False, True])
def test_the_keeper_holds_no_job_whose_environment_is_set_aside(observed, sets_aside, monkeypatch):
    worker, seen = list(observed)[-1], []
    observed[worker]["update_preview"] = preview(sets_aside=sets_aside)
    observed[worker]["observation"]["service"]["keeps_jobs"] = True
    observed[worker]["observation"]["jobs"]["training"] = 1
    monkeypatch.setattr(_restart_effects, "keeper_holds_jobs", lambda node, files: seen.append(files is None))
    judge(observed, offered(observed), task="update")
    assert any(seen) == sets_aside
