# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where an orchestrator is installed and which one it is, with real folders, git and interpreters."""

from __future__ import annotations

import hashlib
import json
import os
import pathlib
import subprocess
import sys
import time
import typing as t
import venv

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node import files as _node_files
from ansible_collections.ringrift.p2p.plugins.module_utils._release import installed
from ansible_collections.ringrift.p2p.plugins.module_utils._release.checkout import Checkout, work_tree
from ansible_collections.ringrift.p2p.tests.support.host_tree import planted


def tree(root: pathlib.Path, files: t.Mapping[str, str]) -> _node_files.Files:
    return planted(root, files, "/home/ubuntu")


@pytest.mark.parametrize(
    "lies_in, wanted, found",
    [
        ("/home/ubuntu/ringrift/ai-service", "~/ringrift/ai-service", "/home/ubuntu/ringrift/ai-service"),
        ("/home/ubuntu/ringrift/ai-service", "~/ringrift", "/home/ubuntu/ringrift/ai-service"),
        ("/home/ubuntu/ringrift/ai-service", "~/ringrift/", "/home/ubuntu/ringrift/ai-service"),
        ("/home/ubuntu/ringrift", "~/ringrift/ai-service", "/home/ubuntu/ringrift"),
        ("/home/ubuntu/ringrift", "~/ringrift", "/home/ubuntu/ringrift"),
        ("/workspace/ringrift", "$HOME/ringrift", "/home/ubuntu/ringrift"),
        ("/root/ringrift/ai-service", "/srv/elsewhere", "/srv/elsewhere"),
        ("/workspace/ringrift", None, "/workspace/ringrift"),
        ("/srv/odd", None, None),
    ],
)
def test_the_folder_is_found_however_the_hosts_file_writes_it(
    lies_in: str, wanted: str | None, found: str | None, tmp_path: pathlib.Path
) -> None:
    files = tree(tmp_path, {lies_in + "/scripts/p2p_orchestrator.py": ""})
    assert installed.locate(files, wanted) == found


def test_without_a_path_in_the_hosts_file_the_running_process_gives_it(tmp_path: pathlib.Path) -> None:
    files = tree(
        tmp_path, {"/srv/odd/scripts/p2p_orchestrator.py": "", "/workspace/ringrift/scripts/p2p_orchestrator.py": ""}
    )
    assert installed.locate(files, None, ["/srv/odd"]) == "/srv/odd"
    assert installed.folder_of("scripts/p2p_orchestrator.py", "/srv/odd", None) == "/srv/odd"
    assert installed.folder_of("/srv/odd/scripts/p2p_orchestrator.py", "/", None) == "/srv/odd"
    assert installed.folder_of("scripts.p2p_orchestrator", None, "/srv/odd") == "/srv/odd"


R1, R2 = "a" * 16, "b" * 16


def deployed(root: pathlib.Path, current: str = R1, kind: str = "source", checkout: bool = True) -> _node_files.Files:
    """Create a node at /as with two releases and its own checkout."""
    files = {"as/scripts/p2p_orchestrator.py": "old = 1\n"} if checkout else {}
    for release in (R1, R2):
        script = f"name = '{release}'\n"
        manifest = {
            "release": release,
            "kind": kind,
            "revision": release[0] * 40,
            "files": {"scripts/p2p_orchestrator.py": [hashlib.sha256(script.encode()).hexdigest(), True]},
        }
        files[f"as/releases/{release}/scripts/p2p_orchestrator.py"] = script
        files[f"as/releases/{release}/RELEASE.json"] = json.dumps(manifest)
    found = tree(root, files)
    (root / "as/current").symlink_to("releases/" + current)
    return found


def test_the_folder_of_a_running_release_is_not_mistaken_for_the_orchestrators_folder(tmp_path: pathlib.Path) -> None:
    files = deployed(tmp_path)
    for hint in ("/as/current", "/as/releases/" + R2, "/as"):
        assert installed.locate(files, None, [hint]) == "/as"
        assert installed.locate(files, hint) == "/as"
    # Unrelated folders with these names are returned unchanged.
    tree(
        tmp_path,
        {"other/releases/1/scripts/p2p_orchestrator.py": "x\n", "other/current/scripts/p2p_orchestrator.py": "x\n"},
    )
    assert installed.locate(files, None, ["/other/releases/1"]) == "/other/releases/1"
    assert installed.locate(files, None, ["/other/current"]) == "/other/current"


