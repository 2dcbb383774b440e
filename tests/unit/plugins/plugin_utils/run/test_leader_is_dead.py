# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A leader is only replaced once it is proven to have stopped. A timeout proves nothing."""

from __future__ import annotations

import errno
import pathlib
import plistlib
import socket
import subprocess
import sys
import types

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import http, probe
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import network
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.mac import _local_logs
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, NEW, Cluster

CONFIRMED = {"p2p_switched_off": MAC}


def on_the_mac(is_running):
    return {"local_logs": {MAC: LocalLog(is_running=is_running)}}


@pytest.mark.parametrize("change", [{"leader": NEW}, {"preferred": NEW}], ids=["option", "hosts file"])
@pytest.mark.parametrize(
    ("refuses", "inputs", "cause", "is_replaced"),
    [
        (True, {}, "exited", True),
        (False, {}, "silent", False),
        (False, {"settings": CONFIRMED}, "silent", True),
        (False, {"settings": {"p2p_switched_off": "another-mac"}}, "silent", False),
        (False, on_the_mac(False), "exited", True),
        (False, on_the_mac(None), "silent", False),
        (False, on_the_mac(True), "not_reached", False),
        (True, on_the_mac(True), "not_reached", False),
        (False, {**on_the_mac(True), "settings": CONFIRMED}, "not_reached", False),
    ],
    ids=[
        "refused",
        "timeout",
        "confirmed",
        "other machine confirmed",
        "no process",
        "process unknown",
        "process runs",
        "process starts",
        "wrongly confirmed",
    ],
)
def test_a_failover_needs_proof(change, refuses, inputs, cause, is_replaced):
    findings = Cluster().mac_died(refuses=refuses).judge(**inputs)["before"]["findings"]
    assert [item["cause_name"] for item in findings if item["code"] == "LEADER_DOWN"] == [f"LEADER_DOWN.{cause}"]
    run_plan = Cluster().mac_died(refuses=refuses).judge(**change, **inputs)
    assert bool(run_plan["waves"]) is is_replaced
    assert bool(run_plan.get("refusals")) is not is_replaced


def test_the_refusal_shows_how_to_confirm():
    run_plan = Cluster().mac_died(refuses=False).judge(leader=NEW)
    assert run_plan["required_step"]["command"].endswith(f"-e p2p_leader={NEW} -e p2p_switched_off={MAC}")


def test_a_stalled_leader_is_not_replaced_even_if_the_operator_confirms():
    assert not Cluster().mac_stalls().judge(leader=NEW, settings=CONFIRMED)["waves"]


def test_a_reported_leader_needs_the_proof_if_the_nodes_prefer_none():
    assert not Cluster().mac_died(refuses=False).spread(None).judge(leader=NEW)["waves"]


def test_a_former_leader_does_not_block_its_successor():
    run_plan = Cluster().mac_died(refuses=False).spread(NEW).judge(NEW, **on_the_mac(True))
    assert [NEW] in run_plan["waves"]


@pytest.mark.parametrize(("refuses", "playbook"), [(True, "restart"), (False, "setup")])
def test_the_first_command_starts_the_mac_and_never_kills_a_stalled_one(refuses, playbook):
    findings = Cluster().mac_died(refuses=refuses).judge()["before"]["findings"]
    (down,) = (item for item in findings if item["code"] == "LEADER_DOWN")
    assert _findings.first_command([down]) == f"ansible-playbook ringrift.p2p.{playbook} -l {MAC}"
    manual = (pathlib.Path(__file__).resolve().parents[5] / "docs/outages.md").read_text(encoding="utf-8")
    assert f"playbooks/{playbook}.yml -l <mac>" in manual.partition("## The leader is down")[2].partition("###")[0]
    assert "-e p2p_leader=" in down["remedy"]
    assert "returns as a second leader" in down["remedy"]


def not_listening(*addresses):
    node = types.SimpleNamespace(parameters={}, observation={"not_listening": []})
    watch = probe.ObserverWatch(MAC, [], 0.1, group=probe.WatchGroup())
    assert network._query_other_node(node, MAC, addresses, watch) is None
    return node.observation["not_listening"]


def test_only_a_closed_port_shows_that_nothing_listens(monkeypatch):
    monkeypatch.setattr(probe, "CANDIDATES_TIMEOUT", 0.1)
    monkeypatch.setattr(probe, "SAMPLE_TIMEOUT", 0.1)
    with socket.socket() as unused, socket.create_server(("127.0.0.1", 0), backlog=0) as server:
        unused.bind(("127.0.0.1", 0))
        closed, blocked = (f"127.0.0.1:{item.getsockname()[1]}" for item in (unused, server))
        while http.try_connect(blocked, 0.1).opened:
            pass
        assert not_listening(closed) == [MAC]
        assert not_listening(blocked) == []
        # A router may refuse connections to the public address of a stalled machine.
        assert not_listening(closed, blocked) == []


def test_a_missing_route_does_not_show_that_nothing_listens(monkeypatch):
    def connect(*_arguments):
        raise OSError(errno.EHOSTUNREACH, "No route to host")

    monkeypatch.setattr(http, "_connect", connect)
    assert not_listening("127.0.0.1:1") == []


@pytest.mark.parametrize(
    ("before", "after", "is_proven"),
    [
        ("closed", "closed", True),
        ("open", "closed", True),
        ("closed", "open", False),
        ("closed", "timeout", False),
        ("timeout", None, False),
    ],
)
def test_only_a_refusal_after_the_samples_counts_and_a_silent_machine_is_not_tried_again(
    monkeypatch, before, after, is_proven
):
    results = {
        "open": http.ConnectResult(True),
        "closed": http.ConnectResult(False, "refused", refused=True, error_kind="port_closed"),
        "timeout": http.ConnectResult(False, "timed out"),
    }
    pending = [results[name] for name in (before, after) if name]
    monkeypatch.setattr(http, "try_connect", lambda *_arguments: pending.pop(0))
    monkeypatch.setattr(network, "_sample_other_node", lambda *_arguments: None)
    assert not_listening("127.0.0.1:1") == ([MAC] if is_proven else [])
    assert not pending


@pytest.mark.parametrize(("platform", "without_process"), [("darwin", False), ("linux", None)])
def test_the_process_of_an_agent_is_found(tmp_path, monkeypatch, platform, without_process):
    name = f"mac-{tmp_path.name}"
    script, agents = tmp_path / "my code" / "p2p_orchestrator_stub.py", tmp_path / "Library/LaunchAgents"
    script.parent.mkdir()
    script.write_text("print(flush=True); input()")
    agents.mkdir(parents=True)
    arguments = [sys.executable, str(script), "--node-id", name]
    (agents / "com.ringrift.p2p.plist").write_bytes(plistlib.dumps({"ProgramArguments": arguments}))
    listed = _local_logs.command.run

    def own_processes(argv, timeout):
        result = listed(argv, timeout)
        lines = [line for line in result.output.splitlines() if name in line or "p2p_orchestrator" not in line]
        return result._replace(output="\n".join(lines))

    monkeypatch.setattr(_local_logs.command, "run", own_processes)
    # With the real name, other tests would take this process for an orchestrator.
    monkeypatch.setattr(_local_logs.command, "ORCHESTRATOR_SCRIPTS", script.name)
    monkeypatch.setattr(_local_logs, "sys", types.SimpleNamespace(platform=platform))
    with subprocess.Popen(arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        process.stdout.readline()
        assert _local_logs.read(str(tmp_path))[name].is_running is True
        process.communicate(b"\n")
    assert _local_logs.read(str(tmp_path))[name].is_running is without_process
