# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rollback or a removal notices that it would enable Raft again, although the node runs without it until then."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._hosts_file import _parser
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan import _leader_rollback
from ansible_collections.ringrift.p2p.tests.support import partial
from ansible_collections.ringrift.p2p.tests.support.failover_cluster import MAC, NEW, VOTERS, Cluster, hosts

OFF, ON = ({"RINGRIFT_RAFT_ENABLED": value} for value in ("false", "true"))
UNIT, SETTINGS = "/etc/systemd/system/ringrift-p2p.service", "/etc/ringrift/p2p.conf"
MANAGED_DROP_IN = f"{UNIT}.d/zz-ringrift-p2p.conf"


def mechanism(kind, location, environment=OFF, name="ringrift-p2p.service"):
    return {"kind": kind, "location": location, "name": name, "active": True, "environment": environment}


# A node reports the managed variables for everything that runs the managed start script, and for the process.
PROCESS = mechanism("process", "pid 282", name=None)
WITH_SYSTEMD = [mechanism("unit", UNIT), mechanism("drop_in", MANAGED_DROP_IN, {}), PROCESS]
OWN_DROP_IN = mechanism("drop_in", f"{UNIT}.d/override.conf")
CASES = {
    "a unit": (WITH_SYSTEMD, [], True),
    "supervisord": ([mechanism("supervisord", "/etc/supervisord.conf", name="p2p"), PROCESS], [], True),
    "an on-start script": ([mechanism("on_start", "/root/onstart.sh", name="onstart.sh"), PROCESS], [], True),
    "the managed file in a unit": ([*WITH_SYSTEMD, mechanism("environment_file", SETTINGS)], [], True),
    "an own drop-in": ([*WITH_SYSTEMD, OWN_DROP_IN], [], False),
    "an own environment file": ([*WITH_SYSTEMD, mechanism("environment_file", "/etc/default/p2p")], [], False),
    "a drop-in of a unit that is removed": ([*WITH_SYSTEMD, OWN_DROP_IN], [UNIT], True),
    "files that disagree": ([*WITH_SYSTEMD, OWN_DROP_IN, mechanism("drop_in", f"{UNIT}.d/z.conf", ON)], [], True),
}


@pytest.mark.parametrize(("mechanisms", "also_removed", "is_enabled"), CASES.values(), ids=CASES)
def test_only_a_file_of_the_nodes_own_unit_keeps_raft_off(mechanisms, also_removed, is_enabled):
    observation = Cluster().with_raft()[NEW]
    observation["written"]["environment"], observation["start_mechanisms"] = OFF, mechanisms
    preview = {
        "previous": "generation",
        "files": [{"path": path, "action": "removed"} for path in (SETTINGS, MANAGED_DROP_IN, *also_removed)],
        "restores": {"variables": None, "sets_coordinator": False, "hosts_file": False},
    }
    cluster = _parser.parse(hosts(MAC).encode(), "hosts.yaml")

    restored = _leader_rollback.restored_leadership({NEW: preview}, {NEW: observation}, cluster, frozenset({MAC}), None)

    assert restored.second_leaders == ({NEW: "Raft would be enabled on it again"} if is_enabled else {})


def second_leaders(observations, also_removed=()):
    """Return the nodes that the removal of NEW's managed files would make second leaders."""
    observations[NEW]["written"]["environment"], observations[NEW]["start_mechanisms"] = OFF, WITH_SYSTEMD
    preview = {
        "previous": "generation",
        "files": [{"path": path, "action": "removed"} for path in (SETTINGS, MANAGED_DROP_IN, *also_removed)],
        "restores": {"variables": None, "sets_coordinator": False, "hosts_file": False},
    }
    cluster = _parser.parse(hosts(MAC).encode(), "hosts.yaml")
    observations = {name: partial.observation(item) for name, item in observations.items()}
    restored = _leader_rollback.restored_leadership({NEW: preview}, observations, cluster, frozenset({MAC}), None)
    return list(restored.second_leaders)


def test_a_node_that_a_run_has_installed_keeps_raft_off_unless_the_operator_starts_it():
    observation = Cluster().with_raft()[NEW]
    assert second_leaders({NEW: observation}, [UNIT]) == [NEW]
    observation["orchestrator"]["base_python"] = "/usr/bin/python3"
    assert second_leaders({NEW: observation}, [UNIT]) == []
    assert second_leaders({NEW: observation}) == [NEW]


@pytest.mark.parametrize(("count", "expected"), [(3, []), (2, [NEW])])
def test_raft_may_return_to_fewer_voters_than_a_quorum(count, expected):
    cluster = Cluster().with_raft()
    for name in VOTERS[-count:]:
        cluster[name]["written"]["environment"] = OFF
    assert second_leaders({name: cluster[name] for name in VOTERS}) == expected
