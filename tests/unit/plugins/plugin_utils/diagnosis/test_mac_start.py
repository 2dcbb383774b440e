# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A check on the Mac reads its agents, and reports what it would report of a node's start."""

from __future__ import annotations

import plistlib

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import HEALER_SWITCHES
from ansible_collections.ringrift.p2p.tests.support.leader_logs import MAC, Mac

COMMAND = f"python p2p_orchestrator.py --node-id {MAC}"
VARIABLE = "RINGRIFT_P2P_AUTO_UPDATE"


@pytest.fixture
def mac(tmp_path):
    mac = Mac(tmp_path)
    mac.log("started", 10, level="INFO")
    return mac


def places(mac):
    findings = [item for item in mac.findings() if item["cause_name"] == "REVISION_SKEW.mac_updates_itself"]
    assert all(item["first"].endswith(f"restart -l {MAC}") for item in findings)
    return [line.split()[0] for item in findings for line in item["evidence"]]


@pytest.mark.parametrize(("value", "updates"), [("1", True), ("true", True), ("0", False), ("", False)])
def test_the_variable_in_its_agent(mac, value, updates):
    mac.install(COMMAND.split(), EnvironmentVariables={VARIABLE: value})
    assert places(mac) == ([str(mac.agent)] if updates else [])


@pytest.mark.parametrize("start", ["git pull && exec", f"{VARIABLE}=1"])
def test_the_command_line_of_its_agent(mac, start):
    mac.install(["sh", "-c", f"{start} {COMMAND}"])
    assert places(mac) == [str(mac.agent)]


@pytest.mark.parametrize(
    ("line", "updates"), [("git pull", True), (f"export {VARIABLE}=1", True), ("# git pull", False)]
)
def test_the_script_that_its_agent_runs(mac, line, updates):
    script = mac.home / "start.sh"
    script.write_text(f"{line}\nexec {COMMAND}\n")
    mac.install(["/bin/bash", "start.sh"], EnvironmentVariables={"RINGRIFT_NODE_ID": MAC})
    assert places(mac) == ([str(script)] if updates else [])


def test_the_watchdog_that_can_also_start_its_orchestrator(mac):
    watchdog = mac.agent.with_name("com.ringrift.resilience.plist")
    watchdog.write_bytes(plistlib.dumps({"ProgramArguments": ["python"], "EnvironmentVariables": {VARIABLE: "1"}}))
    assert places(mac) == [str(watchdog)]


@pytest.mark.parametrize("value", ["0", "1"])
def test_its_healers_are_read_from_its_agent(mac, value):
    mac.install(COMMAND.split(), EnvironmentVariables=dict.fromkeys(HEALER_SWITCHES, value))
    mac.findings()
    (finding,) = [item for item in mac.cluster.report["after"]["findings"] if item["code"] == "REMOTE_HEALER"]
    assert any(MAC in line for line in finding["evidence"]) is (value == "1")
