# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a machine without an orchestrator reports, and what a checkout reports about its origin."""

from __future__ import annotations

import os
import subprocess

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import empty_machine, software
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import UNFINISHED
from ansible_collections.ringrift.p2p.plugins.module_utils._release.repository import Repository
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import SCRIPT


@pytest.mark.parametrize(
    ("url", "reported"),
    [
        ("https://example.invalid/a.git", "https://example.invalid/a.git"),
        ("https://token@example.invalid/a.git", "https://example.invalid/a.git"),
        ("https://user:p@ss@example.invalid:8443/a.git?token=1", "https://example.invalid:8443/a.git"),
        ("ssh://git@example.invalid:22/a.git", "ssh://git@example.invalid:22/a.git"),
        ("git@example.invalid:a.git", "git@example.invalid:a.git"),
        ("file:///srv/a.git", "file:///srv/a.git"),
    ],
)
def test_a_credential_never_leaves_the_node(tmp_path, url, reported):
    subprocess.run(["git", "init", "--quiet", str(tmp_path)], check=True)
    repository = Repository(f"{tmp_path}/ai-service")
    assert empty_machine.origin(repository) is None
    repository.git("remote", "add", "origin", url)
    expected = {"url": reported, "has_credential": url != reported, "subfolder": "ai-service"}
    assert empty_machine.origin(repository) == expected


def test_an_unfinished_installation_is_no_orchestrator(tmp_path):
    script = tmp_path / "ringrift/ai-service" / SCRIPT
    script.parent.mkdir(parents=True)
    script.touch()
    (tmp_path / "ringrift" / UNFINISHED).mkdir()
    node = ObservedNode({"node_id": "new"}, Files(str(tmp_path)))
    node.path = node.folder = "/ringrift/ai-service"
    found = software.orchestrator(node)
    assert found["kind"] is None
    assert found["empty_machine"] == {
        "missing_programs": list(empty_machine.PROGRAMS),
        "python": None,
        "is_unfinished": True,
    }


def test_an_installation_that_the_operator_has_finished_and_started_is_not_continued(tmp_path):
    for name, moment in ((UNFINISHED, 1000), ("ai-service/p2p_state", 2000)):
        (tmp_path / name).mkdir(parents=True)
        os.utime(tmp_path / name, (moment, moment))
    node = ObservedNode({"node_id": "new"}, Files("/"))
    node.path = f"{tmp_path}/ai-service"
    assert not empty_machine.is_unfinished(node)
    os.utime(tmp_path / UNFINISHED, (3000, 3000))
    assert empty_machine.is_unfinished(node)


def test_the_interpreter_with_pytorch_is_preferred(tmp_path):
    for path, folder in (("usr/bin/python3", "null"), ("opt/conda/bin/python", '"/opt/conda/lib"')):
        (tmp_path / path).parent.mkdir(parents=True)
        (tmp_path / path).write_text(f"#!/bin/sh\necho '{{\"torch_folder\": {folder}}}'\n")
        (tmp_path / path).chmod(0o755)
    found = empty_machine.probe(ObservedNode({"node_id": "new"}, Files(str(tmp_path))))
    assert found["python"] == {"path": "/opt/conda/bin/python", "torch_folder": "/opt/conda/lib"}
