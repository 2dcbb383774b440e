# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The released filters accept partial data, and do not turn what is unknown into a finding."""

from __future__ import annotations

from ansible_collections.ringrift.p2p.plugins.filter.cluster import FilterModule
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _changes
from ansible_collections.ringrift.p2p.plugins.plugin_utils._observation import _validation
from ansible_collections.ringrift.p2p.plugins.plugin_utils._released import _completion
from ansible_collections.ringrift.p2p.tests.unit.plugins.plugin_utils import healthy

FILTERS = FilterModule().filters()
TEXT = healthy.hosts_file(3).replace("ssh_user: root", "tailscale_ip: 100.64.0.1", 1)


def test_a_completed_observation_is_valid():
    given = {"node_id": "a", "service": {"manager": "none"}, "view": {"answers": True}}
    completed = _completion.observation(given)
    assert _validation.validate(completed, "a") == completed


def test_a_complete_observation_stays_as_it_is():
    observation = healthy.observation("a", ["b"], "a")
    assert _completion.observation(observation) == observation


def test_missing_keys_prove_nothing():
    cluster = FILTERS["cluster_file"](TEXT, "hosts.yaml")
    names = list(cluster["hosts"])
    seen = {name: {"view": healthy.view(name, names, names[0]), "service": {"watchdog": True}} for name in names}
    diagnosis = FILTERS["cluster_diagnosis"](cluster, {}, seen)
    assert diagnosis["findings"] == [] and diagnosis["healthy"]


def test_a_failure_keeps_its_cause_when_a_playbook_passes_its_message_on():
    jump = "\nkex_exchange_identification: Connection closed by remote host\nConnection closed by UNKNOWN port 65535"
    results = [
        {"unreachable": True, "msg": f"u@192.0.2.2: Permission denied (publickey).{jump}"},
        {"failed": True, "module_stdout": "", "rc": 1},
    ]
    for failure in map(_changes.connection_failure, results):
        assert failure.cause and _completion.failure(failure.message) == failure
