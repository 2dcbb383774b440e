# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may coordinate or lead, by the settings on the nodes and in the hosts file."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.support.clusters import (
    NODES,
    VOTERS,
    all_codes,
    cluster,
    codes,
    diagnose,
    field,
    observation,
    place,
    plan,
    targets,
    view,
)


def test_a_coordinator_variable_on_a_gpu_node_is_reported_with_its_location():
    places = [{"location": "/root/ringrift/ai-service/.env.local", "line": 3, "value": "true", "effective": True}]
    result = diagnose({"gpu1": observation("gpu1", coordinator_environment=places)})
    assert codes(result, "gpu1") == ["COORDINATOR_ENV"]
    assert ".env.local:3" in result["findings"][0]["evidence"][0] and result["work"]["configure"] == ["gpu1"]


def test_a_coordinator_variable_in_a_process_has_no_line_number():
    places = [{"location": "environment of pid 35", "line": None, "value": "true", "effective": True}]
    result = diagnose({"gpu1": observation("gpu1", coordinator_environment=places)})
    assert result["findings"][0]["evidence"] == ["environment of pid 35 sets RINGRIFT_IS_COORDINATOR=true"]


def test_ringrifts_software_needs_the_switch_on_the_coordinator_only():
    field = {"kind": "field"}
    places = [{"location": "/etc/ringrift/node.conf", "line": 1, "value": "true", "effective": True}]
    changed = {name: observation(name, orchestrator=field) for name in NODES}
    wanted = targets()
    result = diagnose(changed, plan(v1={"coordinator": True}), targets=wanted)
    assert codes(result, "v1") == ["COORDINATOR_ENV"]
    changed.update(
        {name: observation(name, orchestrator=field, coordinator_environment=places) for name in ("v1", "v2")}
    )
    result = diagnose(changed, plan(v1={"coordinator": True}), targets=wanted)
    assert codes(result, "v1") == [] and codes(result, "v2") == ["COORDINATOR_ENV"]


OLD, NEW = 1_760_000_000.0, 1_775_000_000.0


@pytest.mark.parametrize(
    ("revision_time", "lacking", "gpu"),
    [(OLD, False, ["COORDINATOR_ENV"]), (NEW, True, []), (None, True, ["COORDINATOR_ENV"])],
)
def test_a_coordinator_switch_in_dotenv_only_counts_for_versions_that_read_it(revision_time, lacking, gpu):
    changed = {
        name: field(
            name, orchestrator={"revision_time": revision_time}, coordinator_environment=[place("/as/.env.local")]
        )
        for name in ("v1", "gpu1")
    }
    result = diagnose(changed, plan(v1={"coordinator": True}), targets={})
    assert ("COORDINATOR_ENV" in codes(result, "v1")) is lacking
    assert [code for code in codes(result, "gpu1") if code == "COORDINATOR_ENV"] == gpu


def test_with_a_preferred_leader_outside_the_file_declared_coordinators_keep_their_switch():
    the_cluster = {**cluster(), "preferred_leader": "a-mac"}
    the_cluster["hosts"]["v1"] = {**the_cluster["hosts"]["v1"], "coordinator": True}
    changed = {name: field(name, coordinator_environment=[place("/etc/node.conf")]) for name in ("v1", "v2")}
    changed["v1"]["unexpected"] = {"a-mac": "198.51.100.7:8770"}
    # The preferred leader is not in the file, or is not part of the cluster.
    for entry in (None, {"belongs": False, "excluded_reason": "status is retired"}):
        the_cluster["hosts"].update({"a-mac": entry} if entry else {})
        result = diagnose(changed, the_cluster=the_cluster, targets={})
        assert "COORDINATOR_ENV" not in codes(result, "v1") and "COORDINATOR_ENV" in codes(result, "v2")


@pytest.mark.parametrize(("preferred", "found"), [("v1", False), ("a-mac", False), ("alpha", True), (None, False)])
def test_an_unknown_preferred_leader_is_reported(preferred, found):
    changed = {"v2": field("v2", unexpected={"a-mac": "198.51.100.7:8770"})}
    result = diagnose(changed, the_cluster={**cluster(), "preferred_leader": preferred}, targets={})
    assert ("LEADER_UNKNOWN" in all_codes(result)) is found


def test_a_forced_leader_is_only_reported_if_it_is_not_the_coordinator():
    changed = {name: field(name, view=view(name, leader=name), forced_leader=name != "v3") for name in VOTERS}
    result = diagnose(changed, plan(v1={"coordinator": True}), targets={})
    assert codes(result, "v2")[:1] == ["LEADER_FORCED"] and "LEADER_FORCED" not in codes(result, "v1")
    (found,) = [item for item in result["findings"] if item["code"] == "LEADER_DISAGREEMENT"]
    assert "nodes with the forced-leader flag: v2" in found["evidence"]
    preferred = {**cluster(), "preferred_leader": "v2"}
    assert "LEADER_FORCED" not in codes(diagnose(changed, the_cluster=preferred, targets={}), "v2")