@pytest.mark.parametrize(
    "started, folder",
    [
        (["/as/current"], "/as/current"),
        ([None, "/as/releases/" + R2], "/as/current"),
        (["/as", "/as/current"], "/as"),
        (["/elsewhere"], "/as"),
        ([None, None], "/as"),
    ],
)
def test_the_active_folder_is_that_of_the_start_with_the_highest_precedence(
    started: list[str | None], folder: str, tmp_path: pathlib.Path
) -> None:
    assert installed.active_folder(deployed(tmp_path), "/as", started) == folder


def test_without_a_start_a_release_is_used_if_there_is_no_other_code(tmp_path: pathlib.Path) -> None:
    assert installed.active_folder(deployed(tmp_path / "new", checkout=False), "/as", []) == "/as/current"
    # The embedded orchestrator runs from its path, through its launcher.
    assert installed.active_folder(deployed(tmp_path / "ours", kind="embedded"), "/as", ["/as/current"]) == "/as"


def test_the_embedded_orchestrator_is_recognized_by_its_marker(tmp_path: pathlib.Path) -> None:
    files = tree(
        tmp_path,
        {
            "/a/scripts/p2p_orchestrator.py": "# x\n# ringrift.p2p embedded orchestrator\n",
            "/b/scripts/p2p_orchestrator.py": "print('# ringrift.p2p embedded orchestrator, not')\n",
        },
    )
    # Without a current release, the script starts nothing.
    assert [installed.orchestrator_kind(files, path) for path in ("/a", "/b", "/c", None)] == [
        None,
        "field",
        None,
        None,
    ]
    (tmp_path / "a/releases/0123").mkdir(parents=True)
    (tmp_path / "a/current").symlink_to("releases/0123")
    assert installed.orchestrator_kind(files, "/a") == "embedded"
    assert installed.linked_release(files, "/a") == "0123" and installed.linked_release(files, "/b") is None


def git(folder: pathlib.Path, *arguments: str) -> str:
    environment = dict(
        os.environ,
        GIT_CONFIG_GLOBAL="/dev/null",
        GIT_CONFIG_SYSTEM="/dev/null",
        GIT_AUTHOR_NAME="a",
        GIT_AUTHOR_EMAIL="a@example.com",
        GIT_COMMITTER_NAME="a",
        GIT_COMMITTER_EMAIL="a@example.com",
    )
    return subprocess.run(
        ["git", "-C", str(folder), *arguments], check=True, capture_output=True, text=True, env=environment
    ).stdout.strip()


def test_the_revision_is_read_from_branches_packed_refs_and_worktrees(tmp_path: pathlib.Path) -> None:
    checkout = tmp_path / "ringrift"
    (checkout / "ai-service").mkdir(parents=True)
    (checkout / "ai-service/x").write_text("1")
    git(checkout, "init", "-q", "-b", "main")
    git(checkout, "add", ".")
    git(checkout, "commit", "-q", "-m", "one")
    commit = git(checkout, "rev-parse", "HEAD")
    found = Checkout(str(checkout / "ai-service"))
    assert found.tree == str(checkout) and found.changes() == []
    revision, made = found.commit()
    assert revision == commit and abs(made - time.time()) < 600
    git(checkout, "pack-refs", "--all")
    assert found.commit()[0] == commit
    git(checkout, "worktree", "add", "-q", str(tmp_path / "tree"), "-b", "other")
    assert Checkout(str(tmp_path / "tree")).commit()[0] == commit
    git(checkout, "checkout", "-q", "--detach")
    assert found.commit()[0] == commit
    index = (checkout / ".git/index").read_bytes()
    (checkout / "ai-service/x").write_text("2")
    assert found.changes() == ["ai-service/x"]
    assert (checkout / ".git/index").read_bytes() == index
    assert work_tree(_node_files.Files("/"), "/proc") is None


