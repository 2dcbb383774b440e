# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a Mac offers to a new cluster, and its first agent."""

import plistlib
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _local_agents, _local_mac, _new_leader
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _controller, _inputs
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.steps import _found_cluster
from ansible_collections.ringrift.p2p.tests.support import acts, healthy
from ansible_collections.ringrift.p2p.tests.unit.mac.dummy_mac import ADDRESS


@pytest.fixture
def new_mac(mac, monkeypatch):
    """Return a Mac with only its checkout and its environment."""
    monkeypatch.delenv(launch.TOKEN_FILE_VARIABLE, raising=False)
    monkeypatch.setattr(_controller, "TOKEN_FILE", str(mac.home / "etc-token"))
    mac.plist.unlink()
    mac.write(mac.folder / "venv/bin/python", f'#!/bin/sh\nexec {sys.executable} "$@"\n')
    return mac


def read(mac):
    link = mac.home / "distributed_hosts.yaml"
    link.is_symlink() or link.symlink_to(mac.hosts_file)
    text = f"preferred_leader: {mac.name}\nhosts:\n  {mac.name}:\n    ssh_host: {ADDRESS}\n    p2p_port: {mac.port}\n"
    return _new_leader.read_controller(_inputs.read_cluster(text.encode(), str(link), healthy.SETTINGS), {}, True, True)


def test_a_mac_with_its_checkout_and_environment_is_ready(new_mac):
    controller = read(new_mac)
    assert (controller.code.commit, controller.code.problem) == (new_mac.first_commit, None)
    assert (controller.code.origin["url"], controller.code.origin["subfolder"]) == (str(new_mac.origin), "ai-service")
    assert (controller.leader.obstacles, controller.leader.leftovers) == ([], [])
    assert controller.leader.next_version == f"main@{new_mac.first_commit[:7]}"
    assert controller.token_file == str(new_mac.home / "Library/Application Support/RingRift/cluster_auth_token")


def test_a_commit_that_is_not_pushed_can_not_be_cloned(new_mac):
    new_mac.git("commit", "--allow-empty", "-qm", "local")
    assert read(new_mac).code.problem.endswith("is not pushed")


def test_saved_peers_are_left_over(new_mac):
    new_mac.write(new_mac.folder / "p2p_state/peers.db", "")
    assert "mv p2p_state " in read(new_mac).leader.leftovers[0]


@pytest.mark.parametrize(
    ("path", "text", "reason"),
    [
        ("scripts/library.py", "import not_installed", "No module named 'not_installed'"),
        ("pyproject.toml", 'requires-python = ">=3.99"', "RingRift needs >=3.99"),
    ],
)
def test_an_environment_that_can_not_run_ringrift_is_an_obstacle(new_mac, path, text, reason):
    new_mac.write(new_mac.folder / path, text)
    assert reason in read(new_mac).leader.obstacles[0]


@pytest.mark.parametrize(
    ("arguments", "variables", "reason"),
    [
        (["--host", "0.0.0.0"], {}, "has a --host"),
        (["--node-id", "another"], {}, "starts another orchestrator"),
        ([], {launch.TOKEN_VARIABLE: "former"}, "does not take its token"),
        ([], {launch.TOKEN_FILE_VARIABLE: "/former"}, "does not take its token"),
        ([], {}, None),
    ],
)
def test_only_an_agent_that_can_start_with_the_new_token_is_kept(new_mac, arguments, variables, reason):
    new_mac.write(new_mac.folder / "scripts/p2p/access_policy.py", "")
    new_mac.write_agent(**{launch.TOKEN_FILE_VARIABLE: launch.MAC_TOKEN_FILE, **variables})
    plist = plistlib.loads(new_mac.plist.read_bytes())
    new_mac.plist.write_bytes(plistlib.dumps({**plist, "ProgramArguments": plist["ProgramArguments"] + arguments}))
    assert [reason in obstacle for obstacle in read(new_mac).leader.obstacles] == [True] * bool(reason)


def test_a_new_token_is_private_and_replaces_none(new_mac):
    path = read(new_mac).token_file
    _controller.create_token(path, "")
    created = read(new_mac)
    assert len(created.tokens[path]) == 64
    assert created.is_token_unused
    assert (new_mac.home / path).stat().st_mode & 0o777 == 0o600
    with pytest.raises(FileExistsError):
        _controller.create_token(path, "another")
    _controller.mark_token_used(path)
    assert read(new_mac)[:3] == (created.tokens, path, False)


def test_the_new_agent_names_the_tokens_file_and_replaces_no_other(new_mac):
    controller = read(new_mac)
    start = {**controller.leader._asdict(), "port": new_mac.port, "token_file": controller.token_file, "peers": []}
    _new_leader.write_agent(start, keeps_healers=False)
    agent = _local_mac.agent_of(new_mac.name)
    _local_agents.validate(agent)
    assert (agent.token_file, agent.inline_token) == (controller.token_file, None)
    assert [agent.environment[name] for name in (launch.RAFT_VARIABLE, *launch.HEALER_SWITCHES)] == ["false", "0", "0"]
    with pytest.raises(FileExistsError):
        _new_leader.write_agent(start, keeps_healers=False)


def test_a_mac_that_can_not_start_leaves_the_token_to_the_next_run(new_mac, monkeypatch):
    path = read(new_mac).token_file
    _controller.create_token(path, "")
    _controller.mark_token_used(path)
    start = {"name": new_mac.name, "has_agent": True}
    state = acts.state({"mac_start": start, "token_file": path})
    monkeypatch.setattr(_found_cluster.RunState, "load", lambda _variables: state)
    monkeypatch.setattr(_found_cluster._task_context, "hosts_file_path", lambda *_words: str(new_mac.home / "missing"))
    result = _found_cluster.StartLeader.__new__(_found_cluster.StartLeader).compute_result({})
    assert result["msg"].startswith(f"{new_mac.name} can't be started")
    assert read(new_mac).is_token_unused
