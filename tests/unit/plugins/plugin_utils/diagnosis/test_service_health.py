# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether an orchestrator that does not respond is down, starting, slow or hung, and what starts it."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.support.clusters import (
    NODES,
    NOW,
    codes,
    diagnose,
    down,
    observation,
    silent,
    unheard,
    view,
)


@pytest.mark.parametrize(("age", "code", "restarted"), [(20.0, "STARTING", []), (900.0, "SERVICE_HUNG", ["gpu1"])])
def test_a_new_process_has_time_to_start_before_it_counts_as_hung(age, code, restarted):
    process = {"pid": 10, "ppid": 1, "kind": "orchestrator", "started_at": NOW - age, "argv": []}
    result = diagnose(unheard("gpu1", gpu1=down("gpu1", processes=[process])))
    assert codes(result, "gpu1")[0] == code
    assert result["work"]["restart"] == restarted and result["work"]["down"] == []


def test_a_frozen_process_is_hung_after_a_minute_without_heartbeats():
    """The proof needs both failed probes and missing heartbeats."""

    def found(own_window, others_window, heard=False, load=1.0):
        process = {"pid": 10, "ppid": 1, "kind": "orchestrator", "started_at": NOW - 900, "argv": []}
        silent = {**view("gpu1"), "answers": False, "samples": 5, "failures": 5, "window": own_window}
        seen = {
            name: observation(name, view={**view(name, moved=set(NODES) - {"gpu1"}), "window": others_window})
            for name in NODES
        }
        for item in seen.values():
            if "gpu1" in item["view"]["peers"]:
                item["view"]["peers"]["gpu1"] = {"moved": heard, "silent": False}
        seen["gpu1"] = down("gpu1", processes=[process], view=silent, resources={"load_per_core": load})
        return codes(diagnose(seen), "gpu1")[0]

    assert found(58.0, 56.0) == "SERVICE_HUNG"
    assert found(15.0, 56.0) == found(58.0, 10.0) == found(58.0, 56.0, heard=True) == "SERVICE_SLOW"
    assert found(58.0, 56.0, load=20.0) == "SERVICE_SLOW"


def test_missing_lsof_is_reported_as_the_cause_of_a_crash():
    seen = {"orchestrator": {"kind": "field"}, "tools": {"lsof": False}}
    start = {"kind": "unit", "name": "x", "location": "/x", "active": True, "arguments": ["--no-zombie-check"]}
    for changes, reported in (({}, True), ({"tools": {"lsof": True}}, False), ({"start_mechanisms": [start]}, False)):
        found = diagnose({"gpu1": down("gpu1", **{**seen, **changes})}, targets={})["findings"]
        (evidence,) = [item["evidence"] for item in found if item["code"] == "SERVICE_DOWN"]
        assert any("lsof" in line for line in evidence) == reported


@pytest.mark.parametrize(("misses", "samples", "hung"), [(1, 1, False), (1, 5, False), (2, 5, False), (3, 3, True)])
def test_a_process_only_counts_as_hung_after_several_failed_probes(misses, samples, hung):
    seen = unheard("gpu1", gpu1=silent("gpu1", misses, samples))
    assert ("SERVICE_HUNG" in codes(diagnose(seen), "gpu1")) is hung


def test_a_slow_node_that_others_see_is_not_restarted():
    result = diagnose({"gpu1": silent("gpu1", 3, 3)})
    assert codes(result, "gpu1") == ["SERVICE_SLOW"] and result["nodes"]["gpu1"]["connected"]
    assert "gpu1" not in result["work"]["restart"]
    # A voter that answers too late does not count towards the majority.
    assert "v2" not in diagnose({"v2": silent("v2", 3, 3)})["state"]["quorum"]["alive_ids"]


