# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tasks that install RingRift on an empty machine, with real Ansible, git, venv and pip, and local packages."""

from __future__ import annotations

import getpass
import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import new_checkout
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import UNFINISHED
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import SCRIPT
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.execute import _installation_result

ROOT = Path(__file__).resolve().parents[3]
TORCH = "import types\n__version__ = {!r}\ncuda = types.SimpleNamespace(is_available=lambda: {})\n"


def package_files(name, version, source="", requires=()):
    metadata = [f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"]
    metadata += [f"Requires-Dist: {requirement}\n" for requirement in requires]
    return {
        f"{name}/__init__.py": source,
        f"{name}-{version}.dist-info/METADATA": "".join(metadata),
        f"{name}-{version}.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
        f"{name}-{version}.dist-info/RECORD": "",
    }


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content)


def git(folder, *arguments):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.invalid"]
    return subprocess.check_output(["git", *identity, "-C", str(folder), *arguments], text=True).strip()


class Machine:
    """An empty machine with PyTorch 2.7.0, an origin that pins 2.9.1, and an index that has only the latter."""

    def __init__(self, folder):
        self.folder, self.origin, self.root = folder, folder / "origin", folder / "ringrift"
        self.service = self.root / "ai-service"
        self.give_torch(has_cuda=True)
        (folder / "index").mkdir()
        self.publish("torch", "2.9.1", TORCH.format("2.9.1", False))
        self.publish("trainer", "1.0", requires=["torch>=2"])
        self.publish("modern", "1.0", requires=["torch>=2.9"])
        self.origin.mkdir()
        git(self.origin, "init", "--quiet", "--initial-branch=main")
        files = {SCRIPT: "", "config/shipped.yaml": "", "requirements.txt": "-r more.txt\ntorchvision==0.24.1\n"}
        commit = self.commit({**files, "more.txt": "Torch==2.9.1  # pinned\ntrainer\n"})
        self.commit({"newer.py": ""})
        self.installation = {
            "root": str(self.root),
            "folder": str(self.service),
            "repository": str(self.origin),
            "has_credential": False,
            "omits_credential": False,
            "revision": commit,
            "python": str(self.service / "venv/bin/python"),
            "base_python": sys.executable,
            "torch_folder": str(folder / "machine"),
            "requirements": ["requirements.txt"],
            "pip_options": [],
            "needs_cuda": True,
        }

    def give_torch(self, has_cuda):
        write_files(self.folder / "machine", package_files("torch", "2.7.0", TORCH.format("2.7.0", has_cuda)))

    def publish(self, name, version, source="", requires=()):
        with zipfile.ZipFile(self.folder / "index" / f"{name}-{version}-py3-none-any.whl", "w") as wheel:
            for path, content in package_files(name, version, source, requires).items():
                wheel.writestr(path, content)

    def commit(self, files):
        write_files(self.origin / "ai-service", files)
        git(self.origin, "add", "--all")
        git(self.origin, "commit", "--quiet", "--message=Change")
        return git(self.origin, "rev-parse", "HEAD")

    def install(self, *options, variables=None, **changes):
        """Run the tasks, and return the step that a run would record."""
        installation, results = {**self.installation, **changes}, self.folder / "results.json"
        registered = ", ".join(f"'{name}': {name} | default(none)" for name in _installation_result.VARIABLES)
        tasks = [
            {"ansible.builtin.import_tasks": str(ROOT / "roles/orchestrator/tasks/install.yml")},
            {"copy": {"content": f"{{{{ {{{registered}}} | to_json }}}}", "dest": str(results)}, "check_mode": False},
        ]
        work = {"user": getpass.getuser(), "installation": installation}
        play = {"hosts": "all", "gather_facts": False, "vars": {"__p2p_work": work, **(variables or {})}}
        (self.folder / "play.yml").write_text(json.dumps([{**play, "tasks": tasks}]))
        (self.folder / "hosts").write_text(f"node ansible_connection=local ansible_python_interpreter={sys.executable}")
        environment = {
            **os.environ,
            "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"),
            "ANSIBLE_STDOUT_CALLBACK": "default",
            "PIP_CONFIG_FILE": os.devnull,
            "PIP_NO_INDEX": "1",
            "PIP_FIND_LINKS": str(self.folder / "index"),
        }
        command = [str(Path(sys.executable).parent / "ansible-playbook"), "-i", "hosts", "play.yml", *options]
        done = subprocess.run(
            command,
            cwd=self.folder,
            env=environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            check=False,
        )
        self.output = done.stdout + done.stderr
        assert done.returncode == 0, self.output
        return _installation_result.combine(json.loads(results.read_text()), installation, "--check" in options)

    def torch_version(self):
        program = "import torch, trainer; print(torch.__version__)"
        return subprocess.check_output([self.installation["python"], "-c", program], text=True).strip()


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


