# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the desired state of one node."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_settings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _desired_nodes
from ansible_collections.ringrift.p2p.tests.support import healthy, partial

PEERS = ["203.0.113.60:8770", "203.0.113.40:8770"]
HOSTS_FILE = "hosts:\n  node: {note: '{{ never_rendered }}'}\n"


def host(**changes):
    return dict({"ssh_user": "root", "path": "~/ringrift", "port": 8770}, **changes)


def node(**changes):
    return dict(
        {
            "class": "outside",
            "peers": PEERS,
            "relay_peers": [],
            "relays": [],
            "prefer_public": False,
            "advertise_host": None,
            "coordinator": False,
            "hosts_digest": "d1",
        },
        **changes,
    )


def observation(**changes):
    return partial.observation({"machine": "x86_64", "python": healthy.PYTHON, **changes})


FIELD = {"path": "/opt/ring rift/ai-service", "kind": "field", "release": None, "interpreter": "/opt/venv/bin/python"}
FIELD_UNIT = {
    "kind": "unit",
    "location": "/etc/systemd/system/ringrift-p2p.service",
    "name": "ringrift-p2p.service",
    "active": True,
    "command": "/usr/bin/python scripts/p2p_orchestrator.py",
    "arguments": ["--node-id", "x", "--storage-type", "disk", "--peers", "10.0.0.1:8770", "--require-auth"],
    "environment": {
        "RINGRIFT_TIER": "two words",
        "RINGRIFT_IS_COORDINATOR": "true",
        "RINGRIFT_CLUSTER_AUTH_TOKEN": "********",
        "PATH": "/bin",
    },
}
CASES = {
    "voter": {
        "cluster": host(ssh_user="ubuntu", path="~/ringrift/ai-service"),
        "node": node(**{"class": "overlay"}, coordinator=True, advertise_host="203.0.113.70"),
        "observation": observation(),
    },
    "container": {
        "cluster": host(ssh_user=None, path=None),
        "node": node(relay_peers=PEERS[:1], prefer_public=True),
        "observation": observation(
            init="none",
            start_mechanisms=[
                {
                    "kind": "on_start",
                    "location": "/root/onstart.sh",
                    "name": "onstart.sh",
                    "active": True,
                    "arguments": [],
                    "environment": {},
                }
            ],
            coordinator_environment=[
                {"location": "/root/ringrift/.env.local", "line": 3, "value": "true", "effective": True},
                {"location": "/etc/cron.d/x", "line": 1, "value": "true", "effective": True},
            ],
        ),
    },
    "field": {
        "cluster": host(),
        "node": node(),
        "observation": observation(
            orchestrator=FIELD,
            start_mechanisms=[
                FIELD_UNIT,
                {
                    "kind": "unit",
                    "location": "/etc/systemd/system/my-p2p.service",
                    "name": "my-p2p.service",
                    "active": True,
                    "arguments": [],
                    "environment": {},
                },
                {
                    "kind": "drop_in",
                    "location": "/etc/systemd/system/ringrift-p2p.service.d/env.conf",
                    "name": "ringrift-p2p.service",
                    "active": True,
                    "command": None,
                    "environment": {"A": "b"},
                },
                {
                    "kind": "drop_in",
                    "location": "/etc/systemd/system/ringrift-p2p.service.d/limits.conf",
                    "name": "ringrift-p2p.service",
                    "active": True,
                    "command": None,
                    "environment": {},
                },
            ],
        ),
    },
    "adopted": {
        "cluster": host(),
        "node": node(),
        "observation": observation(
            orchestrator=FIELD,
            init="none",
            start_mechanisms=[{**FIELD_UNIT, "kind": "on_start", "location": "/root/onstart.sh", "name": "onstart.sh"}],
        ),
    },
    "field-container": {
        "cluster": host(),
        "node": node(),
        "observation": observation(
            orchestrator=FIELD,
            init="none",
            files={"/var/lib/ringrift-p2p/runtime/current/RELEASE.json": {"exists": False}},
        ),
    },
}


def made(name, case):
    """Return the desired state of a case's node as ``{wanted, generation, service}``, and the node itself."""
    given = case.get("vars", {})
    host = partial.host({"provider": case.get("provider", "other"), **case["cluster"]})
    seen, planned = partial.observation(case["observation"]), partial.node_plan(case["node"])
    own = _node_settings.node_settings(given, host, seen)
    node = _desired_nodes.class_for(seen)(name, own, planned, seen, HOSTS_FILE)
    wanted = node.generation
    service = dict(node.service(), path=own["path"], user=own["user"])
    return {"wanted": wanted, "generation": wanted["generation"], "service": service, "node": node}


def files(result):
    return {item["path"]: item for item in result["wanted"]["files"]}


def content(result, path):
    return files(result)[path]["content"]
