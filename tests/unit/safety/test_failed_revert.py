# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run does and reports if a step of its revert keeps failing."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tests.simulation.fault_matrix import Cell, play
from ansible_collections.ringrift.p2p.tests.simulation.module_calls import KEEPS_FAILING, Fault


@pytest.mark.parametrize("method", ["by hand", "on-start script"])
def test_the_previous_command_is_started_directly_if_its_usual_start_keeps_failing(method):
    cell = Cell(method, "setting that prevents startup", None, Fault("Original.launch", 1, KEEPS_FAILING))
    run, violations = play(cell)
    assert violations == [] and run.node.serving.generation is None
    assert "could not start the previous orchestrator's command: injected failure" in run.lines
    assert "started the previous orchestrator's command outside any service manager, without a log" in run.lines


@pytest.mark.parametrize("operation", ["setting that prevents startup", "setting that prevents joining"])
@pytest.mark.parametrize("job", [None, "restart"])
def test_a_supervisor_that_cannot_be_restored_is_reported(operation, job):
    run, violations = play(Cell("supervisor", operation, job, Fault("Watchdogs.restore", 1, KEEPS_FAILING)))
    assert violations == [] and "could not restore the watchdogs: injected failure" in run.lines