def begin(machine):
    return new_checkout.run("begun", machine.installation, check_mode=False)


def prepare(machine, **changes):
    git(machine.folder, "clone", "--quiet", str(machine.origin), begin(machine)["clone_to"])
    return new_checkout.run("prepared", {**machine.installation, **changes}, check_mode=False)


def test_the_preview_shows_the_installation_and_changes_nothing(machine):
    step = machine.install("--check", "--diff")
    assert step["done"] == [f"installed RingRift {machine.installation['revision'][:12]} in {machine.root}"]
    assert step["done"][0] in machine.output
    assert not machine.root.exists()


@pytest.mark.slow
def test_a_machine_gets_a_plain_checkout_and_keeps_its_pytorch_and_its_data(machine):
    write_files(machine.service, {"logs/p2p.log": "earlier", "config/distributed_hosts.yaml": "hosts:"})
    assert machine.install()["changed"]
    assert machine.torch_version() == "2.7.0"
    assert git(machine.root, "rev-parse", "HEAD") == machine.installation["revision"]
    assert (
        git(machine.root, "status", "--short", "--branch", "--untracked-files=no") == "## main...origin/main [behind 1]"
    )
    assert sorted(os.listdir(machine.root)) == [".git", "ai-service"]
    assert (machine.service / "logs/p2p.log").read_text() == "earlier"


@pytest.mark.slow
def test_a_machine_without_pytorch_gets_the_pinned_one(machine):
    step = machine.install(torch_folder=None, needs_cuda=False, requirements=["more.txt"])
    assert not step.get("failed"), step
    assert machine.torch_version() == "2.9.1"


@pytest.mark.slow
def test_each_failure_is_quoted_and_the_next_run_continues(machine):
    assert "does not appear to be a git repository" in machine.install(repository=str(machine.folder / "gone"))["msg"]

    # This package would replace the machine's PyTorch.
    message = machine.install(revision=machine.commit({"more.txt": "modern\ntrainer\n"}))["msg"]
    assert message.startswith("pip can't install requirements.txt: ERROR: ")
    assert "orchestrator_requirements_files" in message

    machine.give_torch(has_cuda=False)
    corrected = machine.commit({"more.txt": "trainer\n"})
    step = machine.install(revision=corrected)
    assert step["msg"].endswith("finds no GPU")
    assert step["done"] == [f"left an unfinished installation in {machine.root}"]
    assert (machine.root / UNFINISHED).is_dir()

    machine.give_torch(has_cuda=True)
    assert machine.install(revision=corrected)["done"] == [f"installed RingRift {corrected[:12]} in {machine.root}"]
    assert machine.torch_version() == "2.7.0"
    assert not (machine.root / UNFINISHED).exists()


def test_a_credential_in_the_operators_url_is_not_printed(machine):
    url = {"orchestrator_repository": "https://deploy:s3cr3t-value@127.0.0.1:1/ringrift.git"}
    step = machine.install("-vvv", variables=url, has_credential=True)
    assert step["msg"].startswith("git can't check out")
    assert "s3cr3t-value" not in step["msg"] + machine.output


@pytest.mark.parametrize("name", ["notes.txt", ".git/HEAD", "ai-service/venv/pyvenv.cfg"])
def test_a_folder_with_unknown_files_is_left_alone(machine, name):
    write_files(machine.root, {name: ""})
    assert "is not empty" in begin(machine)["msg"]
    assert not (machine.root / UNFINISHED).exists()


def test_an_environment_that_the_operator_has_created_gets_no_packages(machine):
    begin(machine)
    write_files(machine.service, {"venv/pyvenv.cfg": ""})
    assert prepare(machine)["msg"].startswith("no run has created")
    assert os.listdir(machine.service / "venv") == ["pyvenv.cfg"]


def test_a_missing_requirements_file_is_named(machine):
    assert prepare(machine, requirements=["typo.txt"])["msg"].startswith(f"{machine.service}/typo.txt does not exist")


def test_another_repository_is_not_moved_into_place(machine):
    assert "the repository has no" in prepare(machine, folder=str(machine.root / "other"))["msg"]
    assert os.listdir(machine.root) == [UNFINISHED]


def test_a_lost_connection_is_the_result():
    results = {_installation_result.BEGUN: {"changed": True}, _installation_result.CLONED: {"unreachable": True}}
    assert _installation_result.combine(results, {}, check_mode=False) == {"unreachable": True}
