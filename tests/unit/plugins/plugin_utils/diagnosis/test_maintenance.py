# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The MAINTENANCE finding warns if the node's keeper would still restart a hung orchestrator."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils.diagnosis.clusters import diagnose, observation

CREATE_FILE = "ansible gpu1 -b -m file -a 'path=/etc/ringrift/maintenance state=touch'"


def maintenance_finding(protection):
    result = diagnose({"gpu1": observation("gpu1", protection=protection)}, maintenance={"gpu1": "a new disk"})
    (finding,) = [finding for finding in result["findings"] if finding["node"] == "gpu1"]
    assert (finding["code"], finding["severity"], finding["evidence"][0]) == ("MAINTENANCE", "info", "a new disk")
    return finding


@pytest.mark.parametrize("process", ["keeper", "watcher"])
def test_active_hang_detection_is_reported_with_the_command_that_suspends_it(process):
    finding = maintenance_finding({process: True, "hang_seconds": 180})
    warning, command = finding["evidence"][1:]
    assert "keeper still restarts a hung orchestrator" in warning
    assert "unless /etc/ringrift/maintenance exists" in warning
    assert CREATE_FILE in command and _findings.first_command([finding]) == CREATE_FILE
    assert "delete that file" in finding["remedy"]


@pytest.mark.parametrize(
    "protection",
    [None, {"hang_seconds": 180}, {"keeper": True, "hang_seconds": 0}, {"watcher": True, "hang_seconds": None}],
    ids=["unknown", "no keeper runs", "switched off", "no timeout"],
)
def test_there_is_no_warning_without_hang_detection(protection):
    finding = maintenance_finding(protection)
    assert "/etc/ringrift/maintenance" not in str(finding)
