# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A worker has a copy of the coordinator's `.env.local`, which makes the earliest RingRift a second leader."""

from __future__ import annotations

import os
import sys

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import broken
import containers
import topology
from typed import run

WORKER = "hetzner-cpu3"
PATH = f"{topology.nodes(topology.load())[WORKER].path}/.env.local"


def test_a_run_disables_the_variable_keeps_the_other_lines_and_restarts_the_worker():
    containers.execute(WORKER, "tee", PATH, stdin=broken.ENV_LOCAL.encode())
    done = run("ansible-playbook playbooks/stabilize.yml")
    assert done.status == 0, done.said[-8000:]
    line = "RINGRIFT_IS_COORDINATOR=true"
    assert containers.execute(WORKER, "cat", PATH) == broken.ENV_LOCAL.replace(line, f"# ringrift.p2p disabled: {line}")
    assert [restart["node"] for restart in done.report["restarts"]] == [WORKER], done.said[-8000:]
