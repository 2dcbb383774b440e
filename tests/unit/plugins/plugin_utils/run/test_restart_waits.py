# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the controller waits for a node's jobs before a restart or a rollback, and keeps the node's cordon meanwhile."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import OutcomeStatus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.plan._cordon import RENEWAL_SECONDS
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _restart_node
from ansible_collections.ringrift.p2p.tests.support import acts

TRAINING = [{"kind": "training", "seconds": 60.0, "harm": "killed"}]
BUSY, FREE = {"jobs": TRAINING}, {"jobs": []}
SKIPPED = {"left": True, "changed": False, "awaited_jobs": TRAINING}
BACK = {"generation": "old", "expected": "older", "run": "r1", "state": "restarted"}
BACK.update(as_before=False, files_only=False, retain=["/etc/ringrift/keeper"])
SERVICE_FILES = {"/etc/systemd/system/ringrift-p2p.service": "[Service]"}
START, RESTART = "orchestrator_service started", "orchestrator_service restarted"
PROBE, RESTORE = "orchestrator_busy", "node_config rolled_back"
RENEW, LIFT = "orchestrator_cordon present", "orchestrator_cordon absent"


class Clock:
    """A clock that only advances during a sleep."""

    def __init__(self):
        self.now, self.sleeps = 1000.0, []

    def time(self):
        return self.now

    def sleep(self, seconds):
        self.sleeps.append(seconds)
        self.now += seconds


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    fake = Clock()
    monkeypatch.setattr(_restart_node, "time", fake)
    return fake


def restart(node, busy_wait, back=None, busy="wait", has_cordon=False):
    """Restart a node on which the plan has found jobs. Return its outcome, and the jobs that the operator has seen."""
    options = {"node_id": "a", "busy": busy, "busy_wait": busy_wait, "urgent": False}
    steps, shown = _restart_node.NodeRestart({**acts.WORK, "back": back}, node, node.check, options), []
    steps.expects_jobs, steps.has_cordon, steps.show_wait = True, has_cordon, shown.append
    steps.run()
    return steps.outcome, shown


@pytest.mark.parametrize(("preview", "service_files"), [({"service_files": SERVICE_FILES}, SERVICE_FILES), ({}, {})])
def test_a_rollback_checks_the_jobs_against_the_files_that_it_would_restore(preview, service_files):
    node = acts.Node({RESTORE: preview, PROBE: FREE})
    restart(node, 60.0, BACK)
    assert node.calls == [f"{RESTORE}?", PROBE, RESTORE, RESTART]
    assert node.given[0] == node.given[2]
    assert node.given[0]["retain"] == [*BACK["retain"], "token"]
    assert (node.given[1]["busy"], node.given[1]["service_files"]) == ("wait", service_files)


def test_a_rollback_restores_no_file_before_the_jobs_have_ended(clock):
    node = acts.Node({PROBE: [BUSY, BUSY, FREE]})
    outcome, shown = restart(node, 60.0, BACK)
    assert node.calls == [f"{RESTORE}?", PROBE, PROBE, PROBE, RESTORE, RESTART]
    assert (clock.sleeps, shown) == ([10.0, 10.0], [TRAINING, TRAINING])
    assert outcome.status is OutcomeStatus.DONE


@pytest.mark.parametrize(("busy", "sleeps"), [("wait", [10.0, 10.0, 0.5]), ("leave", [])])
def test_a_rollback_skips_a_node_that_stays_busy_and_leaves_its_files(clock, busy, sleeps):
    node = acts.Node({PROBE: BUSY})
    outcome, _shown = restart(node, 20.5, BACK, busy)
    assert RESTORE not in node.calls
    assert clock.sleeps == sleeps
    assert outcome.status is OutcomeStatus.SKIPPED
    cause = "its restart would harm a training"
    assert outcome.restart == {**SKIPPED, "left_cause": cause, "left_reason": cause}


@pytest.mark.parametrize(("busy_wait", "gate_waits"), [(25.0, [0.0, 15.0]), (10.0, [0.0])])
def test_the_gate_only_waits_for_the_rest_of_the_time(busy_wait, gate_waits):
    node = acts.Node({PROBE: [BUSY, FREE], RESTART: SKIPPED})
    restart(node, busy_wait, BACK)
    assert [given["busy_wait"] for given in node.given if "busy_wait" in given] == gate_waits


def test_check_mode_leaves_the_wait_to_the_gate():
    node = acts.Node({PROBE: BUSY}, check=True)
    restart(node, 20.0, BACK)
    assert node.calls == [RESTORE, RESTART]
    assert node.given[1]["busy_wait"] == 20.0


def test_a_restart_shows_and_reports_the_jobs_for_which_it_has_waited():
    outcome, shown = restart(acts.Node({START: [SKIPPED, {"left": True}, {}]}), 600.0)
    assert shown == [TRAINING, TRAINING]
    assert outcome.restart["awaited_jobs"] == TRAINING
    assert "waited" not in outcome.restart


@pytest.mark.parametrize(("busy", "waited"), [("wait", 70.0), ("leave", None)])
def test_a_skipped_node_reports_the_whole_wait(busy, waited):
    outcome, _shown = restart(acts.Node({START: SKIPPED}), 70.0, busy=busy)
    assert outcome.restart.get("waited") == waited


def test_a_long_wait_renews_the_cordon_in_time_and_no_more_often():
    node = acts.Node({PROBE: BUSY})
    restart(node, 2.5 * RENEWAL_SECONDS, BACK, has_cordon=True)
    assert node.calls.count(RENEW) == 2


@pytest.mark.parametrize(("response", "calls"), [({}, [START, LIFT]), (SKIPPED, [START])])
def test_a_restart_lifts_the_cordon_unless_it_has_skipped_the_node(response, calls):
    node = acts.Node({START: response})
    restart(node, 0.0, has_cordon=True)
    assert node.calls == calls
