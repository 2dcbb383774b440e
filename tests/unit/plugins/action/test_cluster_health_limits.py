# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node can't make the wait for a healthy cluster last forever."""

from __future__ import annotations

import time
import types

from ansible_collections.ringrift.p2p.plugins.action import cluster_health


def test_a_node_that_never_finishes_its_response_fails_the_wait(monkeypatch):
    monkeypatch.setattr(cluster_health, "TIME_MARGIN", 0.1)
    monkeypatch.setattr(cluster_health.DirectAction, "run_module", lambda *_arguments: time.sleep(30))
    action = object.__new__(cluster_health.ActionModule)
    action._play_context = types.SimpleNamespace(remote_addr="a")
    arguments = {"endpoints": {"a": ["127.0.0.1:1"]}, "voters": ["a"], "interval": 0.1, "timeout": 0.2, "stable_for": 0}
    result = action.run_module(arguments, {})
    assert result["failed"] and "a can't report on the cluster: it sent no complete response" in result["msg"]
