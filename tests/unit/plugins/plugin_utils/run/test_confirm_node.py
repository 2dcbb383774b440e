# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One check that a restarted node has stayed up."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import NodeOutcome, OutcomeStatus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._confirm_node import NodeConfirmation
from ansible_collections.ringrift.p2p.tests.support import acts

UP = {"running": True, "responds": True}
SILENT = {"running": True, "responds": False}
EXITED = {"running": False, "responds": False, "last_error": "KeyError: 'role'"}


class Clock:
    now = 40.0

    def time(self):
        return self.now

    def sleep(self, seconds):
        self.now += seconds


def confirm(responses, changes=("code",), wait=0.0):
    """Return the message of the failure, or None, and when the check ended."""
    node, clock = acts.Node({"orchestrator_alive": responses}), Clock()
    steps = NodeConfirmation({"service": acts.SERVICE, "changes": changes}, node, wait, 30.0, clock)
    steps.node, steps.outcome = "a", NodeOutcome(process={"pid": 7, "start_ticks": 70, "running_since": 0.0})
    steps.run()
    assert {(given["pid"], given["start_ticks"]) for given in node.given} == {(7, 70)}
    assert {given["check_response"] for given in node.given} == {bool(changes)}
    failure = steps.outcome.failure
    assert (steps.outcome.status is OutcomeStatus.DONE) == (not failure)
    return failure.get("msg"), clock.now


def test_the_check_follows_the_wait():
    assert confirm(UP, wait=15.0) == (None, 55.0)


@pytest.mark.parametrize("changes", [(), ("code",)])
def test_a_process_that_is_gone_is_a_failure_with_its_last_error(changes):
    assert confirm(EXITED, changes)[0] == "a did not stay up: it exited within 40 s of its start (KeyError: 'role')"


def test_a_stall_that_passes_is_no_failure_but_a_hang_with_new_code_is():
    assert confirm([SILENT, SILENT, UP]) == (None, 50.0)
    assert confirm(SILENT) == ("a did not stay up: it has not responded for 30 s", 70.0)
    assert confirm(SILENT, changes=()) == (None, 40.0)


def test_a_lost_connection_is_tried_again_and_only_stops_a_change():
    assert confirm([acts.GONE, acts.GONE, UP])[0] is None
    assert confirm(acts.GONE)[0] == "a could not be checked again after its restart (timed out)"
    assert confirm(acts.GONE, changes=())[0] is None


def test_a_plain_repair_is_confirmed_by_the_process_alone():
    assert confirm({"running": True, "last_error": None}, changes=()) == (None, 40.0)
