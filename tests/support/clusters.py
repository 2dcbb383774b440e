# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster whose nodes report what a test needs, and its diagnosis."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _role_options
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis import _diagnosis, _view
from ansible_collections.ringrift.p2p.tests.support import completion, healthy, partial

NOW = healthy.NOW
VOTERS = ["v1", "v2", "v3"]
NODES = [*VOTERS, "gpu1", "vast1"]
SETTINGS = _role_options.default_settings()


def view(name, leader="v1", moved=tuple(NODES)):
    peers = {other: {"moved": other in moved, "silent": other not in moved} for other in NODES if other != name}
    return {**healthy.view(name, [], leader), "window": 4.0, "voter_node_ids": VOTERS, "peers": peers}


def observation(name, **changes):
    """Return the observation of a healthy node with the files of `targets`, with some parts replaced."""
    seen = healthy.observation(name, NODES, "v1")
    seen["seeds"]["effective"] = ["203.0.113.1:8770", "100.64.0.1:8770"]
    seen["files"]["/etc/ringrift/node.conf"] = {"exists": True, "sha256": "aa"}
    seen["running"].update(pid=700, generation="g1")
    seen["tools"]["lsof"] = True
    return {**seen, "view": view(name), "token": {"configured": True, "fingerprint": "f"}, **changes}


def down(name, **changes):
    stopped = {"view": None, "health": None, "health_error": "connection refused", "processes": [], "running": {}}
    return observation(name, **{**stopped, **changes})


def silent(name, misses, samples, **changes):
    changed_view = {**view(name), "answers": False, "error": "timed out", "samples": samples, "failures": misses}
    return observation(
        name, view=changed_view, health=None, health_error="timed out", health_error_kind="timed_out", **changes
    )


def field(name, **changes):
    orchestrator = {"kind": "field", **changes.pop("orchestrator", {})}
    return observation(name, orchestrator=orchestrator, **changes)


def unheard(name, **changed):
    """Observations of a cluster in which no other node sees this one."""
    found = {other: observation(other, view=view(other, moved=set(NODES) - {name})) for other in NODES}
    return {**found, **changed}


def place(location, value="true"):
    return {"location": location, "line": 1, "value": value, "effective": True}


def cluster():
    return {
        "hosts": {
            name: {
                "name": name,
                "belongs": True,
                "discrete_gpu": name in ("gpu1", "vast1"),
                "voter": name in VOTERS,
                "overlay": False,
                "public_address": f"203.0.113.{number}",
                "public_port": 8770,
            }
            for number, name in enumerate(NODES, 1)
        },
        "source": "distributed_hosts.yaml",
        "voters": VOTERS,
        "coordinators": ["v1"],
        "protocols": {},
        "findings": [],
    }


def plan(**nodes):
    names = {
        name: {"class": "outside" if name == "vast1" else "overlay", "relays": [], "coordinator": False}
        for name in NODES
    }
    for name, change in nodes.items():
        names[name].update(change)
    return {"seeds": {}, "relays": {"shortage": None}, "nodes": names}


def targets():
    return {name: {"files": {"/etc/ringrift/node.conf": "aa"}, "generation": "g1"} for name in NODES}


def requesting(*names):
    """Return `targets` in which the operator has changed a setting of these nodes, so their drift can't wait."""
    return {name: {**target, "asked": ["settings"] if name in names else []} for name, target in targets().items()}


def _run_settings(given):
    return {**SETTINGS, **{f"p2p_{name}": value for name, value in given.items() if f"p2p_{name}" in SETTINGS}}


def diagnose_only(observations, the_plan=None, the_cluster=None, unfiltered=None, with_notes=False, **given):
    """Return the diagnosis from exactly these observations. `given` has limits and fields of the context."""
    hosts = partial.cluster(the_cluster or cluster())
    context = completion.context({"targets": targets(), **given})._replace(unfiltered=unfiltered or {})
    planned, observed = completion.plan(the_plan or plan(), hosts), completion.observations(observations)
    result = _diagnosis.diagnose(hosts, planned, observed, _run_settings(given), context)
    return result if with_notes else {**result, "findings": healthy.without_notes(result["findings"])}


def diagnose(changed=None, the_plan=None, the_cluster=None, **settings):
    observations = {name: observation(name) for name in NODES}
    observations.update(changed or {})
    return diagnose_only(observations, the_plan, the_cluster, **settings)


def codes(result, node):
    return [item["code"] for item in result["findings"] if item["node"] == node]


def all_codes(result):
    return [item["code"] for item in result["findings"]]


def apply(rule, name, seen, host=None):
    """Return the findings of a rule for a cluster that consists of one node."""
    hosts = partial.cluster({"hosts": {name: {"name": name, "belongs": True, **(host or {})}}, "voters": []})
    context = completion.context({})
    return list(rule(_view.build(hosts, completion.plan({}, hosts), {name: seen}, SETTINGS, context)))
