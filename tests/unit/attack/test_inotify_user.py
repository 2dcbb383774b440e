# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A user with inotify beside the modules that work below the user's folder as root: the short form."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ATTACK = Path(__file__).resolve().parents[2] / "lab" / "attack"


@pytest.mark.skipif(os.geteuid() != 0, reason="acts as another user, which only root can")
def test_who_is_told_of_each_touch_gets_nothing_of_roots():
    words = [sys.executable, str(ATTACK / "inotify_user.py"), "--rounds", "60"]
    done = subprocess.run(words, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    found = json.loads(done.stdout)
    assert found["changed"] == [] and found["told"] == 0 and found["broken"] == []
    # It was a fight, over modules that do their work where they are let.
    assert found["swaps"] > 20 and sum(found["rounds"].values()) == 60
    assert all(found["done"].values()), found
