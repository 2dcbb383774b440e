# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import copy
import json

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.launch import SEED_LISTS
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _plan
from ansible_collections.ringrift.p2p.tests.support import completion, healthy, partial, plan_clusters

PINNED = {"pinned_seeds": plan_clusters.LAB_PINNED}


def test_the_plan_is_plain_data_and_does_not_change_its_input():
    cluster = plan_clusters.lab()
    before = copy.deepcopy(cluster)
    planned = _plan.plan(cluster, {}, PINNED)
    assert json.loads(json.dumps(planned)) == planned
    assert cluster == before
    assert set(planned) >= {"seeds", "relays", "candidates", "nodes", "edits"}
    assert set(planned["nodes"]["hetzner-cpu1"]) >= {
        "class",
        "peers",
        "relay_peers",
        "relays",
        "force_relay",
        "nat_blocked",
        "prefer_public",
        "advertise_host",
        "coordinator",
        "hosts_digest",
    }


def test_only_members_are_planned_for():
    cluster = plan_clusters.lab()
    cluster["hosts"]["nebius-h100-1"].update(belongs=False, excluded_reason="status retired")
    planned = _plan.plan(cluster, {}, {})
    assert len(planned["nodes"]) == 21
    assert "nebius-h100-1" not in planned["nodes"]


@pytest.mark.parametrize(
    ("status", "is_retired"), [("terminated", True), ("Terminated", True), ("offline", True), ("disabled", False)]
)
def test_the_address_of_a_retired_machine_is_found_however_its_status_is_capitalized(status, is_retired):
    cluster = plan_clusters.lab()
    cluster["hosts"]["nebius-h100-1"].update(belongs=False, status=status)
    seen = partial.observation({"running": {"argv": ["--peers", "203.0.113.50:8770"]}})
    assert ("retired_seeds" in _plan.plan(cluster, {"hetzner-cpu1": seen}, {})) is is_retired


def test_a_seed_never_dials_itself_and_has_as_many_peers():
    planned = _plan.plan(plan_clusters.lab(), {}, PINNED)
    peers = planned["nodes"]["hetzner-cpu1"]["peers"]
    assert len(peers) == 6
    assert not {"203.0.113.40:8770", "100.64.0.40:8770"} & set(peers)
    assert peers[:2] == ["203.0.113.60:8770", "203.0.113.51:8770"]


def test_every_node_tries_seeds_relays_and_nodes_that_may_be_behind_nat():
    cluster = plan_clusters.lab()
    candidates = _plan.plan(cluster, {}, PINNED)["candidates"]
    assert candidates[:3] == [item["address"] for item in plan_clusters.LAB_PINNED]
    assert "203.0.113.53:8770" in candidates
    # The hosts file does not say whether lambda-gh200-9 is behind NAT.
    assert {"203.0.113.15:8770", "100.64.0.15:8770"} <= set(candidates)
    assert not {"203.0.113.10:8770", "100.64.0.10:8770"} & set(candidates)
    assert len(_plan.plan(plan_clusters.generated(3, 500), {}, {})["candidates"]) <= _plan.MAX_CANDIDATES


def test_nodes_advertise_an_address_that_others_can_dial():
    planned = _plan.plan(plan_clusters.lab(), {}, {})
    advertised = {name: (node["advertise_host"], node["prefer_public"]) for name, node in planned["nodes"].items()}
    assert advertised["hetzner-cpu1"] == ("203.0.113.40", True)
    assert advertised["lambda-gh200-1"] == ("100.64.0.10", False)
    assert advertised["vast-30274241"] == (None, True)


def test_nodes_advertise_the_port_that_others_dial():
    cluster = plan_clusters.lab()
    cluster["hosts"]["hetzner-cpu1"]["public_port"] = 41000
    mapped = partial.observation({"mapped_port": {"port": 41234, "source": "VAST_TCP_PORT_8770"}})
    seen = dict.fromkeys(["vast-30274241", "hetzner-cpu1", "lambda-gh200-1"], mapped)
    nodes = _plan.plan(cluster, seen, {})["nodes"]
    # The hosts file overrides the provider's mapping. In the overlay, others dial the orchestrator's own port.
    assert {name: nodes[name]["advertise_port"] for name in [*seen, "hetzner-cpu2"]} == {
        "vast-30274241": 41234,
        "hetzner-cpu1": 41000,
        "lambda-gh200-1": None,
        "hetzner-cpu2": None,
    }


