# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's RingRift starts no work by default. That is named once, and is no fault if the operator has chosen it."""

import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import (
    SELFPLAY_SWITCH,
    TRAINING_SWITCH,
    WORK_SWITCHES,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.log import LEAD_CLEARED
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis._leader_log import LocalLog
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _work_switches
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _headline
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, WORKER
from ansible_collections.ringrift.p2p.tests.support.working_cluster import WorkingCluster

OFF, ON = "NO_WORK.switched_off", dict.fromkeys(WORK_SWITCHES, "true")


def idle_cluster(**variables):
    cluster = WorkingCluster().today(autostart=False)
    for node in cluster.all():
        node["running"]["environment"].update(variables)
    cluster.idle()
    cluster.add("selfplay", "pending", count=111)
    return cluster


def on_mac(cluster, switches):
    return {"local_logs": {MAC: LocalLog(cluster.now, is_running=True, switches=switches)}}


def setting(value):
    return {"node_settings": {"orchestrator_autostart": value}}


def test_the_default_is_one_finding_that_names_the_setting():
    cluster = idle_cluster()
    assert cluster.watch(24, **on_mac(cluster, {})) == [OFF]
    assert all(name in cluster.evidence for name in WORK_SWITCHES)
    assert "orchestrator_autostart: true" in cluster.findings[0]["remedy"]
    assert (
        cluster.findings[0]["headline"]
        == "The cluster is connected, but starts no work: self-play and training are switched off."
    )
    assert not any("Idle while work waits" in line for line in _headline.lines(cluster.report))


def test_a_leader_that_cannot_be_read_is_not_called_off():
    cluster = idle_cluster()
    assert cluster.check() == [OFF]
    assert cluster.findings[0]["headline"] == "The cluster is connected, but self-play is switched off."
    assert "can't read" in cluster.evidence


def test_switched_off_on_purpose_is_no_fault():
    cluster = idle_cluster()
    assert cluster.watch(24, **setting(False), **on_mac(cluster, {})) == []


def test_variables_that_the_operator_has_set_to_false_are_a_choice():
    cluster = idle_cluster(**{SELFPLAY_SWITCH: "false"})
    assert cluster.watch(5, **on_mac(cluster, {TRAINING_SWITCH: "0"})) == []


@pytest.mark.parametrize(("workers", "leaders", "causes"), [("true", {}, [OFF]), ("", ON, [])])
def test_only_the_leaders_switch_counts_for_training(workers, leaders, causes):
    cluster = idle_cluster(**{SELFPLAY_SWITCH: "true", TRAINING_SWITCH: workers})
    assert cluster.check(**on_mac(cluster, leaders)) == causes
    assert SELFPLAY_SWITCH not in cluster.evidence


def test_an_idle_gpu_is_still_reported_once_work_is_on():
    cluster = idle_cluster(**ON)
    assert "NO_WORK.idle_gpu" in cluster.watch(2, **on_mac(cluster, ON))


def test_switching_off_resolves_an_idle_gpu():
    cluster = idle_cluster(**ON)
    cluster.watch(4)
    for node in cluster.all():
        node["running"]["environment"].update(dict.fromkeys(WORK_SWITCHES, "false"))
    assert cluster.check(60, **setting(False)) == []


def test_the_orchestrators_own_file_of_variables_counts():
    cluster = idle_cluster()
    location = f"{cluster.worker['orchestrator']['folder']}/.env.local"
    dotenv = {"kind": "environment_file", "location": location, "environment": ON}
    for node in cluster.all():
        node["start_mechanisms"].append(dotenv)
    assert cluster.check(**on_mac(cluster, ON)) == []


@pytest.mark.parametrize(("value", "switches"), [(True, {}), (False, ON)])
def test_a_leading_mac_without_the_setting_gets_its_restart(value, switches):
    cluster = idle_cluster(**(ON if value else {}))
    assert cluster.check(**setting(value), **on_mac(cluster, switches)) == ["NO_WORK.mac_switch"]
    assert cluster.findings[0]["first"].endswith(f"restart -l {MAC}")


def test_the_earlier_version_has_no_switches():
    assert WorkingCluster().check() == []


def test_off_only_needs_variables_where_something_switches_on():
    node = idle_cluster()[WORKER]
    assert _work_switches.desired(None, node) == _work_switches.desired(False, node) == {}
    assert _work_switches.desired(True, node) == ON
    node["running"]["environment"][SELFPLAY_SWITCH] = "yes"
    assert _work_switches.desired(False, node) == {SELFPLAY_SWITCH: "false"}


@pytest.mark.parametrize(
    ("settings", "expected"),
    [([True, None, None], None), ([True, False], False), ([True, True, False], True), ([], None)],
)
def test_the_mac_gets_the_setting_of_most_nodes(settings, expected):
    assert _work_switches.for_unmanaged(settings) is expected


@pytest.mark.parametrize(("age", "expected"), [(20, ["COORDINATOR_ENV.mac"]), (900, [])])
def test_a_mac_that_drops_the_lead_gets_its_restart(age, expected):
    cluster = idle_cluster()
    stamp = time.strftime("%Y-%m-%d %H:%M:%S,000", time.localtime(cluster.now - age))
    lines = {"/tmp/p2p.log": [f"{stamp} - heartbeat_loop_mixin - INFO - [HeartbeatLoop] {LEAD_CLEARED}"]}
    log = LocalLog(cluster.now, lines, is_running=True, switches={})
    cluster.said[MAC]["uptime_seconds"] = 600.0
    cluster.check(**setting(False), local_logs={MAC: log})
    found = [item for item in cluster.report["after"]["findings"] if item["code"] == "COORDINATOR_ENV"]
    assert [item["cause_name"] for item in found] == expected
    assert all(item["first"].endswith(f"restart -l {MAC}") for item in found)
