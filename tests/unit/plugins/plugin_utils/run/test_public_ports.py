# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The set-up closes the ports of Raft and SWIM, and no other run restarts a node for that."""

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.original_command import PREFIX_VARIABLE, SETTINGS
from ansible_collections.ringrift.p2p.plugins.module_utils._node import firewall
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch
from ansible_collections.ringrift.p2p.plugins.module_utils._starts.environment_files import (
    as_environment,
    parse_environment_file,
)
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._request import Request
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _paths
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _next_step, _plan_text, _verdict
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.request import _inputs
from ansible_collections.ringrift.p2p.tests.support import healthy, partial, uncertain_cluster
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, NEW, WORKER, Cluster, hosts, report_of

RAFT, SWIM = launch.RAFT_VARIABLE, launch.SWIM_VARIABLE
ENGINES = {"pysyncobj": "0.3.17", "swim": "1.2.6", "swim_transport": None}


@pytest.fixture
def cluster():
    """Return a cluster in which Raft and SWIM listen on a worker. The voters lack their packages."""
    cluster = Cluster()
    cluster[WORKER]["orchestrator"].update(engines=dict(ENGINES), modes={"raft": "true"})
    cluster[WORKER]["exposed_ports"] = [4321, 7947]
    return cluster


def set_up(cluster, **options):
    return cluster.judge(request=Request("setup"), **options)


def variables(plan, name=WORKER):
    content = next(entry["content"] for entry in plan["nodes"][name]["files"] if entry["path"] == SETTINGS)
    return as_environment(parse_environment_file(content))


def is_off(plan):
    """Return whether the worker's new files switch Raft and SWIM off."""
    has_archive = any(entry["path"] == _paths.WITHOUT_SWIM for entry in plan["nodes"][WORKER]["files"])
    assert has_archive == (PREFIX_VARIABLE in variables(plan))
    return variables(plan).get(RAFT) == "false", has_archive


def findings(plan):
    found = (item for item in plan["before"]["findings"] if item["code"] == "PORT_PUBLIC")
    return {item["cause_name"]: " ".join(item["evidence"]) for item in found}


def test_the_set_up_switches_both_off_whatever_the_hosts_file_says(cluster):
    plan = set_up(cluster, more="protocols: {raft: true, swim: true}\n")
    assert is_off(plan) == (True, True)
    assert any(WORKER in wave for wave in plan["waves"])
    assert "RAFT_ELECTS" not in {item["code"] for item in plan["before"]["findings"]}
    observed = {
        name: {"observation": partial.observation(item["observation"])} for name, item in cluster.observed.items()
    }
    lines = " ".join(_plan_text.switched_off(plan, _inputs.observations(observed)))
    assert "Raft" in lines
    assert "SWIM" in lines


@pytest.mark.parametrize(
    ("settings", "own", "expected"),
    [
        ({"orchestrator_environment": {RAFT: "true"}}, {}, (False, True)),
        ({"orchestrator_environment": {SWIM: True}}, {}, (True, False)),
        ({"orchestrator_environment": {SWIM: "false", "PYTHONPATH": "/own"}}, {SWIM: "1"}, (True, True)),
        ({"orchestrator_consensus": "hybrid"}, {}, (False, True)),
        ({"orchestrator_consensus": "bully"}, {}, (True, True)),
        ({}, {RAFT: "1", SWIM: "yes"}, (False, False)),
    ],
)
def test_the_operator_keeps_an_engine(cluster, settings, own, expected):
    cluster[WORKER]["running"]["environment"] = own
    plan = set_up(cluster, node_settings=settings)
    assert is_off(plan) == expected
    stays = findings(plan).get("PORT_PUBLIC.stays", "")
    assert ("4321" not in stays, "7947" not in stays) == expected


def test_a_later_choice_of_raft_switches_it_on_again(cluster):
    cluster[WORKER]["written"]["environment"] = {RAFT: "false"}
    assert variables(set_up(cluster, node_settings={"orchestrator_consensus": "raft"}))[RAFT] == "true"


def test_raft_stays_on_without_a_planned_leader(cluster):
    plan = set_up(cluster.mac_died())
    assert "4321" in findings(plan)["PORT_PUBLIC.stays"]
    assert not any(work.get("planned", {}).get("closes_raft") for work in plan["nodes"].values())


