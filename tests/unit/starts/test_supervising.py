# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of a node's watchdogs run its orchestrator."""

from __future__ import annotations

import os
import subprocess

from ansible_collections.ringrift.p2p.plugins.module_utils._starts import watchdog_detection


def test_an_ancestor_and_the_line_that_starts_it_supervise_but_a_sibling_does_not():
    children = [subprocess.Popen(["sleep", "60"]) for _child in range(2)]
    try:
        parent = {"kind": "process", "name": "p2p_supervisor.py", "pid": os.getpid()}
        sibling = {"kind": "process", "name": "p2p_watchdog.py", "pid": children[1].pid}
        lines = [{"kind": "cron", "name": watchdog["name"]} for watchdog in (parent, sibling)]
        assert watchdog_detection.supervisors([*lines, parent, sibling], children[0].pid) == [parent, lines[0]]
    finally:
        for child in children:
            child.kill()
            child.wait()
