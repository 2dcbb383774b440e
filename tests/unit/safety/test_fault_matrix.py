# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All cells of the fault matrix without a fault, and a seeded sample of those with one. `make faults` runs them all."""

from __future__ import annotations

import random

import pytest
from ansible_collections.ringrift.p2p.tests.simulation import fault_matrix

FAULTS_PER_CELL = 2


@pytest.mark.parametrize("cell", fault_matrix.cells_without_fault(), ids=str)
def test_the_operation_completes_and_no_fault_does_harm(cell):
    sample = random.Random(str(cell)).sample(fault_matrix.cells_with_fault(cell), FAULTS_PER_CELL)
    violations = {str(chosen): fault_matrix.play(chosen)[1] for chosen in (cell, *sample)}
    assert not any(violations.values()), violations
