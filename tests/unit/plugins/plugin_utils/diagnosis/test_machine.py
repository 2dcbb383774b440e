# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The findings about the resources, packages and settings of a node's machine."""

from __future__ import annotations

import re

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _failure_causes
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _firewall
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _machine
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _advice, _findings
from ansible_collections.ringrift.p2p.tests.support.clusters import (
    NOW,
    cluster,
    codes,
    diagnose,
    down,
    field,
    observation,
    targets,
)


def test_clock_and_disk_above_their_limits_are_reported():
    bad = observation("gpu1", clock_offset=-30.0, disk={"path": "/", "used_percent": 86.0})
    assert sorted(codes(diagnose({"gpu1": bad}), "gpu1")) == ["CLOCK_SKEW", "DISK_LOW"]


@pytest.mark.parametrize(
    "disk", [{"used_percent": 86.0}, {"used_percent": 100.0}, {"used_inodes_percent": 100.0}, {"read_only": ["/"]}]
)
def test_the_command_for_a_disk_writes_no_file_on_the_node(disk):
    findings = diagnose({"gpu1": observation("gpu1", disk={"path": "/", **disk})})["findings"]
    (finding,) = (finding for finding in findings if finding["code"] == "DISK_LOW")
    assert _findings.first_command([finding]).startswith("ansible gpu1 -b -m raw -a ")


@pytest.mark.parametrize("error", ["No space left on device", "Disk quota exceeded", "Read-only file system"])
def test_the_command_for_a_node_whose_disk_prevents_its_check_writes_no_file(error):
    finding = _findings.with_cause(_findings.make("UNREACHABLE.silent", "gpu1", []), _failure_causes.find_cause(error))
    assert _findings.first_command([finding]) == "ansible gpu1 -b -m raw -a 'df -h'"


def test_the_commands_for_a_training_on_a_full_disk_write_no_file():
    assert " -m raw " in _advice.OBSTACLES["training_cannot_write"].first
    assert " -m raw " in _findings.command_on_node(["tail", "-n", "40", "/lane.log"], "reads")


def test_dangerous_versions_and_settings_are_reported():
    field = {"kind": "field", "engines": {"pysyncobj": "0.3.14", "swim_transport": "tcp"}}
    unsafe = observation(
        "v2",
        orchestrator=field,
        service={"watchdog": True, "notify": False, "name": "ringrift-p2p"},
        start_mechanisms=[
            {"kind": "unit", "name": "a", "location": "/etc/systemd/system/a.service", "active": True},
            {"kind": "cron", "name": "b", "location": "/etc/cron.d/b", "active": True},
        ],
    )
    the_cluster = {**cluster(), "protocols": {"raft": True, "swim": True}}
    wanted = {name: {**item, "release": None} for name, item in targets().items()}
    result = diagnose({"v2": unsafe}, the_cluster=the_cluster, targets=wanted)
    evidence = {item["cause_name"]: item["evidence"] for item in result["findings"] if item["node"] == "v2"}
    assert {f"ENGINE_UNSAFE.{name}" for name in ("old_raft", "swim_over_tcp", "watchdog_kills")} <= evidence.keys()
    assert len(evidence["START_CONFLICT.several"]) == 2


def test_a_watchdog_is_switched_off_whatever_the_operators_drop_in_is_called():
    """systemd takes the last value, in the order of the files' names."""
    unsafe = observation("v2", service={"watchdog": True, "notify": False, "name": "ringrift-p2p"})
    (finding,) = [item for item in diagnose({"v2": unsafe})["findings"] if item["code"] == "ENGINE_UNSAFE"]
    name = re.search(r"ringrift-p2p\.service\.d/(\S+\.conf)", finding["first"])[1]
    assert name > "override.conf"


def test_the_limit_of_descriptors_is_raised_for_the_process_that_runs():
    short = observation("gpu1", resources={"descriptors": 820, "descriptors_limit": 1024}, running={"pid": 10})
    (finding,) = [item for item in diagnose({"gpu1": short})["findings"] if item["code"] == "DESCRIPTORS_LOW"]
    assert finding["first"] == "ansible NODE -b -m command -a 'prlimit --nofile=4096 --pid 10'"