def test_there_is_no_coordinator_if_the_preferred_leader_is_not_managed():
    cluster = plan_clusters.lab()
    cluster["preferred_leader"] = "hetzner-cpu2"
    assert coordinator(cluster) == "hetzner-cpu2"
    cluster["hosts"]["hetzner-cpu2"]["provider"] = "mac"
    assert coordinator(cluster, leading("hetzner-cpu1")) is None


def test_exactly_one_voter_may_start_elections():
    cluster = plan_clusters.lab()
    assert [name for name, node in _plan.plan(cluster, {}, {})["nodes"].items() if node["coordinator"]] == [
        "hetzner-cpu1"
    ]
    cluster["coordinators"] = []
    cluster["hosts"]["hetzner-cpu1"]["coordinator"] = False
    (chosen,) = [name for name, node in _plan.plan(cluster, {}, {})["nodes"].items() if node["coordinator"]]
    assert chosen in cluster["voters"]
    assert not cluster["hosts"][chosen]["discrete_gpu"]


def test_entries_of_gpu_nodes_are_corrected_if_the_run_may_touch_them():
    cluster = plan_clusters.lab()
    cluster["gpu_edits"]["nebius-l40s-1"]["role"] = "nn_training_primary"
    wanted = {"role": "nn_training_primary", "training_enabled": True}
    assert _plan.plan(cluster, {}, {})["edits"]["nebius-l40s-1"] == wanted
    assert "nebius-l40s-1" not in _plan.plan(cluster, {}, {"touch": ["hetzner-cpu1"]})["edits"]


def coordinator(cluster, observations=None):
    """The planned coordinator, if all nodes answer."""
    if observations:
        observations = {name: {"health": {"node_id": name}, **observations.get(name, {})} for name in cluster["hosts"]}
    planned = _plan.plan(cluster, completion.observations(observations), {})
    assert [name for name, node in planned["nodes"].items() if node["coordinator"]] == [
        name for name in [planned["coordinator"]] if name
    ]
    return planned["coordinator"]


def leading(name):
    return {
        name: {"coordinator_environment": [{"location": "pid 1", "line": None, "value": "true", "effective": True}]}
    }


def test_the_coordinator_is_the_declared_then_the_current_then_the_best_voter():
    cluster = plan_clusters.lab()
    cluster["coordinators"] = []
    now = leading("nebius-backbone-1")
    fittest = coordinator(cluster)
    assert fittest != "nebius-backbone-1" and coordinator(cluster, now) == "nebius-backbone-1"
    # A setting without effect makes no coordinator.
    now["nebius-backbone-1"]["coordinator_environment"][0]["effective"] = False
    assert coordinator(cluster, now) == fittest
    # Newer revisions of the software ignore this file.
    for revision_time, leads in ((1760000000.0, "nebius-backbone-1"), (1775000000.0, fittest)):
        now = leading("nebius-backbone-1")
        now["nebius-backbone-1"]["coordinator_environment"][0]["location"] = "/as/.env.local"
        now["nebius-backbone-1"]["orchestrator"] = {"kind": "field", "revision_time": revision_time}
        assert coordinator(cluster, now) == leads
    cluster["coordinators"] = ["no-voter", "vultr-a100-20gb", "hetzner-cpu1"]
    assert coordinator(cluster, leading("nebius-backbone-1")) == "vultr-a100-20gb"
    cluster["preferred_leader"] = "runpod-a100-1"
    assert coordinator(cluster) == "runpod-a100-1"


def test_no_other_node_becomes_coordinator_if_the_preferred_leader_is_a_mac():
    cluster = plan_clusters.lab()
    cluster["preferred_leader"] = "somebodys-mac"
    seen = leading("hetzner-cpu1")
    seen["hetzner-cpu1"]["unexpected"] = {"somebodys-mac": "198.51.100.7:8770"}
    seen["hetzner-cpu1"]["view"] = healthy.view("hetzner-cpu1", ["somebodys-mac"], "somebodys-mac")
    assert coordinator(cluster, seen) is None


