# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs `watchdog_cases.py` in its own PID namespace, so that it can't pause the processes of other tests."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.tests.unit.isolation import isolated


@pytest.mark.slow
def test_watchdogs_and_launches_with_real_processes():
    cases = Path(__file__).with_name("watchdog_cases.py")
    command = [*isolated(), sys.executable, "-m", "pytest", "--capture=no", "--exitfirst", str(cases)]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=600)
    assert done.returncode == 0 and re.search(r"\b\d\d passed", done.stdout), done.stdout + done.stderr