def test_leaked_descriptors_need_a_restart_because_no_limit_ends_the_finding():
    leaking = observation("gpu1", resources={"descriptors": 6000, "descriptors_limit": 65536}, running={"pid": 10})
    (finding,) = [item for item in diagnose({"gpu1": leaking})["findings"] if item["code"] == "DESCRIPTORS_LOW"]
    assert _findings.first_command([finding]).endswith("restart -l gpu1")


@pytest.mark.parametrize(
    ("raft", "on"),
    [(True, True), ({"enabled": True}, True), ({"port": 1}, True), ({"enabled": False}, False), ({}, False)],
)
def test_the_hosts_file_can_switch_an_engine_on_in_several_forms(raft, on):
    old = observation("v2", orchestrator={"kind": "field", "engines": {"pysyncobj": "0.3.10"}, "modes": {}})
    result = diagnose({"v2": old}, the_cluster={**cluster(), "protocols": {"raft": raft}}, targets={})
    assert ("ENGINE_UNSAFE" in codes(result, "v2")) is on


def test_swim_that_is_off_on_the_node_is_not_unsafe():
    engines = {"swim": "1.2.6", "swim_transport": "tcp"}
    the_cluster = {**cluster(), "protocols": {"swim": True}}

    def is_unsafe(modes):
        changed = {"gpu1": field("gpu1", orchestrator={"engines": engines, "modes": modes})}
        return "ENGINE_UNSAFE" in codes(diagnose(changed, the_cluster=the_cluster, targets={}), "gpu1")

    assert is_unsafe({}) and is_unsafe({"swim": "true"}) and is_unsafe({"membership": "hybrid"})
    assert not is_unsafe({"swim": "false", "membership": "http"})
    the_cluster["protocols"] = {"swim": {"enabled": True}}
    assert is_unsafe({})
    the_cluster["protocols"] = {"swim": {"enabled": False}}
    assert not is_unsafe({})


@pytest.mark.parametrize(
    ("changes", "code", "severity"),
    [
        ({"disk": {"path": "/", "used_percent": 69.9}}, None, None),
        ({"disk": {"path": "/", "used_percent": 70.0}}, "DISK_LOW", "medium"),
        ({"disk": {"path": "/", "used_percent": 90.0}}, "DISK_LOW", "high"),
        ({"disk": {"path": "/", "used_percent": 9.0, "used_inodes_percent": 99.0}}, "DISK_LOW", "medium"),
        ({"disk": {"path": "/", "used_percent": 9.0, "used_inodes_percent": 100.0}}, "DISK_LOW", "high"),
        ({"resources": {"memory_kills": ["python3 (pid 7) was killed 0.5 h ago"]}}, "MEMORY_KILLS", "medium"),
        ({"resources": {"descriptors": 820, "descriptors_limit": 1024}}, "DESCRIPTORS_LOW", "medium"),
        ({"resources": {"descriptors": 255, "descriptors_limit": 256}}, "DESCRIPTORS_LOW", "high"),
        ({"resources": {"descriptors": 65536, "descriptors_limit": 65536}}, "DESCRIPTORS_LOW", "high"),
        ({"resources": {"descriptors": 100, "descriptors_limit": 1024, "zombies": 3}}, None, None),
        ({"resources": {"zombies": 40}}, "ZOMBIES", "low"),
        ({"service": {"active": True, "restarts": 602, "log": []}}, None, None),
    ],
)
def test_exhausted_resources_are_reported(changes, code, severity):
    found = [item for item in diagnose({"gpu1": observation("gpu1", **changes)})["findings"] if item["node"] == "gpu1"]
    assert [(item["code"], item["severity"]) for item in found] == ([(code, severity)] if code else [])


def test_a_filling_disk_comes_with_its_largest_folders():
    folders = {"logs": {"bytes": 2 * 10**9, "is_complete": True}, "models": {"bytes": 9 * 10**9, "is_complete": False}}
    node = observation("gpu1", disk={"path": "/", "used_percent": 78.0, "folders": folders})
    (finding,) = (item for item in diagnose({"gpu1": node})["findings"] if item["node"] == "gpu1")
    assert finding["evidence"] == ["/: 78.0 % used (models over 9.0 GB, logs 2.0 GB)"]