@pytest.mark.parametrize("now", ["hetzner-cpu1", None])
def test_the_current_coordinator_stays_if_the_preferred_leader_is_unknown(now):
    cluster = plan_clusters.lab()
    cluster["preferred_leader"] = "hetzner-cpu-one"
    assert coordinator(cluster, leading(now) if now else {}) == now


def test_the_digest_covers_what_a_restart_depends_on():
    cluster = plan_clusters.lab()
    base = {name: node["hosts_digest"] for name, node in _plan.plan(cluster, {}, {})["nodes"].items()}
    changed = copy.deepcopy(cluster)
    changed["hosts"]["runpod-a100-1"]["entry"]["selfplay_enabled"] = True
    after = {name: node["hosts_digest"] for name, node in _plan.plan(changed, {}, {})["nodes"].items()}
    assert [name for name in base if base[name] != after[name]] == ["runpod-a100-1"]
    changed = copy.deepcopy(cluster)
    changed["hosts"]["runpod-a100-1"]["entry"]["p2p_maintenance"] = False
    # Maintenance needs no restart.
    assert base == {name: node["hosts_digest"] for name, node in _plan.plan(changed, {}, {})["nodes"].items()}
    changed = dict(cluster, declared_coordinators=["hetzner-cpu2"])
    after = {name: node["hosts_digest"] for name, node in _plan.plan(changed, {}, {})["nodes"].items()}
    assert all(base[name] != after[name] for name in base)
    # Changes of voters are handled separately, see test_voter_change.py.
    changed = dict(cluster, voters=cluster["voters"][1:])
    assert base == {name: node["hosts_digest"] for name, node in _plan.plan(changed, {}, {})["nodes"].items()}


def test_the_digest_includes_corrections_that_are_not_written_yet():
    cluster = plan_clusters.lab()
    first = _plan.plan(cluster, {}, {})
    second = _plan.plan(plan_clusters.edited(cluster, first["edits"]), {}, {})
    assert {name: node["hosts_digest"] for name, node in first["nodes"].items()} == {
        name: node["hosts_digest"] for name, node in second["nodes"].items()
    }


def test_all_invalid_settings_are_reported_together():
    with pytest.raises(_plan.PlanError) as caught:
        _plan.plan(
            plan_clusters.lab(),
            {},
            {
                "pinned_seeds": [
                    {"address": "203.0.113.60"},
                    {"address": "203.0.113.60:99999"},
                    {"address": "fe80::1:8770"},
                    {"node": "x"},
                    {"address": "a b:1"},
                ],
                "seeds_count": 7,
                "relay_capacity": 0,
            },
        )
    assert len(caught.value.errors) == 7
    for place in ("pinned_seeds[0].address", "pinned_seeds[3].address", "seeds_count", "relay_capacity"):
        assert place in str(caught.value)


def test_incomplete_observations_can_be_planned_with():
    cluster = plan_clusters.lab()
    observations = {
        "hetzner-cpu1": {},
        "hetzner-cpu2": {"candidates": None, "view": None, "health": None},
        "stranger": {"candidates": {}},
        "nebius-h100-1": {"candidates": {"203.0.113.40:8770": None}},
        "vultr-a100-20gb": None,
    }
    seen = completion.observations(observations)
    assert _plan.plan(cluster, seen, PINNED)["seeds"] == _plan.plan(cluster, {}, PINNED)["seeds"]


def test_the_tailscale_address_of_a_machine_that_is_gone_is_no_reason_for_a_restart():
    cluster = plan_clusters.lab()
    cluster["hosts"]["nebius-h100-1"].update(belongs=False, status="offline")
    address = "100.64.0.50:8770"
    written = {"generation": "4-0", "environment": dict.fromkeys(SEED_LISTS, address)}
    seen = partial.observation({"running": {"argv": ["--peers", address]}, "written": written})
    found = _plan.plan(cluster, {"hetzner-cpu1": seen}, {})["retired_seeds"]
    assert found == {"hetzner-cpu1": {"listed": [address], "dialled": []}}