def test_the_file_that_keeps_raft_off_is_no_startup_of_an_installed_machine():
    text = healthy.hosts_file(4, 3)
    observed = healthy.down(healthy.cluster(text), "lambda-3")
    dotenv = {
        "kind": "environment_file",
        "location": "/code/.env.local",
        "active": True,
        "environment": {RAFT: "false"},
    }
    worker = observed["lambda-3"]["observation"]
    worker.update(start_mechanisms=[dotenv], processes=[], files={}, service={"installed": False}, written={})
    worker["orchestrator"]["base_python"] = "/usr/bin/python3"
    plan = healthy.judge(text, list(observed), observed)
    (request,) = (entry["command_of"] for entry in plan["nodes"]["lambda-3"]["files"] if "command_of" in entry)
    assert request["is_first_start"]


def test_a_repair_restarts_nothing_and_offers_the_set_up(cluster):
    plan = cluster.judge()
    assert not plan["act"]
    assert findings(plan) == {"PORT_PUBLIC.closable": "Raft listens on port 4321 SWIM listens on port 7947"}
    plan["before"]["findings"] = [item for item in plan["before"]["findings"] if item["code"] == "PORT_PUBLIC"]
    assert _verdict.of_report(report_of(plan)) == "degraded"
    assert _next_step.next_step(report_of(plan)).command.endswith("setup")


def test_the_files_of_an_earlier_release_stay_until_the_set_up():
    text = healthy.hosts_file(4, 3)
    observed = healthy.cluster(text)
    worker = observed["lambda-3"]["observation"]
    # The identity is the same with and without the archive.
    archive = worker["files"].pop(_paths.WITHOUT_SWIM)
    worker["written"]["files"].pop(_paths.WITHOUT_SWIM, None)
    worker["exposed_ports"] = [7947]
    for item in observed.values():
        item["observation"].setdefault("service", {})["under_keeper"] = True
    assert not healthy.judge(text, list(observed), observed)["act"]
    plan = healthy.judge(text, list(observed), observed, request=Request("setup"))
    assert ["lambda-3"] in plan["waves"]
    worker["running"]["environment"] = {"PYTHONPATH": f"{_paths.WITHOUT_SWIM}:/code"}
    assert list(findings(healthy.judge(text, list(observed), observed))) == ["PORT_PUBLIC.closable"]
    worker["files"][_paths.WITHOUT_SWIM] = archive
    plan = healthy.judge(text, list(observed), observed, request=Request("setup"))
    assert ["lambda-3"] not in plan["waves"]
    assert list(findings(plan)) == ["PORT_PUBLIC.stays"]


@pytest.mark.parametrize("is_today", [False, True])
def test_only_todays_ringrift_needs_no_public_port(cluster, is_today):
    cluster[WORKER]["orchestrator"]["has_access_policy"], cluster[WORKER]["exposed_ports"] = is_today, [8765, 8770]
    assert list(findings(cluster.judge())) == ["PORT_PUBLIC.stays"] * is_today


@pytest.mark.parametrize("case", ["today", "earlier", "already on", "public bind"])
def test_a_firewall_that_would_close_nothing_is_refused(case):
    cluster, settings = Cluster(), {"orchestrator_firewall": True, "orchestrator_firewall_sources": ["192.0.2.0/24"]}
    worker = cluster[WORKER]
    for number, seen in enumerate(cluster.all(), 1):
        seen["addresses"] = [f"100.64.0.{number}/32"]
        seen["overlay"] = {"installed": True, "daemon": True, "state": "Running", "addresses": [f"100.64.0.{number}"]}
    worker["orchestrator"]["has_access_policy"], worker["firewall"] = case != "earlier", False
    if case == "already on":
        worker["files"][firewall.RULES_FILE] = {"exists": True, "sha256": "0"}
    if case == "public bind":
        settings["orchestrator_environment"] = {launch.PUBLIC_BIND_VARIABLE: 1}
    text = re.sub(r"    ssh_host: 192.0.0.(\d)\n", r"\g<0>    tailscale_ip: 100.64.0.\1\n", hosts(MAC))
    plan = uncertain_cluster.judge(cluster.observed, text, settings, outside={MAC: cluster.mac})
    assert ("would close nothing" in " ".join(plan["refused"].get(WORKER, ()))) == (case == "today")
    assert any(WORKER in wave for wave in plan["waves"]) == (case != "today")


@pytest.mark.parametrize("preferred", [MAC, NEW])
def test_a_check_on_a_waiting_mac_prints_both_commands(preferred):
    cluster = Cluster().mac_died().taken_over_by(NEW).spread(NEW)
    plan = cluster.judge(preferred, local_logs={MAC: LocalLog(is_running=False, is_waiting=True)})
    assert "LEADER_DOWN" not in {item["code"] for item in plan["before"]["findings"]}
    step = _next_step.next_step(report_of(plan))
    assert step.why.startswith("MAC_WAITING")
    assert f"restart -l {MAC} -e p2p_leader={MAC}`" in step.why
    assert step.command.endswith(f"restart -l {MAC}")
