# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node with code that an earlier release has deployed is reported, and only a rollback or a removal changes it."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._release import new_folder
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _uninstall_text
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _typed_variables
from ansible_collections.ringrift.p2p.tests.support import healthy

TEXT = healthy.hosts_file(4, voters=3)
NAMES = list(healthy.cluster(TEXT))
PREVIEW = {
    "previous": "4-1",
    "generation": None,
    "files": [{"path": _paths.UNIT, "action": "removed"}],
    "situation": {"answered": False, "connected": False, "leader_agreed": False},
}


def deployed(name):
    observed = healthy.cluster(TEXT)
    observation = observed[name]["observation"]
    software = observation["orchestrator"]
    software.update(kind="field", release="1" * 16, folder=f"{software['path']}/current")
    observation["running"]["generation"] = observation["written"]["generation"] = "4-1"
    return observed


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("task", ["stabilize", "setup", "update", "restart", "protect"])
def test_other_tasks_skip_it_with_the_upgrade_step(task, name):
    run_plan = healthy.judge(TEXT, [name], deployed(name), settings={"task": task})
    assert name not in run_plan["nodes"] and run_plan["waves"] == []
    (finding,) = [item for item in run_plan["before"]["findings"] if item["node"] == name]
    assert finding["code"] == "DEPLOYED_CODE"
    assert f"uninstall -l {name}`" in finding["remedy"] and f"stabilize -l {name}`" in finding["remedy"]


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("task", ["rollback", "uninstall"])
def test_a_rollback_and_a_removal_change_it_even_if_it_votes_or_leads(task, name):
    run_plan = healthy.judge(TEXT, [name], deployed(name), settings={"task": task}, previews={name: PREVIEW})
    assert run_plan["waves"] == [[name]] and not run_plan.get("refusals")


def test_the_preview_of_a_removal_shows_that_it_stops():
    name = NAMES[-1]
    observed = deployed(name)
    run_plan = healthy.judge(TEXT, [name], observed, settings={"task": "uninstall"}, previews={name: PREVIEW})
    (line,) = _uninstall_text.lines(run_plan, {}, [], {name: observed[name]["observation"]})
    assert f"stop the deployed code on {name}" in line


@pytest.mark.parametrize(("kind", "unknown"), [("source", ["venv"]), ("own", ["results", "releases", "venv"])])
def test_an_installation_accepts_the_releases_and_what_they_have_shared(tmp_path, kind, unknown):
    for name in ("releases/1", "data", "results", "venv"):
        (tmp_path / name).mkdir(parents=True)
    manifest = {"release": "1", "kind": kind, "shared": ["data", "results/all"]}
    (tmp_path / "releases/1/RELEASE.json").write_text(json.dumps(manifest))
    assert new_folder.unknown_files(Files("/"), str(tmp_path), str(tmp_path)) == sorted(unknown)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        *(("orchestrator_source", source) for source in ("git", "Local", "embedded")),
        ("orchestrator_cache_dir", "/cache"),
        ("orchestrator_local_changes", "leave"),
        ("orchestrator_local_path", "/code"),
        ("orchestrator_repository_key_file", "~/.ssh/deploy"),
        ("orchestrator_shared_paths", ["data"]),
        ("orchestrator_verify_tag", True),
    ],
)
def test_its_settings_are_refused_with_the_upgrade_step(name, value):
    (error,), _warnings = _typed_variables.problems(["stabilize"], {name: value}, {}, {}, {})
    assert error.startswith(f"{name} is no longer a setting")
    assert "ringrift.p2p.uninstall -l" in error and "ringrift.p2p.stabilize -l" in error
    assert _typed_variables.is_in_use(name, value)


def test_the_code_on_the_node_may_still_be_requested():
    assert _typed_variables.problems(["stabilize"], {"orchestrator_source": "present"}, {}, {}, {}) == ([], [])
    assert not _typed_variables.is_in_use("orchestrator_source", "Present")
