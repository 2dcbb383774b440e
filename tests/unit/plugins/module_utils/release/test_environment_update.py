# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An update's environment: built beside the current one, switched with the code, restored and deleted."""

from __future__ import annotations

import os
import pwd
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.entries import GenerationError
from ansible_collections.ringrift.p2p.plugins.module_utils._generation.trial_store import TrialStore
from ansible_collections.ringrift.p2p.plugins.module_utils._release import (
    checkout_request,
    environment_link,
    installed,
    new_checkout,
    pythons,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._release.checkout import Checkout
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import (
    BASE_PYTHON,
    ORIGINAL,
    REQUIREMENTS,
    STORE,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._service import survival
from ansible_collections.ringrift.p2p.tests.support.rented_machine import NUMPY, Machine, git, program, write_files

SITUATION = {"answered": True, "changes": ["code"]}


class Node(Machine):
    """An installed machine, whose origin has a commit that adds a package and changes a pin."""

    def __init__(self, folder, monkeypatch):
        super().__init__(folder, monkeypatch)
        self.skip_unpacking_uv(monkeypatch)
        self.install()
        self.store, self.link = TrialStore(str(folder / "state" / "generations")), self.service / "venv"
        self.publish("added", "1.0")
        self.next = self.pin("2.3.0")

    def pin(self, version):
        self.publish("numpy", version, NUMPY.format(version))
        return self.commit({"requirements.txt": f"-r more.txt\nnumpy=={version}\nadded\n"})

    def fetch(self, commit, check_mode=False, **changes):
        parameters = {"path": str(self.service), "revision": commit, "interpreter": str(self.link / "bin/python")}
        parameters.update(dict.fromkeys(("reference", "branch", "id_length", "user_base")), import_folders=[])
        parameters.update({"requirements": ["requirements.txt"], "gpus": self.gpus, **changes})
        return checkout_request.run(parameters, check_mode)

    def write(self, commit, keep=5, **options):
        entries = [{"path": str(self.service), "revision": commit}]
        entries.append({"path": str(self.link), "link": self.fetch(commit)["environment"]["target"]})
        entries.append({"path": str(self.folder / "repaired"), "content": commit})
        return self.store.present(entries, generation=commit, situation=SITUATION, keep=keep, **options)

    def update(self, commit, keep=5):
        self.write(commit, keep)
        self.store.proved(commit)

    def numpy(self):
        return self.run("import numpy; print(numpy.__version__)")

    def environments(self):
        return {path.parent for path in self.service.glob(f"{STORE}/*/pyvenv.cfg")}

    def start_job(self):
        """Start a process through the link, which imports NumPy when it gets a line."""
        code = "print(flush=True); input(); import numpy; print(numpy.__version__)"
        options = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        job = subprocess.Popen([self.link / "bin/python", "-c", code], **options)
        job.stdout.readline()
        return job

    def make_original(self):
        """Replace the link with a folder as release 3.0.0 has built it, and add the operator's package."""
        self.link.unlink()
        shutil.rmtree(self.service / STORE)
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", self.link], check=True)
        lines = "--constraint ringrift-p2p-constraints.txt\nnumpy==2.2.6\ntrainer\n"
        files = {REQUIREMENTS: lines, "ringrift-p2p-constraints.txt": "torch===2.7.0\n", BASE_PYTHON: sys.executable}
        write_files(self.link, files)
        packages = {
            "machine-pytorch.pth": str(self.folder / "machine"),
            "numpy.py": NUMPY.format("2.2.6"),
            "his.py": "",
        }
        write_files(next(self.link.glob("lib/*/site-packages")), packages)


@pytest.fixture
def node(tmp_path, monkeypatch):
    return Node(tmp_path, monkeypatch)


def test_code_and_packages_change_together_and_a_job_keeps_its_own(node):
    before = node.environments()
    preview = node.fetch(node.next, check_mode=True)
    assert node.environments() == before
    assert node.fetch(node.next)["environment"] == preview["environment"]
    assert node.fetch(node.next, check_mode=True)["environment"]["is_built"]
    assert node.numpy() == "2.2.6"

    job = node.start_job()
    node.update(node.next)
    assert node.run("import added, numpy, torch; print(numpy.__version__, torch.__version__)") == "2.3.0 2.7.0"
    assert job.communicate("\n")[0] == "2.2.6\n"

    node.store.rolled_back()
    assert (git(node.root, "rev-parse", "HEAD"), node.numpy()) == (node.installation["revision"], "2.2.6")
    node.store.forward()
    assert node.numpy() == "2.3.0"


def test_a_clone_without_old_contents_moves_without_its_remote_once_it_has_fetched(tmp_path, monkeypatch):
    machine = Machine(tmp_path, monkeypatch)
    git(machine.origin, "config", "uploadpack.allowFilter", "true")
    commits = [machine.commit({"changing.py": text}) for text in ("old", "installed", "new")]
    assert new_checkout.run(
        {**machine.installation, "repository": machine.origin.as_uri(), "revision": commits[1]}, None, True
    )["changed"]
    assert not (machine.service / STORE).exists()
    old_content = git(machine.origin, "rev-parse", f"{commits[0]}:ai-service/changing.py")
    assert f"?{old_content}" in git(machine.root, "rev-list", "--objects", "--all", "--missing=print")
    checkout = Checkout(str(machine.service))
    for commit, text in ((commits[2], "new"), (commits[0], "old")):
        checkout.fetch(commit, None, sys.executable, [], False)
        machine.origin.rename(tmp_path / "away")
        for target, expected in ((commit, text), (commits[1], "installed")):
            checkout.switch(target, "main")
            assert (machine.service / "changing.py").read_text() == expected
        (tmp_path / "away").rename(machine.origin)
    git(machine.root, "pull", "--quiet", "origin", "main")
    assert (machine.service / "changing.py").read_text() == "new"


def test_a_staged_update_changes_nothing_until_its_restart(node):
    node.write(node.next, untested={"stage": True, "manual_restart": False})
    assert node.numpy() == "2.2.6"
    assert ORIGINAL not in node.store.staged_service_files()
    node.store.write_staged(node.next)
    assert node.numpy() == "2.3.0"
    node.store.withdrawn(node.next)
    assert node.numpy() == "2.2.6"


@pytest.mark.parametrize(("retained", "version"), [("code", "2.3.0"), ("repairs", "2.2.6")])
def test_a_partial_rollback_treats_the_environment_as_code(node, retained, version):
    node.update(node.next)
    node.store.rolled_back(retain=[retained])
    assert node.numpy() == version
    assert (node.folder / "repaired").exists() == (retained == "repairs")


@pytest.mark.parametrize("is_original", [False, True])
def test_comments_and_the_pin_of_a_pytorch_that_the_machine_provides_need_no_environment(node, is_original):
    if is_original:
        node.make_original()
    files = {"requirements.txt": "# Note\nnumpy==2.2.6\n-r more.txt\n", "more.txt": "torch==2.14.0\ntrainer\n"}
    result = node.fetch(node.commit(files))
    assert result["changed"]
    assert "environment" not in result


def test_a_commit_that_needs_another_python_gets_one_of_the_machine(node, monkeypatch):
    assert not node.fetch(node.next, check_mode=True)["environment"]["changes_python"]
    # The current base is a wrapper that reports an older version.
    base = program(node.folder / "older", f"{sys.executable} \"$@\" | sed 's/{node.python['version']}/3.9.0/'")
    (node.link / BASE_PYTHON).write_text(base)
    monkeypatch.setattr(installed, "_INTERPRETERS", [sys.executable])
    monkeypatch.setattr(pythons, "PYTHONS_WITH_WHEELS", ">=3.10")
    commit = node.commit({"pyproject.toml": 'requires-python = ">=3.10"'})
    assert node.fetch(commit, check_mode=True)["environment"]["changes_python"]
    node.update(commit)
    assert (node.link / BASE_PYTHON).read_text().strip() == sys.executable


def test_a_failed_build_leaves_the_node_as_it_is(node):
    result = node.fetch(node.commit({"requirements.txt": "unpublished\n"}))
    assert "can't be built: uv can't install the requirements" in result["msg"]
    assert node.numpy() == "2.2.6"


def test_the_operators_environment_only_gets_a_command(node):
    node.make_original()
    (node.link / BASE_PYTHON).unlink()
    shutil.copytree(Path(pytest.importorskip("packaging").__file__).parent, node.folder / "machine/packaging")
    assert "added" in node.fetch(node.next)["install"]
    assert not (node.service / STORE).exists()


def test_the_environment_of_an_earlier_release_is_set_aside_and_returns(node):
    node.make_original()
    result = node.write(node.next)
    node.store.proved(node.next)
    assert not survival.can_stay({"files_at_start": {}, "files_now": {}}, result["service_files"])
    assert node.numpy() == "2.3.0"
    assert "venv" not in git(node.root, "status", "--short")
    node.update(node.pin("2.4.0"), keep=1)
    node.store.rolled_back()
    assert not node.link.is_symlink()
    assert node.run("import his, numpy; print(numpy.__version__)") == "2.2.6"


def test_it_returns_if_the_rest_of_the_generation_fails(node):
    def fail(paths):
        raise GenerationError("systemd refuses the unit")

    node.make_original()
    node.store.storage.finish = fail
    with pytest.raises(GenerationError):
        node.write(node.next)
    assert not node.link.is_symlink()
    assert not list(node.service.glob(".venv*"))


def test_it_stays_while_another_process_uses_it(node):
    node.make_original()
    job = node.start_job()
    assert f"PID {job.pid} uses" in node.fetch(node.next)["msg"]
    job.communicate("\n")
    assert node.fetch(node.next)["environment"]["sets_aside"]


def test_only_the_environments_that_a_rollback_or_a_process_needs_are_kept(node):
    first, paths, job = node.link.resolve(), [], None
    for version in ("2.4.0", "2.5.0", "2.6.0"):
        node.update(node.pin(version), keep=1)
        paths.append(node.link.resolve())
        job = job or node.start_job()
    assert node.environments() == {first, paths[0], paths[2]}
    assert job.communicate("\n")[0] == "2.4.0\n"
    on_disk = {path.name for path in node.service.glob(f"{STORE}/**/numpy-*.dist-info")}
    assert on_disk == {f"numpy-{version}.dist-info" for version in ("2.2.6", "2.4.0", "2.6.0")}
    node.update(node.pin("2.5.0"), keep=1)
    assert node.environments() == {first, paths[1]}
    assert node.numpy() == "2.5.0"


@pytest.mark.skipif(
    os.geteuid() != 0 or not os.path.exists("/usr/bin/python3"), reason="needs root and a system Python"
)
def test_root_builds_as_the_owner_of_the_checkout(monkeypatch):
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        node, user = Node(Path(folder), monkeypatch), pwd.getpwnam("nobody")
        (node.link / BASE_PYTHON).write_text("/usr/bin/python3\n")
        subprocess.run(["chown", "-R", f"{user.pw_uid}:{user.pw_gid}", node.root, node.origin], check=True)
        target = node.fetch(node.next)["environment"]["target"]
        assert {path.lstat().st_uid for path in (node.service / target).rglob("*")} == {user.pw_uid}
        assert list(node.service.glob(f"{STORE}/cache/**/added"))
        environment_link.delete_unused(str(node.service), [])
        assert not list(node.service.glob(f"{STORE}/**/added"))
        assert {path.lstat().st_uid for path in (node.service / STORE).rglob("*")} == {user.pw_uid}
