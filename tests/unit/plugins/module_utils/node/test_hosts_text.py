# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which changes to a hosts file affect a node."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import hosts_digest

TEXT = """\
p2p_voters: [a, b]
hosts:
  a:
    ssh_host: 192.0.2.1

    role: coordinator
  "b":
    ssh_host: 192.0.2.2
    role: gpu_selfplay
"""


@pytest.mark.parametrize(
    ("before", "after", "concerned"),
    [
        ("role: coordinator", "role: backbone", ["a"]),
        ("role: gpu_selfplay", "role: gpu_selfplay\n    nat_blocked: true", ["b"]),
        ("192.0.2.2", "192.0.2.3", ["a", "b"]),
        ("[a, b]", "[a]", ["a", "b"]),
    ],
)
def test_only_some_corrections_concern_all_nodes(before, after, concerned):
    changed = TEXT.replace(before, after)
    assert [
        name for name in "ab" if hosts_digest.digest_for(name, TEXT) != hosts_digest.digest_for(name, changed)
    ] == concerned


def test_the_preferred_leader_is_read_as_yaml_would():
    for line in ("preferred_leader: mac", "preferred_leader: 'mac'  # at home", '"preferred_leader" : "mac"\r'):
        assert hosts_digest.preferred_leader(f"hosts: {{}}\n{line}\n") == "mac"
    for line in ("preferred_leader:", "preferred_leader: null", "# preferred_leader: mac", "  preferred_leader: mac"):
        assert hosts_digest.preferred_leader(f"{line}\nhosts: {{}}\n") is None
