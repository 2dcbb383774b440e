# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node keeps the code of direct calls, and only runs it if it is the controller's."""

import base64
import json
import os
import subprocess
import sys
import types
import typing as t
import zlib
from pathlib import Path

import pytest
import yaml
from ansible_collections.ringrift.p2p.plugins.action import node_info, observe
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import bootstrap
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base import _module_output
from ansible_collections.ringrift.p2p.plugins.plugin_utils._desired import _direct_call, _node_code
from ansible_collections.ringrift.p2p.tests.support.stage_runs import ROOT

# The entry point records each of its runs.
SOURCE = "def run(parameters, _check):\n    print(file=open(parameters['log'], 'a'))\n    return {{'msg': {0!r}}}"


def packed(message: str) -> str:
    sources = {"ringrift_node/__init__.py": "", "ringrift_node/a.py": SOURCE.format(message)}
    sources["ringrift_node/b.py"] = sources["ringrift_node/a.py"]
    return base64.b64encode(zlib.compress(json.dumps(sources).encode())).decode()


class Node:
    """Runs the real program with a folder of its own, and records the size of each session."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.log = folder / "code", folder / "log"
        self.transport, self.shell = "ssh", ""
        self.uploads: list[int] = []

    def output(self, arguments: object) -> str:
        program = _direct_call.PROGRAM.decode().replace(bootstrap.CODE_FOLDER, str(self.folder))
        program = program.replace("<<INCLUDE_ANSIBLE_MODULE_JSON_ARGS>>", json.dumps(arguments))
        self.uploads.append(len(program))
        command = ["sh", "-c", f'{self.shell}exec "$0" -', sys.executable]
        return subprocess.run(command, input=program, capture_output=True, text=True, check=True, timeout=60).stdout

    def connected(self, action: t.Any) -> t.Any:
        self.uploads.clear()
        action._connection = types.SimpleNamespace(transport=self.transport)
        action._shared_loader_obj = types.SimpleNamespace(module_loader=types.SimpleNamespace(add_directory=str))
        return action

    def call(self, entry_point: str = "a") -> tuple[str, int]:
        """Return the entry point's message, and the number of sessions."""
        result = _direct_call.call(
            self.connected(types.SimpleNamespace()),
            entry_point,
            {"log": str(self.log)},
            b"",
            lambda arguments: _module_output.filter_result(json.loads(self.output(arguments)), ()),
        )
        return result["msg"], len(self.uploads)

    def files(self) -> list[str]:
        return sorted(os.listdir(self.folder))


def release(monkeypatch: pytest.MonkeyPatch, digit: str) -> None:
    monkeypatch.setattr(_node_code, "packed", lambda _entry_point: packed(digit))
    monkeypatch.setattr(_node_code, "version", lambda: digit * 16)


@pytest.fixture(name="node")
def _node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    release(monkeypatch, "1")
    return Node(tmp_path)


def test_only_the_first_call_uploads_the_code_and_each_call_runs_once(node):
    assert [node.call(), node.call()] == [("1", 2), ("1", 1)]
    assert node.log.read_text() == "\n\n"


def test_nobody_else_can_write_the_code_whatever_the_umask(node):
    node.shell = "umask 0; "
    node.call()
    assert [path.stat().st_mode & 0o777 for path in (node.folder, *node.folder.iterdir())] == [0o700, 0o600]


def as_link(path: Path) -> None:
    path.symlink_to(path.rename(path.parent.parent / "elsewhere"))


def as_pipe(path: Path) -> None:
    path.unlink()
    os.mkfifo(path)


def with_draft(path: Path) -> None:
    path.rename(f"{path}.new")


@pytest.mark.parametrize(
    "damage",
    [
        lambda path: path.write_text(packed("other")),
        lambda path: os.truncate(path, 10),
        lambda path: path.write_bytes(b"\xff"),
        lambda path: path.chmod(0o666),
        Path.unlink,
        as_link,
        as_pipe,
        with_draft,
    ],
    ids=["other code", "truncated", "binary", "writable", "deleted", "link", "pipe", "killed while writing"],
)
def test_a_damaged_copy_is_replaced_and_never_runs(node, damage):
    node.call()
    (name,) = node.files()
    damage(node.folder / name)
    assert [node.call(), node.call()] == [("1", 2), ("1", 1)]
    assert node.files() == [name]


def give_away(folder: Path) -> None:
    if os.geteuid():
        pytest.skip("only root can give a folder away")
    os.chown(folder, 1234, 1234)


@pytest.mark.parametrize(
    "damage",
    [lambda folder: folder.chmod(0o777), give_away, lambda folder: folder.symlink_to(folder.rename(f"{folder}2"))],
    ids=["writable", "foreign", "link"],
)
def test_a_folder_that_others_control_is_neither_read_nor_written(node, damage):
    node.call()
    files = node.files()
    damage(node.folder)
    assert [node.call(), node.call("b")] == [("1", 2), ("1", 2)]
    assert node.files() == files


def test_a_node_that_cannot_create_the_folder_gets_the_upload(node):
    node.folder.write_text("")
    assert [node.call(), node.call()] == [("1", 2), ("1", 2)]


@pytest.mark.parametrize("blocks", [0, 1])
def test_a_full_disk_keeps_no_part_of_the_code(node, monkeypatch, blocks):
    monkeypatch.setattr(_node_code, "packed", lambda _entry_point: packed("1") + "\n" * 4096)
    node.shell, node.log = f"ulimit -f {blocks}; ", Path(os.devnull)
    assert node.call() == ("1", 2)
    assert node.files() == []


def test_another_release_deletes_all_stale_copies_and_no_unknown_file(node, monkeypatch):
    node.call("a")
    node.call("b")
    assert node.call("a") == ("1", 1)
    (node.folder / "notes").write_text("")
    release(monkeypatch, "2")
    assert node.call("a") == ("2", 2)
    assert node.files() == [f"{'2' * 16}-a", "notes"]


def test_the_controller_keeps_no_copy(node):
    node.transport = "local"
    assert node.call() == ("1", 1)
    assert not node.folder.exists()


def test_the_second_check_is_one_small_session(tmp_path):
    node, action = Node(tmp_path), object.__new__(observe.ActionModule)
    action._execute_module = lambda module_args, **_others: json.loads(
        node_info.module_output({"stdout": node.output(module_args)})
    )
    for _check in range(2):
        response = node.connected(action)._query({"node_id": "a", "port": 1, "probes": ["addresses"]}, {})
        assert response["observation"]["node_id"] == "a"
    (upload,) = node.uploads
    # SSH's handshake and a cluster's addresses need the rest of the 20 kB.
    assert upload < 8000


def test_the_removal_deletes_the_folder():
    tasks = yaml.safe_load((ROOT / "roles/p2p/tasks/finish_task.yml").read_text(encoding="utf-8"))[0]["block"]
    assert {"path": bootstrap.CODE_FOLDER, "state": "absent"} in [task.get("ansible.builtin.file") for task in tasks]
