# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real processes of RingRift's other services, and their files."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import model_copy, training_services
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import services, storage, work_folders
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift import layout


@pytest.fixture
def node(tmp_path, monkeypatch):
    monkeypatch.setattr(work_folders, "VOLUMES", ())
    (tmp_path / "scripts").mkdir()
    (tmp_path / layout.TRAINING_LOOP).write_text("import os, time\nif os.fork(): print(flush=True)\ntime.sleep(600)\n")
    (tmp_path / layout.LOOP_SUPERVISOR).write_text("sh -c 'echo; exec sleep 600'; true\n")
    observed = ObservedNode({"node_id": "a"}, Files(home=str(tmp_path / "home")))
    observed.folder = str(tmp_path)
    return observed


@contextlib.contextmanager
def started(node, *words):
    """Yield a process once it has printed that its child runs."""
    with subprocess.Popen(words, cwd=node.folder, stdout=subprocess.PIPE, start_new_session=True) as process:
        try:
            assert process.stdout.readline()
            yield process
        finally:
            os.killpg(process.pid, signal.SIGKILL)


def of_checkout(node):
    return [service for service in services.probe(node) if service["uses_checkout"]]


@pytest.mark.parametrize(
    ("words", "folder", "metrics"),
    [
        ([layout.TRAINING_LOOP], layout.WORK_FOLDER, f"{layout.WORK_FOLDER}/metrics.jsonl"),
        ([layout.TRAINING_LOOP, "--work-dir=a b"], "a b", "a b/metrics.jsonl"),
        (["-um", "scripts.minimal_alphazero_loop", "--work-dir", "w", "--log-file", "m.jsonl"], "w", "m.jsonl"),
    ],
)
def test_the_work_folder_is_read_from_the_process(node, tmp_path, words, folder, metrics):
    (tmp_path / folder).mkdir(parents=True)
    (tmp_path / folder / layout.PROGRESS).write_text('{"iteration": 3, "sta')
    with started(node, sys.executable, *words) as process:
        (service,) = of_checkout(node)
        assert training_services.using(node.folder) == [process.pid]
        assert not training_services.using(f"{node.folder}-other")
    assert (service["pid"], service["work"]["iteration"]) == (process.pid, None)
    assert (service["work"]["path"], service["work"]["metrics_path"]) == (
        f"{tmp_path}/{folder}",
        f"{tmp_path}/{metrics}",
    )


def test_a_supervisor_between_two_starts_holds_the_code(node):
    with started(node, "bash", layout.LOOP_SUPERVISOR, "--", "python", layout.TRAINING_LOOP) as process:
        assert [(service["pid"], service["is_active"]) for service in of_checkout(node)] == [(None, True)]
        assert of_checkout(node)[0]["work"]["command"] == ["python", layout.TRAINING_LOOP]
        assert training_services.using(node.folder) == [process.pid]


def test_a_stopped_unit_gets_its_remembered_folder_and_its_last_lines(node, tmp_path):
    (tmp_path / "unit").write_text(f"[Service]\nStandardOutput=append:{tmp_path}/log\n")
    (tmp_path / "log").write_text("ERROR: no memory\n" + "done\n" * 5 + "API_KEY=not-for-the-chat\n")
    start = f"{{ path=python ; argv[]=python {tmp_path}/{layout.TRAINING_LOOP} --work-dir ${{DIR}} }}"
    node.units = {"t.service": {"ExecStart": start, "FragmentPath": f"{tmp_path}/unit", "UnitFileState": "enabled"}}
    node.parameters["loops"] = [{"path": node.folder, "metrics_path": f"{tmp_path}/log", "unit": "t.service"}]
    (service,) = of_checkout(node)
    assert (service["is_enabled"], service["work"]["path"]) == (True, node.folder)
    assert service["last_lines"][:2] == ["ERROR: no memory", "done"]
    assert "not-for-the-chat" not in str(service)


def test_a_file_that_is_being_written_is_not_copied(tmp_path):
    path = tmp_path / "best.pth"
    with path.open("wb"), pytest.raises(OSError, match="writes it"):
        model_copy.inspect(str(path), path.stat().st_mtime)
    with path.open("rb"):
        assert model_copy.inspect(str(path), path.stat().st_mtime)["size"] == 0


def folders(node, tmp_path):
    found = (service["work"] for service in services.probe(node))
    return [work for work in found if work and work["path"].startswith(str(tmp_path))]


def add_folder(path):
    (path / "models").mkdir(parents=True)
    (path / layout.BEST_NETWORK).write_text("a network")
    (path / layout.METRICS).write_text('{"iteration": 7}\n{"iteration": 8, "to')


def test_a_stopped_unit_names_its_folder_in_its_settings(node, tmp_path):
    add_folder(tmp_path / "far/from/any search")
    (tmp_path / "training.conf").write_text('DIR="far/from/any search"\n')
    start = f"{{ path=python ; argv[]=python {layout.TRAINING_LOOP} --work-dir ${{DIR}} ; ignore_errors=no }}"
    settings = {"EnvironmentFiles": f"{tmp_path}/training.conf (ignore_errors=no)", "WorkingDirectory": node.folder}
    (tmp_path / "unit").write_text(f"[Service]\nStandardOutput=append:{tmp_path}/log\n")
    node.units = {"t.service": {"ExecStart": start, "FragmentPath": f"{tmp_path}/unit", **settings}}
    (work,) = folders(node, tmp_path)
    assert (work["path"], work["finished"]) == (f"{tmp_path}/far/from/any search", 7)
    assert work["command"][-2:] == ["--work-dir", "far/from/any search"]


def test_each_folder_on_the_disk_is_found_once(node, tmp_path):
    for name in ("data/runs/hex8", "home/lane", "data/without_records"):
        add_folder(tmp_path / name)
    (tmp_path / "data/without_records" / layout.METRICS).unlink()
    (tmp_path / "home/link").symlink_to(tmp_path / "data/runs/hex8")
    assert [work["path"] for work in folders(node, tmp_path)] == [f"{tmp_path}/data/runs/hex8", f"{tmp_path}/home/lane"]


def test_a_failed_training_is_read_from_the_stage(node, tmp_path):
    add_folder(tmp_path / "data/lane")
    (tmp_path / "data/lane" / layout.PROGRESS).write_text(
        '{"iteration": 8, "stage": "training_failed", "error": "  in main\\nOOM\\n"}'
    )
    assert folders(node, tmp_path)[0]["discarded"] == {"iteration": 8, "stage": "training", "error": "OOM"}


def test_a_full_disk_names_the_work_folder(node, tmp_path, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: (100, 95, 5))
    add_folder(tmp_path / "data/lane")
    node.path, node.observation["services"] = node.folder, services.probe(node)
    assert f"{tmp_path}/data/lane" in storage.disk(node)["folders"]
