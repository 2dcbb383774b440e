# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a machine without an orchestrator reports, and what a checkout reports about its origin."""

from __future__ import annotations

import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import empty_machine, software, startup_probes
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import BASE_PYTHON, UNFINISHED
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
    expected = {"url": reported, "has_credential": url != reported, "subfolder": "ai-service", "required_python": ""}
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
        "pythons": [],
        "is_unfinished": True,
        "unknown_files": [],
    }


def test_the_probe_works_without_ssl_which_a_check_does_not_load(tmp_path):
    program = f"""
import sys
sys.modules["ssl"] = None
from {empty_machine.__package__} import empty_machine, observed_node
empty_machine.probe(observed_node.ObservedNode({{"node_id": "new"}}, observed_node.Files({str(tmp_path)!r})))
"""
    subprocess.run([sys.executable, "-c", program], check=True, env={"PYTHONPATH": ":".join(sys.path)})


def test_a_release_candidate_is_reported_as_one():
    program = f"import sys; sys.version_info = (3, 11, 0, 'candidate', 1){empty_machine.installed._PYTHON_PROGRAM}"
    assert '"3.11.0rc1"' in subprocess.check_output([sys.executable, "-c", program], text=True)


def test_an_installation_that_the_operator_has_finished_and_started_is_not_continued(tmp_path):
    for name, moment in ((UNFINISHED, 1000), ("ai-service/p2p_state", 2000)):
        (tmp_path / name).mkdir(parents=True)
        os.utime(tmp_path / name, (moment, moment))
    node = ObservedNode({"node_id": "new"}, Files("/"))
    node.path = f"{tmp_path}/ai-service"
    assert not empty_machine.is_unfinished(node)
    os.utime(tmp_path / UNFINISHED, (3000, 3000))
    assert empty_machine.is_unfinished(node)


def test_every_interpreter_is_reported_and_the_operators_comes_first(tmp_path):
    paths = ["/srv/python", "/usr/bin/python3", "/opt/conda/bin/python", "/usr/bin/python3.12"]
    for path in (tmp_path / name[1:] for name in [*paths, "/usr/bin/python3.12-config"]):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("#!/bin/sh\necho '{}'\n")
        path.chmod(0o755)
    found = empty_machine.probe(ObservedNode({"node_id": "new", "python": "/srv/python"}, Files(str(tmp_path))))
    assert [python["path"] for python in found["pythons"]] == paths


def test_the_environment_of_an_installation_wins_over_the_one_that_was_its_base(tmp_path):
    for path in (tmp_path / "conda/bin/python", tmp_path / "ai-service/venv/bin/python"):
        path.parent.mkdir(parents=True)
        path.touch(0o755)
    node = ObservedNode({"node_id": "new", "venv_activate": "source /conda/bin/activate"}, Files(str(tmp_path)))
    node.path = "/ai-service"
    assert software.interpreter(node) == "/conda/bin/python"
    (tmp_path / "ai-service/venv" / BASE_PYTHON).write_text("/conda/bin/python\n")
    assert software.interpreter(node) == "/ai-service/venv/bin/python"


@pytest.mark.parametrize("change", [None, "listens", "is_set_up", "is_foreign"])
def test_what_the_auto_deployer_starts_on_a_new_node_is_no_orchestrator(tmp_path, change):
    listener = "0: 01094064:2242 00000000:0000 0A 0:0 0:0 0 0 0 7"
    files = {
        f"ai-service/{SCRIPT}": "",
        f"ai-service/venv/{'other' if change == 'is_foreign' else BASE_PYTHON}": "/usr/bin/python3",
        "proc/net/tcp": listener if change == "listens" else "",
        f"etc/ringrift/{'command' if change == 'is_set_up' else 'other'}": "",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    node = ObservedNode({"node_id": "new", "path": "/ai-service"}, Files(str(tmp_path)))
    node.main = {"kind": "orchestrator", "pid": 7, "argv": ["python", SCRIPT], "cwd": "/ai-service"}
    node.processes = [node.main]
    startup_probes.ignore_deployed_process(node)
    assert (bool(node.main), bool(node.processes)) == (change is not None, change is not None)


@pytest.mark.parametrize(("kind", "is_same"), [("virtiofs", True), ("ext4", False)])
def test_two_machines_recognize_one_folder_on_a_shared_volume(tmp_path, kind, is_same):
    (tmp_path / "proc/self").mkdir(parents=True)
    (tmp_path / "proc/sys/kernel/random").mkdir(parents=True)
    (tmp_path / "volume").mkdir()
    device = tmp_path.stat().st_dev
    (tmp_path / "proc/self/mountinfo").write_text(f"1 1 {os.major(device)}:{os.minor(device)} / / rw - {kind} a rw")

    def identify(boot_id, path):
        (tmp_path / "proc/sys/kernel/random/boot_id").write_text(boot_id)
        node = ObservedNode({"node_id": "new"}, Files(str(tmp_path)))
        node.path = path
        return empty_machine.folder_id(node)

    assert (identify("first", "/volume/a/ai-service") == identify("second", "/volume/a/ai-service")) == is_same
    assert identify("first", "/volume/a/ai-service") != identify("first", "/volume/b/ai-service")