def test_the_first_interpreter_that_exists_is_used(tmp_path: pathlib.Path) -> None:
    files = tree(
        tmp_path, {"/as/venv/bin/python": "", "/opt/py/bin/python3.11": "", "/usr/bin/python3": "", "/as/x": ""}
    )
    (tmp_path / "as/x").chmod(0o644)
    assert (
        installed.interpreter(files, "/as", "source venv/bin/activate", ["/opt/py/bin/python3.11"])
        == "/as/venv/bin/python"
    )
    assert (
        installed.interpreter(files, "/as", "source gone/bin/activate", ["/opt/py/bin/python3.11"])
        == "/opt/py/bin/python3.11"
    )
    assert installed.interpreter(files, "/as", ":", [None, "/as/x"]) == "/as/venv/bin/python"
    assert installed.interpreter(files, "/elsewhere", ":", ["python"]) == "/usr/bin/python3"
    assert installed.interpreter(_node_files.Files(str(tmp_path / "as")), None, None, []) is None


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
def test_a_program_that_a_user_could_replace_runs_as_that_user(tmp_path: pathlib.Path) -> None:
    tmp_path.chmod(0o755)
    for above in [one for one in tmp_path.parents if "pytest-" in str(one)]:
        above.chmod(0o755)
    files, python = _node_files.Files("/"), tmp_path / "as/venv/python"
    python.parent.mkdir(parents=True)
    python.write_text('#!/bin/sh\nprintf \'{"pysyncobj": "%s"}\' $(id -u)\n')
    python.chmod(0o755)
    assert installed.engine_versions(files, str(tmp_path / "as"), str(python), None) == {"pysyncobj": "0"}
    # Owning a parent folder is enough, because its owner could replace the program.
    os.chown(tmp_path / "as", 12345, 12345)
    assert installed.engine_versions(files, str(tmp_path / "as"), str(python), None) == {"pysyncobj": "12345"}
    os.chown(python, 12346, 12346)
    with pytest.raises(PermissionError, match="several users"):
        installed.engine_versions(files, str(tmp_path / "as"), str(python), None)


@pytest.mark.parametrize("version", ["3.10", "3.11", "3.12", "3.13", "3.14", "3.15"])
def test_engine_versions_come_from_the_orchestrators_interpreter(version: str, tmp_path: pathlib.Path) -> None:
    for name, number in (("pysyncobj", "0.3.12"), ("swim_p2p", "1.2.6")):
        tree(tmp_path, {f"lib/{name}-{number}.dist-info/METADATA": f"Name: {name}\nVersion: {number}\n"})
    folders = [*os.environ.get("PATH", "").split(os.pathsep), "/usr/bin", "/usr/local/bin"]
    folders += [str(path) for path in pathlib.Path.home().glob(f".pyenv/versions/{version}.*/bin")]
    found = [f"{folder}/python{version}" for folder in folders if os.access(f"{folder}/python{version}", os.X_OK)]
    # A shim of a version manager may exist without its version.
    working = next(
        (path for path in found if subprocess.run([path, "-c", ""], capture_output=True, check=False).returncode == 0),
        sys.executable,
    )
    packages = installed.engine_versions(_node_files.Files("/"), str(tmp_path), working, str(tmp_path / "lib"))
    assert installed.engines(packages, {}) == {"pysyncobj": "0.3.12", "swim": "1.2.6", "swim_transport": "tcp"}
    assert installed.engines(packages, {"RINGRIFT_SWIM_TRANSPORT": "UDP"})["swim_transport"] == "udp"
    assert installed.engines({}, {"RINGRIFT_SWIM_TRANSPORT": "UDP"}) == {
        "pysyncobj": None,
        "swim": None,
        "swim_transport": None,
    }


@pytest.mark.parametrize(
    "text, version, cuda",
    [
        ("__version__ = '2.9.1+cu128'\ncuda: Optional[str] = '12.8'\n", "2.9.1+cu128", "12.8"),
        ("__version__ = '2.9.1+cpu'\ncuda: Optional[str] = None\n", "2.9.1+cpu", None),
        ("__version__ = '2.9.1'\n", None, None),
        ("not Python\n", None, None),
        (None, None, None),
    ],
)
def test_whether_pytorch_has_cuda_is_read_without_importing_it(
    text: str | None, version: str | None, cuda: str | None, tmp_path: pathlib.Path
) -> None:
    tree(tmp_path, {"lib/torch/__init__.py": "raise SystemExit('imported')\n"})
    if text is not None:
        tree(tmp_path, {"lib/torch/version.py": f"from typing import Optional\n{text}"})
    packages = installed.engine_versions(_node_files.Files("/"), str(tmp_path), sys.executable, str(tmp_path / "lib"))
    assert installed.torch(_node_files.Files("/"), packages) == {
        "version": version,
        "cuda": cuda,
        "user_base": None,
        "user": None,
    }


