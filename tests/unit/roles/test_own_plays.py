# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The roles and modules behave in a user's playbook as they do in the collection's."""

from __future__ import annotations

import json
import pathlib
import re
import types

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.action import bootstrap_seeds, node_evidence, stale_locks
from ansible_collections.ringrift.p2p.plugins.module_utils._service import locks_request
from ansible_collections.ringrift.p2p.tests.support import healthy
from ansible_collections.ringrift.p2p.tests.support.recorded_runs import with_outdated_node
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

ROOT = pathlib.Path(__file__).parents[3]
LAMBDA = 3
ROLE = {"hosts": "lambda", "gather_facts": False, "roles": ["ringrift.p2p.lambda"]}


def checks_of_lambda(nodes, plays):
    playbook = nodes.folder / "own.yml"
    playbook.write_text(json.dumps(plays))
    nodes.run("playbook", str(playbook), "--check")
    return nodes.remote().count([healthy.address(LAMBDA), "node_info"])


@pytest.mark.slow
@pytest.mark.parametrize("is_repaired", [False, True])
def test_each_use_of_a_role_observes_its_nodes(tmp_path, is_repaired):
    nodes = with_outdated_node(tmp_path, LAMBDA) if is_repaired else fake_nodes.Nodes(tmp_path, 5)
    assert checks_of_lambda(nodes, [ROLE, ROLE]) == 2


@pytest.mark.slow
def test_a_role_copies_a_missing_model_although_no_node_needs_a_repair(tmp_path):
    nodes, leader = fake_nodes.Nodes(tmp_path, 6), "hetzner-0"
    path = tmp_path / "answers" / healthy.address(5)
    answer = json.loads(path.read_text())
    model = {"path": "/r/models/candidate_hex8_2p.pth", "modified": healthy.NOW - 3600, "is_finished": True}
    answer["observation"].update(models=[model], leader_models={leader: {}})
    path.write_text(json.dumps(answer))
    playbook = nodes.folder / "own.yml"
    playbook.write_text(json.dumps([{**ROLE, "hosts": "p2p", "roles": ["ringrift.p2p.orchestrator"]}]))
    done = nodes.run("playbook", str(playbook), "--check")
    report = json.loads((tmp_path / "reports/latest/report.json").read_text())
    assert "copied candidate_hex8_2p.pth from vultr-5" in str(report["changes"].get(leader)), done["output"]


def test_a_second_run_forgets_every_result_that_only_some_runs_register():
    read = set(re.findall(r'"(_*p2p_\w+)"', (ROOT / "plugins/plugin_utils/_run/_state.py").read_text()))
    tasks = "".join(path.read_text() for path in ROOT.glob("roles/p2p/tasks/*.yml"))
    reset = yaml.safe_load((ROOT / "roles/p2p/tasks/forget.yml").read_text())[0]["ansible.builtin.set_fact"]
    reset |= yaml.safe_load((ROOT / "roles/p2p/tasks/second_pass.yml").read_text())[-1]["ansible.builtin.set_fact"]
    # Each run registers these anew before it reads them.
    renewed = {"p2p_begun", "p2p_observed", "p2p_pause_answer", "__p2p_confirmation"}
    # These are only read if `p2p_unheard` has asked for them.
    follow_ups = {
        "p2p_voters_asked",
        "__p2p_voter_hosts_files",
        "__p2p_others",
        "__p2p_leadership_check",
        "__p2p_leaders_again",
    }
    assert read.intersection(re.findall(r"register:\s+(\w+)", tasks)) - renewed - follow_ups - reset.keys() == set()


def as_sent(module, arguments):
    action = object.__new__(module.ActionModule)
    action._task = types.SimpleNamespace(action=f"ringrift.p2p.{module.__name__.rpartition('.')[2]}")
    action._remote_expand_user = lambda _path, sudoable: "/root" if sudoable else "/home/ubuntu"
    return action._with_login_home(arguments)


@pytest.mark.parametrize(
    ("module", "given", "sent"),
    [
        (stale_locks, {"coordination_dir": "~/a/data"}, {"coordination_dir": "/home/ubuntu/a/data"}),
        (stale_locks, {"paths": ["~/*.pid", "~root/x", "/~/y"]}, {"paths": ["/home/ubuntu/*.pid", "~root/x", "/~/y"]}),
        (bootstrap_seeds, {"path": "~/a.py", "variable": "~/x"}, {"path": "/home/ubuntu/a.py", "variable": "~/x"}),
        (node_evidence, {"destination": "~/evidence"}, {"destination": "~/evidence"}),
    ],
)
def test_a_path_on_the_node_begins_in_the_home_of_the_login_user(module, given, sent):
    assert as_sent(module, given) == sent


@pytest.mark.parametrize(("option", "folder"), [("coordination_dir", "data/coordination"), ("logs_dir", "logs")])
@pytest.mark.parametrize("exists", [False, True])
def test_stale_locks_fails_only_if_the_checkout_is_missing(tmp_path, option, folder, exists):
    if exists:
        (tmp_path / "ai-service").mkdir()
    parameters = {"coordination_dir": None, "logs_dir": None, "paths": [], "port": 1, "settle": 0.0}
    result = locks_request.run({**parameters, option: f"{tmp_path}/ai-service/{folder}"}, check_mode=True)
    assert bool(result.get("failed")) is not exists


@pytest.mark.slow
def test_an_own_playbook_imports_an_update_and_a_restart(tmp_path):
    nodes = fake_nodes.Nodes(tmp_path, 5)
    nodes.says("restart_lease", {"held": True, "run_id": "r"})
    nodes.says("orchestrator_service", {"changed": True, "joined_after": 1.0, "done": ["restarted it"]})
    playbook = nodes.folder / "own.yml"
    playbook.write_text(json.dumps([{"import_playbook": f"ringrift.p2p.{task}"} for task in ("update", "restart")]))
    done = nodes.run("playbook", str(playbook), "--check", "-l", "lambda")
    reports = [json.loads(path.read_text()) for path in sorted(nodes.folder.glob("reports/2*/report.json"))]
    assert [report["run"]["progress"]["goals"] for report in reports] == [["update"], ["restart"]], done["output"]
    assert [healthy.address(LAMBDA), "orchestrator_service"] in nodes.remote()
