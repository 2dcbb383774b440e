# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The providers' roles prepare their nodes, with real Ansible and fake modules that record their calls."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import TOKEN_FILE
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _controller
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _preparation
from ansible_collections.ringrift.p2p.tests.support import acts, partial
from ansible_collections.ringrift.p2p.tests.support.stage_runs import REPAIR, REPLACED, Stages, judged, scene

PROVIDERS = {"a": "vast", "b": "lambda", "c": "aws"}
START, HOSTS_FILE, HOOK, PROFILE = (
    "/etc/ringrift/start",
    "/r/config/distributed_hosts.yaml",
    "/root/onstart.sh",
    "/r/.env",
)
FILES = [
    {"path": START, "content": ""},
    {"path": HOSTS_FILE, "content": ""},
    {"path": HOOK, "on_start": True, "block": "start"},
    {"path": PROFILE, "disable_lines": ["RINGRIFT_IS_COORDINATOR="]},
]
LOCKS = {"coordination_dir": "/r/data/coordination", "logs_dir": "/r/logs", "port": 8770, "quarantine_dir": "/q"}


def planned():
    """Return the variables of a run that writes files and clears locks on three nodes."""
    given = judged(list(PROVIDERS), list(PROVIDERS), "a", configure=PROVIDERS)
    given["p2p_judged"]["cluster"]["hosts"] = {name: {"provider": provider} for name, provider in PROVIDERS.items()}
    for work in given["p2p_judged"]["nodes"].values():
        work.update(files=FILES, stale_locks=LOCKS)
    return given


def test_each_node_gets_the_role_of_its_provider():
    nodes = _preparation.nodes(acts.state(planned()["p2p_judged"]))
    roles = [node["role"].removeprefix("ringrift.p2p.") for node in nodes.values()]
    assert roles == ["vast", "lambda", "orchestrator"]


def test_a_run_that_has_stopped_prepares_no_node():
    assert _preparation.nodes(acts.state(planned()["p2p_judged"], p2p_stopped={"msg": "paused"})) == {}


def calls_on(calls, node):
    return [
        module
        for name, module, _given, _check in calls
        if name == node and module not in ("run_pause", "restart_lease")
    ]


@pytest.mark.slow
def test_the_roles_write_one_generation_and_then_clear_the_locks(tmp_path):
    done, calls = Stages(tmp_path, (*REPLACED, "stale_locks"))(REPAIR, PROVIDERS, scene(), **planned())
    assert done.returncode == 0, done.stdout + done.stderr
    assert "Write the startup files with seeds and relays, the GPU role" in done.stdout
    assert [calls_on(calls, node) for node in PROVIDERS] == [["node_config", "stale_locks"]] * 3
    for _node, module, given, _check in calls:
        if module == "node_config":
            assert [entry["path"] for entry in given["files"]] == [START, HOSTS_FILE, HOOK, PROFILE]
        if module == "stale_locks":
            assert {**given, "port": int(given["port"])} == LOCKS


@pytest.mark.slow
def test_a_failed_step_ends_the_work_on_its_node_only(tmp_path):
    failure = {"failed": True, "msg": "no space left"}
    replies = scene(node_config={"b": failure}, stale_locks={"c": failure})
    given = planned()
    given["p2p_judged"].update(voters=[], waves=[list(PROVIDERS)])
    done, calls = Stages(tmp_path, (*REPLACED, "stale_locks"))([*REPAIR, "restart"], PROVIDERS, replies, **given)
    assert calls_on(calls, "a") == ["node_config", "stale_locks", "orchestrator_service"], done.stdout
    assert calls_on(calls, "b") == ["node_config"]
    assert calls_on(calls, "c") == ["node_config", "stale_locks"]


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--check",)], ids=["run", "preview"])
def test_a_new_token_counts_as_used_before_it_is_sent(tmp_path, options):
    token = tmp_path / "token"
    _controller.create_token(str(token), "")
    given = judged(["a"], ["a"], "a", configure=["a"])
    given["p2p_judged"]["token_file"] = str(token)
    given["p2p_judged"]["nodes"]["a"].update(secrets=[TOKEN_FILE], stale_locks=None)
    given["p2p_observed"] = {"observation": partial.observation()}
    lost = scene(node_config={"a": {"unreachable": True, "msg": "connection reset"}})
    done, calls = Stages(tmp_path)(REPAIR, ["a"], lost, *options, **given)
    assert calls_on(calls, "a") == ["node_config"], done.stdout
    assert (tmp_path / "token.unused").exists() is bool(options)
