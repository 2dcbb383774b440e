# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Other programs that start or kill orchestrators."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.tests.support.clusters import NODES, codes, diagnose, field, observation


def test_watchdogs_are_only_disabled_on_request():
    rival = [{"kind": "cron", "name": "p2p_keepalive.sh", "location": "/etc/cron.d/p2p", "line": 2, "active": True}]
    result = diagnose({"gpu1": observation("gpu1", rivals=rival)})
    assert not result["findings"][0]["repairable"] and not result["problems"] and result["work"]["configure"] == []
    # The run has nothing to do, but the cluster is not healthy.
    assert not result["healthy"] and result["problems"] == []
    result = diagnose({"gpu1": observation("gpu1", rivals=rival)}, disable_rivals=["gpu1"])
    assert result["findings"][0]["repairable"] and result["work"]["configure"] == ["gpu1"] and not result["healthy"]


def test_a_cron_job_beside_the_service_is_only_reported_as_a_watchdog():
    cron = {"kind": "cron", "name": "ensure.sh", "location": "/etc/cron.d/p2p", "line": 2, "active": True}
    unit = {"kind": "unit", "name": "ringrift-p2p.service", "location": "/etc/systemd/system/a", "active": True}
    seen = observation("gpu1", rivals=[cron], start_mechanisms=[{**cron, "name": "*/5 * * * *"}, unit])
    assert codes(diagnose({"gpu1": seen}), "gpu1") == ["RIVAL_MANAGER"]


def test_a_watchdog_that_an_earlier_run_paused_is_not_reported():
    left = [
        {
            "kind": "cron",
            "name": "p2p_keepalive.sh",
            "location": "/etc/cron.d/p2p",
            "line": 2,
            "active": False,
            "held": True,
        }
    ]
    result = diagnose({"gpu1": observation("gpu1", rivals=left)}, disable_rivals=["gpu1"])
    assert codes(result, "gpu1") == [] and result["healthy"]


def test_the_training_pipelines_manager_is_reported_but_not_touched():
    manager = [{"kind": "pipeline", "name": "master-loop.service", "location": "/etc/systemd/system/x", "active": True}]
    result = diagnose({"gpu1": observation("gpu1", rivals=manager)}, disable_rivals=["gpu1"])
    assert codes(result, "gpu1") == ["PIPELINE_MANAGER"] and result["work"]["configure"] == [] and result["healthy"]
    assert "RINGRIFT_P2P_MAX_FAILURES" in result["findings"][0]["remedy"]


def test_each_healer_is_reported_until_its_own_switch_is_off():
    def healers(*switched_off, written=()):
        running = {"pid": 10, "argv": [], "environment": dict.fromkeys(switched_off, "0")}
        changed = {name: field(name, running=running) for name in NODES}
        changed["v1"]["written"] = {"environment": dict.fromkeys(written, "0")}
        changed["v1"]["coordinator_environment"] = [{"location": "unit", "line": 1, "value": "true"}]
        (finding,) = [
            item
            for item in diagnose(changed, targets={}, with_notes=True)["findings"]
            if item["code"] == "REMOTE_HEALER"
        ]
        return finding["severity"], finding["evidence"]

    recovery, healing = "RINGRIFT_REMOTE_P2P_RECOVERY_ENABLED", "RINGRIFT_CLUSTER_HEALING_ENABLED"
    severity, (first, second, third) = healers()
    assert severity == "low" and (first, second) == (f"v1: {recovery} is not 0", f"v1: {healing} is not 0")
    assert "auto-deployer" in third and "no off switch" in third
    assert healers(recovery) == ("low", [second, third])
    assert healers(recovery, healing) == ("info", [third])
    assert healers(written=(recovery, healing)) == ("info", ["v1: they are switched off from its next start", third])


def test_the_supervisor_of_a_connected_node_is_no_fault():
    supervisor = {"kind": "process", "name": "p2p_supervisor.py", "active": True, "supervises": True}
    result = diagnose({"gpu1": observation("gpu1", rivals=[supervisor])})
    assert result["healthy"] and [item["cause_name"] for item in result["findings"]] == ["RIVAL_MANAGER.supervisor"]
    assert not diagnose({"gpu1": observation("gpu1", rivals=[{**supervisor, "supervises": False}])})["healthy"]
