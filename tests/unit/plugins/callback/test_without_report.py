# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks that write no report print their result and nothing else."""

from __future__ import annotations

import pytest
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes

pytestmark = pytest.mark.slow
PAUSE = {"who": "me", "why": "a new rack", "since": "now"}


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    found = fake_nodes.Nodes(tmp_path_factory.mktemp("nodes"), 4)
    found.says("run_pause", {"pause": PAUSE, "done": []})
    return found


def run(nodes, playbook, *words):
    done = nodes.run("playbook", f"ringrift.p2p.{playbook}", *words)
    return done["status"], done["output"].strip().splitlines()


def test_a_pause_is_one_line(nodes):
    status, lines = run(nodes, "pause", "-e", "p2p_pause_reason=rack")
    assert status == 0 and len(lines) == 1 and "a new rack" in lines[0]


def test_a_refusal_is_one_line_too(nodes):
    status, lines = run(nodes, "pause")
    assert status == 2 and len(lines) == 1 and "p2p_pause_reason" in lines[0]


def test_a_bundle_shows_its_path_and_contents(nodes):
    assert run(nodes, "diagnose")[0] == 0
    status, lines = run(nodes, "bundle")
    assert status == 0 and ".tar.gz" in lines[0] and not [line for line in lines if "TASK" in line or "RECAP" in line]
