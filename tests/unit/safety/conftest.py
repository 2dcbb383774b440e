# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixtures of the tests that declare trainings. Their files skip themselves without root's rights."""

import pytest


@pytest.fixture
def scene():
    # Only root can import the simulator.
    from ansible_collections.ringrift.p2p.tests.support import training_scene

    with training_scene.protected_cluster() as found:
        yield found


@pytest.fixture
def started(scene):
    """The training has finished two iterations, which a check has saved."""
    scene.start()
    return scene


@pytest.fixture
def life():
    """The operator has rented one empty machine, and has no cluster."""
    from ansible_collections.ringrift.p2p.tests.simulation.sequences import rentals

    with rentals.without_cluster() as found:
        yield found


@pytest.fixture
def trains(life):
    """That machine has finished two of the training's iterations, which the scheduled check has saved."""
    life.start()
    return life


@pytest.fixture
def life_in_cluster():
    """A worker of a cluster has finished two iterations, which the scheduled check has saved."""
    from ansible_collections.ringrift.p2p.tests.simulation.sequences import rentals

    with rentals.in_cluster(2) as found:
        found.start()
        yield found