def test_a_second_orchestrator_is_reported_but_not_a_child_process():
    first = {"pid": 10, "ppid": 1, "kind": "orchestrator", "started_at": NOW - 900, "argv": ["a"]}
    child = {"pid": 11, "ppid": 10, "kind": "orchestrator", "started_at": NOW - 900, "argv": ["a"]}
    second = {"pid": 12, "ppid": 1, "kind": "orchestrator", "started_at": NOW - 900, "argv": ["b"]}
    assert codes(diagnose({"gpu1": observation("gpu1", processes=[first, child])}), "gpu1") == []
    result = diagnose({"gpu1": observation("gpu1", processes=[first, child, second])})
    assert codes(result, "gpu1") == ["DUPLICATE_PROCESS"] and result["work"]["restart"] == ["gpu1"]


@pytest.mark.parametrize(
    ("changes", "reported"),
    [
        ({}, True),
        ({"service": {"enabled": True}}, False),
        ({"rivals": [{"kind": "cron", "location": "/etc/cron.d/x", "active": True}]}, False),
        ({"start_mechanisms": [{"kind": "cron", "name": "x", "location": "/etc/cron.d/x", "active": True}]}, False),
        ({"processes": []}, False),
    ],
)
def test_an_orchestrator_that_would_not_start_after_a_reboot_is_reported(changes, reported):
    service = {"manager": "systemd", "name": "p2p", "installed": True, "enabled": False, "active": False, "log": []}
    changes = {**changes, "service": {**service, **changes.get("service", {})}}
    found = diagnose({"gpu1": observation("gpu1", **changes)}, disable_rivals=["gpu1"])["findings"]
    commands = [item["first"] for item in found if item["code"] == "NOT_ENABLED"]
    assert commands == (["ansible NODE -b -m command -a 'systemctl enable p2p'"] if reported else [])


def test_conflicting_startup_mechanisms_are_disabled_or_shown():
    def first(active, *others):
        starts = [{"kind": "unit", "name": "ringrift-p2p.service", "location": "/etc/systemd/p2p"}, *others]
        seen = observation(
            "gpu1",
            service={"name": "ringrift-p2p", "active": active, "enabled": True},
            start_mechanisms=[{**item, "active": True} for item in starts],
        )
        found = diagnose({"gpu1": seen})["findings"]
        return next(item["first"] for item in found if item["code"] == "START_CONFLICT")

    unit = {"kind": "unit", "name": "old.service", "location": "/etc/systemd/old"}
    script = {"kind": "on_start", "name": "start.sh", "location": "/start.sh"}
    assert first(True, unit).endswith("'systemctl disable --now old.service'")
    # Nothing may be stopped if it is unclear which one runs, or if that is no unit.
    assert first(False, unit).endswith("'tail -n +1 /etc/systemd/p2p /etc/systemd/old'")
    assert first(True, unit, script).endswith("'tail -n +1 /etc/systemd/p2p /etc/systemd/old /start.sh'")


@pytest.mark.parametrize(
    ("misses", "samples", "load", "severity"), [(3, 3, 0.5, "medium"), (3, 3, 9.0, "low"), (3, 5, 0.5, "low")]
)
def test_a_node_that_fails_every_probe_without_being_overloaded_is_probably_blocked(misses, samples, load, severity):
    result = diagnose({"gpu1": silent("gpu1", misses, samples, resources={"load_per_core": load})})
    (finding,) = result["findings"]
    assert (finding["code"], finding["severity"], finding["repairable"]) == ("SERVICE_SLOW", severity, False)
    assert ("blocked" in finding["summary"]) is (severity == "medium")


def test_a_process_whose_port_refuses_connections_is_not_called_blocked():
    seen = {**silent("gpu1", 3, 3), "health_error": "127.0.0.1:8770: [Errno 111] Connection refused"}
    seen["health_error_kind"] = "port_closed"
    (finding,) = diagnose({"gpu1": seen})["findings"]
    assert (finding["severity"], finding["repairable"]) == ("high", False) and "does not listen" in finding["summary"]
