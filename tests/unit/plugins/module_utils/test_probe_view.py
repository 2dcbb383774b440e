# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node counts as responding when it misses its latest sample."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import probe, view


@pytest.mark.parametrize(("name", "responds"), [("a", True), (None, True), ("container-label", False)])
def test_a_missed_sample_does_not_hide_a_wrong_name(name, responds):
    statuses = [{"node_id": name, "role": "follower"}] * 2 + [None]
    samples = [view.reduce_sample({"time": float(second), "status": body}) for second, body in enumerate(statuses)]
    assert probe.build_view(probe.ObserverWatch("a", ["a", "b"], 10.0), samples)["answers"] is responds
