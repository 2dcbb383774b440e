# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import tempfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.privileges import Actor

# No account has these IDs on any machine that runs the tests.
USER = Actor(54321, 54321)
OTHER = Actor(54322, 54322)


@pytest.fixture
def user():
    """Return an unprivileged user as whom root can act."""
    if os.geteuid() != 0:
        pytest.skip("acting as another user needs root")
    return USER


@pytest.fixture
def other_user(user):
    """Return a second unprivileged user."""
    return OTHER


@pytest.fixture
def ground():
    """Create a root-owned folder that everyone may enter, unlike pytest's own."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield Path(os.path.realpath(folder))


@pytest.fixture
def home(ground, user):
    """Create a folder that the user owns, below a root-owned one."""
    path = ground / "home"
    path.mkdir()
    os.chown(path, *user)
    return path


@pytest.fixture
def vault(ground):
    """Create a file that only root may read."""
    path = ground / "vault"
    path.write_bytes(b"root's secret")
    path.chmod(0o600)
    return path
