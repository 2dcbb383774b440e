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
