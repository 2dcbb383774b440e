# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A restart does not begin once its run has been cancelled or paused, and one that has begun is completed."""

from __future__ import annotations

import os
import signal
import socket

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import pause
from ansible_collections.ringrift.p2p.plugins.module_utils._service import options
from ansible_collections.ringrift.p2p.plugins.module_utils._service.operation import StepFailure
from ansible_collections.ringrift.p2p.plugins.module_utils._service.restart_with_fallback import RestartWithFallback
from ansible_collections.ringrift.p2p.plugins.module_utils._service.run_check import RunCheck
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.simulation.module_calls import STARTUP_METHODS, ModuleCalls

PAUSE = {"who": "anna", "why": "hands off", "since": "2026-01-25T03:00:00Z"}


def socket_pair():
    return [end.detach() for end in socket.socketpair()]


@pytest.mark.parametrize("connect", [os.pipe, socket_pair, os.openpty])
def test_a_closed_connection_cancels_the_restart(connect):
    controller, module = connect()
    check = RunCheck(options.with_defaults(node_id="a"), module)
    check()
    os.close(controller)
    with pytest.raises(StepFailure, match="a is not restarted: the run was cancelled"):
        check()
    os.close(module)


def test_a_hangup_cancels_the_restart_without_killing_the_module():
    check, handler = RunCheck(options.with_defaults(node_id="a")), signal.getsignal(signal.SIGHUP)
    try:
        check.survive_hangup()
        signal.raise_signal(signal.SIGHUP)
    finally:
        signal.signal(signal.SIGHUP, handler)
    with pytest.raises(StepFailure, match="cancelled"):
        check()


def test_only_a_new_pause_stops_the_restart_of_a_run(tmp_path):
    def check(**given):
        RunCheck(options.with_defaults(node_id="a", **given), pause_path=str(tmp_path / "paused.json"))()

    check(check_pause=True)
    pause.write(str(tmp_path / "paused.json"), PAUSE)
    # The operator's own playbook may restart a node during a pause.
    check()
    check(check_pause=True, ended_pause=PAUSE)
    for ended in (None, {**PAUSE, "since": "2026-01-01T00:00:00Z"}):
        with pytest.raises(StepFailure, match="runs are paused by anna: hands off"):
            check(check_pause=True, ended_pause=ended)


def restart(node, generation, is_cancelled):
    def check_run():
        if is_cancelled():
            raise StepFailure("lease", "cancelled")

    simulated.Store(node).present(generation)
    run = ModuleCalls(node, busy="wait")
    parameters = run.parameters(expected_generation=generation, on_failure="revert", watchdogs="pause")
    return RestartWithFallback(parameters, run.local_node()).run(check_run)


@pytest.mark.parametrize("method", STARTUP_METHODS)
def test_a_run_that_is_cancelled_at_any_time_before_the_stop_changes_no_process(method):
    for allowed_checks in (0, 1):
        node, checks = simulated.SimulatedNode(**STARTUP_METHODS[method]), iter(range(allowed_checks))
        before = node.serving
        assert restart(node, "first", lambda checks=checks: next(checks, None) is None)["failed_at"] == "lease"
        assert node.serving is before and {watchdog.state for watchdog in node.watchdogs} <= {"active"}


def test_a_cancelled_run_stops_waiting_for_jobs():
    node = simulated.SimulatedNode(own_service="systemd")
    node.add_job()
    assert restart(node, "first", lambda: node.time > 12)["failed_at"] == "lease"
    assert node.time < 20 and not node.stops


@pytest.mark.parametrize(("generation", "afterwards"), [("first", "first"), (simulated.CRASHES, None)])
def test_a_restart_that_has_begun_is_completed_with_its_fallback(generation, afterwards):
    node = simulated.SimulatedNode(own_service="systemd")
    restart(node, generation, lambda: node.stops > 0)
    assert node.stops and node.serving.generation == afterwards