@pytest.mark.parametrize(
    ("source", "package", "notifies"),
    [
        ("try:\n    import sdnotify\nexcept ImportError:\n    sdnotify = None\n", "sdnotify", True),
        ("try:\n    import sdnotify\nexcept ImportError:\n    sdnotify = None\n", "other", False),
        ("from systemd.daemon import notify\n", "systemd", True),
        ("from systemd.daemon import notify\n", "other", False),
        ("address = os.environ.get('NOTIFY_SOCKET')\n", "other", True),
        ("# notify the peers\n", "sdnotify", False),
    ],
)
def test_code_notifies_systemd_only_with_the_package_that_it_imports(
    source: str, package: str, notifies: bool, tmp_path: pathlib.Path
) -> None:
    files = {"scripts/p2p/loop.py": source, "scripts/tests/x.py": "import os; os.environ['NOTIFY_SOCKET']\n"}
    tree(tmp_path, {**files, f"packages/{package}/__init__.py": ""})
    # A virtual environment does not see this machine's packages.
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", str(tmp_path / "venv")], check=True)
    python, packages = str(tmp_path / "venv/bin/python"), str(tmp_path / "packages")
    assert installed.can_notify(_node_files.Files("/"), str(tmp_path), python, packages) is notifies


@pytest.mark.parametrize("module", ["sitecustomize", "json"])
def test_a_check_reads_the_folders_of_pythonpath_and_runs_nothing_from_them(tmp_path, module):
    library, marker = tmp_path / "lib", tmp_path / "ran"
    (library / "pysyncobj-0.3.14.dist-info").mkdir(parents=True)
    (library / "pysyncobj-0.3.14.dist-info/METADATA").write_text("Name: pysyncobj\nVersion: 0.3.14\n")
    (library / f"{module}.py").write_text(f"open({str(marker)!r}, 'w')\n")
    packages = installed.engine_versions(_node_files.Files("/"), str(tmp_path), sys.executable, str(library))
    assert not marker.exists() and packages["pysyncobj"] == "0.3.14"


@pytest.mark.parametrize(
    ("file", "expected"),
    [
        ("Swim_P2P-1.2.dist-info/METADATA", "1.2"),
        ("swim_p2p.egg-info/PKG-INFO", "1.2"),
        ("swim_p2p-1.2-py3.11.egg-info", "1.2"),
        ("swim_p2p-9.9.dist-info/RECORD", None),
        ("swim_p2p_extras-1.2.dist-info/METADATA", None),
    ],
)
def test_an_engine_is_found_however_it_was_installed(tmp_path, file, expected):
    tree(tmp_path, {f"lib/{file}": "Name: swim-p2p\nVersion: 1.2\n"})
    venv.create(tmp_path / "venv", symlinks=True)
    python, folder = str(tmp_path / "venv/bin/python"), str(tmp_path / "lib")
    assert installed.engine_versions(_node_files.Files("/"), str(tmp_path), python, folder).get("swim-p2p") == expected


def test_the_remains_of_a_removed_package_count_for_nothing_and_hide_no_other(tmp_path):
    tree(tmp_path, {"lib/swim_p2p-1.2.6.dist-info/METADATA": "Name: swim-p2p\nVersion: 1.2.6\n"})
    (tmp_path / "lib/pysyncobj-0.3.9.dist-info").mkdir()
    venv.create(tmp_path / "venv", symlinks=True)
    python, folder = str(tmp_path / "venv/bin/python"), str(tmp_path / "lib")
    packages = installed.engine_versions(_node_files.Files("/"), str(tmp_path), python, folder)
    assert (packages.get("pysyncobj"), packages.get("swim-p2p")) == (None, "1.2.6")
