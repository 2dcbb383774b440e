# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._locks import content
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _node_code

pytestmark = pytest.mark.slow

SCRIPT = Path(__file__).resolve().parent / "race" / "p2p_orchestrator.py"
# Files in memory make the rounds quick, so that more of them collide.
MEMORY = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None


@pytest.mark.parametrize(("order", "rounds"), [("flock-first", 2000), ("claim-first", 400)])
def test_starts_and_cleanups_at_the_same_time_leave_one_owner(order, rounds):
    with tempfile.TemporaryDirectory(dir=MEMORY) as folder:
        program = Path(folder) / "lock_guard.pyz"
        program.write_bytes(_node_code.lock_guard())
        done = subprocess.run(
            [sys.executable, str(SCRIPT), str(program), folder, order, str(rounds)],
            stdout=subprocess.PIPE,
            encoding="utf-8",
            check=True,
            timeout=3600,
        )
    result = json.loads(done.stdout)
    assert result["wrong"] == []
    assert sum(result["counts"].values()) == rounds
    assert result["counts"]["owned"] > rounds // 10
    assert result["left"] == [[content.CLAIM, "free"], [content.ORCHESTRATOR_LOCK, "free"]]
    assert result["files"] == sorted([content.CLAIM, content.ORCHESTRATOR_LOCK])
    assert result["kept"] > 10