@pytest.mark.parametrize("limit", [5, 60, 80, 85, 95])
def test_a_disk_counts_from_its_limit(limit):
    assert min(used for used in range(101) if _machine.disk_cause(used, limit)) == limit


def test_a_restart_loop_is_reported_with_what_the_process_that_exited_has_logged():
    young = [{"pid": 10, "ppid": 1, "kind": "orchestrator", "started_at": NOW - 5, "argv": []}]
    log = ["ImportError: no module named x", "a line of the new process"]
    looping = down("gpu1", processes=young, service={"restarts": 602, "log": log})
    found = {item["code"]: item["evidence"] for item in diagnose({"gpu1": looping})["findings"]}
    assert found["RESTART_LOOP"] == ["restarted 602 times", "last error: ImportError: no module named x"]
    failing = down("gpu1", service={"state": "FATAL", "restarts": None, "log": ["refused"]})
    found = {item["code"]: item["evidence"] for item in diagnose({"gpu1": failing})["findings"]}
    assert found["RESTART_LOOP"] == ["its state in supervisord is FATAL", "last logged: refused"]


def test_broken_imports_are_not_reported_while_the_orchestrator_runs():
    broken = {"kind": "field", "imports": {"ok": False, "missing": "torch"}}
    wanted = {"gpu1": {}}
    assert "IMPORTS_BROKEN" not in codes(
        diagnose({"gpu1": observation("gpu1", orchestrator=broken)}, targets=wanted), "gpu1"
    )
    assert "IMPORTS_BROKEN" in codes(diagnose({"gpu1": down("gpu1", orchestrator=broken)}, targets=wanted), "gpu1")


@pytest.mark.parametrize(
    "own, repairable, command", [("there", True, "stabilize -l"), ("gone", False, "update -l"), (None, False, "pip")]
)
def test_only_a_missing_package_is_to_be_installed(own, repairable, command):
    broken = {"kind": "field", "imports": {"ok": False, "missing": "scripts.p2p", "own": own}}
    found = diagnose({"gpu1": down("gpu1", orchestrator=broken)}, targets={"gpu1": {}})["findings"]
    (finding,) = [item for item in found if item["code"] == "IMPORTS_BROKEN"]
    assert finding["repairable"] is repairable and command in _findings.first_command([finding])


def test_the_first_command_resolves_the_finding():
    """The command has the package, the folder and the log of this node."""
    broken = {"imports": {"ok": False, "missing": "yaml.nodes"}, "interpreter": "/v/bin/python"}
    sick = down(
        "gpu1",
        init="systemd",
        orchestrator={**broken, "kind": "field"},
        disk={"path": "/as/data", "used_percent": 99.0},
        service={"name": "p2p", "log_file": "/var/log/p2p log", "log": [], "state": "FATAL"},
    )
    result = diagnose({"gpu1": sick}, targets={}, not_started={"gpu1": "it did not come up"})
    first = {item["code"]: item.get("first") for item in result["findings"]}
    run = "ansible NODE -b -m command -a "
    assert first["IMPORTS_BROKEN"] == f"{run}'env PIP_BREAK_SYSTEM_PACKAGES=1 /v/bin/python -m pip install PyYAML'"
    assert first["DISK_LOW"].endswith(" /as/data'")
    log = _findings.command_on_node(["tail", "-n", "50", "/var/log/p2p log"], "reads")
    assert first["NOT_STARTED"] == first["RESTART_LOOP"] == log
    sick["service"]["log_file"] = None
    result = diagnose({"gpu1": sick}, targets={}, not_started={"gpu1": "it did not come up"})
    assert f"{run}'journalctl -n 50 -u p2p'" in [item.get("first") for item in result["findings"]]


def test_a_firewall_that_was_removed_is_loaded_again():
    def first(why):
        found = diagnose({}, unfiltered={"gpu1": why})["findings"]
        return next(_findings.first_command([item]) for item in found if item["code"] == "FIREWALL_MISSING")

    assert first(_firewall.RULES_REMOVED) == f"ansible gpu1 -b -m command -a '{_firewall.LOAD_COMMAND}'"
    assert first(_firewall.InactiveFirewall("there is no nft on the node")).startswith(
        "ansible-playbook ringrift.p2p.stabilize -l gpu1 "
    )
