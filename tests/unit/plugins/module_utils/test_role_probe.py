# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which entry of RingRift's list of roles a node reports."""

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.managed_files import TRAINING_ROLES
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import process, software
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import launch, layout


@pytest.mark.parametrize(("variables", "entry"), [({}, "gh200-8"), ({launch.ROLES_VARIABLE: TRAINING_ROLES}, None)])
def test_the_list_does_not_apply_while_a_training_has_the_gpu(tmp_path, monkeypatch, variables, entry):
    files = {layout.SCRIPT: "", layout.ACCESS_POLICY: "", layout.ROLES_FILE: "nodes:\n  gh200-8: {role: evaluator}\n"}
    for name, text in files.items():
        (tmp_path / "ai-service" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "ai-service" / name).write_text(text)
    node = ObservedNode({"node_id": "lambda-gh200-8"}, Files(str(tmp_path)))
    node.path = node.folder = "/ai-service"
    monkeypatch.setattr(process, "environment", lambda _node: variables)
    assert software.orchestrator(node)["role_override"] == entry
