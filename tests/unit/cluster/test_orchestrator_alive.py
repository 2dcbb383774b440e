# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that checks a restarted process, against a real one."""

from __future__ import annotations

import os
import signal

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import procfs
from ansible_collections.ringrift.p2p.plugins.module_utils._service import alive
from ansible_collections.ringrift.p2p.plugins.modules import orchestrator_alive

pytestmark = pytest.mark.slow


def test_a_process_is_recognized_by_its_start_time_and_its_response(cluster, run_module, monkeypatch):
    nodes = cluster("a")
    pid, port = nodes.processes["a"].pid, nodes.ports["a"]
    ticks = procfs.start_ticks(pid)
    monkeypatch.setattr(alive, "RESPONSE_SECONDS", 3.0)

    def check(start_ticks=ticks):
        result = run_module(orchestrator_alive, manager="on_start", port=port, pid=pid, start_ticks=start_ticks)
        return result["running"], result["responds"]

    assert check() == (True, True)
    assert check(ticks - 1) == (False, False)
    os.kill(pid, signal.SIGSTOP)
    try:
        assert check() == (True, False)
    finally:
        os.kill(pid, signal.SIGCONT)
    nodes.stop("a")
    assert check() == (False, False)


def test_without_a_request_an_exit_is_still_noticed(cluster, run_module):
    nodes = cluster("a")
    pid = nodes.processes["a"].pid
    options = {"manager": "on_start", "port": nodes.ports["a"], "pid": pid, "start_ticks": procfs.start_ticks(pid)}

    result = run_module(orchestrator_alive, check_response=False, **options)
    assert result["running"] and "responds" not in result
    nodes.stop("a")
    assert not run_module(orchestrator_alive, check_response=False, **options)["running"]
