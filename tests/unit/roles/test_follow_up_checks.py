# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks that follow the first observation if a run is limited to some nodes."""

from __future__ import annotations

import json

import pytest
from ansible_collections.ringrift.p2p.tools.bench import fake_nodes


@pytest.mark.slow
def test_a_heartbeat_wait_that_is_not_needed_is_skipped_without_an_error(tmp_path):
    nodes, playbook = fake_nodes.Nodes(tmp_path, 5), tmp_path / "own.yml"
    playbook.write_text(json.dumps([{"hosts": "lambda", "gather_facts": False, "roles": ["ringrift.p2p.lambda"]}]))
    output = nodes.run("playbook", str(playbook), "--check")["output"]
    assert "look_closer.yml" in output
    assert " ignored=0 " in output, output
