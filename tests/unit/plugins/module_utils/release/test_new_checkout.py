# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An installation on an empty machine, with real git, venv and pip, and local packages."""

from __future__ import annotations

import base64
import concurrent.futures
import functools
import http.server
import os
import signal
import subprocess
import sys
import threading
import time
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import new_checkout, new_programs, pythons
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import BASE_PYTHON, UNFINISHED
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import SCRIPT

NUMPY = "__version__ = {!r}\nones = lambda shape, dtype: 1\nallclose = lambda actual, expected: actual == expected\n"
# The product of two matrices of ones has twos.
TORCH = """
import types, numpy as arrays
__version__, HAS_GPU, PRODUCT = {!r}, {}, {}
cuda = types.SimpleNamespace(is_available=lambda: HAS_GPU)
class Tensor:
    to = cpu = __matmul__ = lambda self, *other: self
    numpy = lambda self: PRODUCT
def from_numpy(array):
    if __version__ < "2.3" and arrays.__version__ >= "2":
        raise RuntimeError("Numpy is not available")
    return Tensor()
"""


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
        self.give_torch("2.7.0")
        (folder / "index").mkdir()
        self.publish("torch", "2.9.1", TORCH.format("2.9.1", True, 2))
        self.publish("numpy", "2.2.6", NUMPY.format("2.2.6"))
        self.publish("trainer", "1.0", requires=["torch>=2"])
        self.origin.mkdir()
        git(self.origin, "init", "--quiet", "--initial-branch=main")
        files = {SCRIPT: "", "config/shipped.yaml": "", "requirements.txt": "-r more.txt\nnumpy==2.2.6\n"}
        commit = self.commit({**files, "more.txt": "Torch==2.9.1  # pinned\ntrainer\n"})
        self.commit({"newer.py": ""})
        version = ".".join(map(str, sys.version_info[:3]))
        self.python = {"path": sys.executable, "version": version, "has_venv": True}
        self.installation = {
            "root": str(self.root),
            "folder": str(self.service),
            "repository": str(self.origin),
            "revision": commit,
            "pythons": [{**self.python, "torch_folder": str(folder / "machine")}],
            "requirements": ["requirements.txt"],
            "pip_options": [],
            "needs_cuda": True,
        }

    def give_torch(self, version, has_gpu=True, product=2):
        write_files(self.folder / "machine", package_files("torch", "2.7.0", TORCH.format(version, has_gpu, product)))

    def publish(self, name, version, source="", requires=()):
        with zipfile.ZipFile(self.folder / "index" / f"{name}-{version}-py3-none-any.whl", "w") as wheel:
            for path, content in package_files(name, version, source, requires).items():
                wheel.writestr(path, content)

    def commit(self, files):
        write_files(self.origin / "ai-service", files)
        git(self.origin, "add", "--all")
        git(self.origin, "commit", "--quiet", "--message=Change")
        return git(self.origin, "rev-parse", "HEAD")

    def install(self, credential=None, **changes):
        return new_checkout.run({**self.installation, **changes}, credential)

    def clone(self, credential=None, **changes):
        """Run an installation that ends after git, because the machine has no Python."""
        return self.install(credential, pythons=[], **changes)

    def torch_version(self):
        program = "import torch, trainer; print(torch.__version__)"
        return subprocess.check_output([self.service / "venv/bin/python", "-c", program], text=True).strip()


@pytest.fixture
def machine(tmp_path, monkeypatch):
    for name, value in {"CONFIG_FILE": os.devnull, "NO_INDEX": "1", "FIND_LINKS": str(tmp_path / "index")}.items():
        monkeypatch.setenv(f"PIP_{name}", value)
    monkeypatch.setenv("no_proxy", "*")
    monkeypatch.delenv("GIT_SSH_COMMAND", raising=False)
    return Machine(tmp_path)


def program(path, script):
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return str(path)


@pytest.mark.slow
def test_a_machine_gets_a_plain_checkout_and_keeps_its_pytorch_and_its_data(machine):
    write_files(machine.service, {"logs/p2p.log": "earlier", "config/distributed_hosts.yaml": "hosts:"})
    commit = machine.installation["revision"]
    assert machine.install()["done"] == [f"installed RingRift {commit[:12]} in {machine.root}"]
    assert machine.torch_version() == "2.7.0"
    assert git(machine.root, "rev-parse", "HEAD") == commit
    assert git(machine.root, "status", "-sb", "--untracked-files=no") == "## main...origin/main [behind 1]"
    assert sorted(os.listdir(machine.root)) == [".git", "ai-service"]
    assert (machine.service / "logs/p2p.log").read_text() == "earlier"
    assert (machine.service / "venv" / BASE_PYTHON).read_text() == f"{sys.executable}\n"
    assert (machine.service / ".env.local").read_text() == "RINGRIFT_RAFT_ENABLED=false\n"
    assert machine.install() == {"changed": False}


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["old NumPy", "no GPU", "wrong result", "conflict"])
def test_a_pytorch_that_does_not_work_is_replaced_in_the_environment_only(machine, fault):
    machine.give_torch("2.1.0" if fault == "old NumPy" else "2.7.0", fault != "no GPU", 2 - (fault == "wrong result"))
    if fault == "conflict":
        machine.publish("trainer", "1.0", requires=["torch>=2.9"])
    own = (machine.folder / "machine/torch/__init__.py").read_text()
    result = machine.install()
    assert not result.get("failed"), result
    assert machine.torch_version() == "2.9.1"
    assert (machine.folder / "machine/torch/__init__.py").read_text() == own


@pytest.mark.slow
def test_an_environment_that_does_not_compute_is_unfinished_and_is_rebuilt(machine):
    machine.give_torch("2.1.0")
    machine.publish("torch", "2.9.1", TORCH.format("2.9.1", False, 2))
    result = machine.install()
    assert result["cause"] == "pytorch"
    assert "finds no GPU. With the machine's own PyTorch" in result["msg"]
    assert result["msg"].endswith("Numpy is not available")
    assert result["done"] == [f"left an unfinished installation in {machine.root}"]

    # pip would take the package for installed, because its metadata are there.
    next(machine.service.glob("venv/lib/*/site-packages/numpy/__init__.py")).write_text("")
    machine.give_torch("2.7.0")
    newer = machine.commit({"third.py": ""})
    assert machine.install(revision=newer)["done"] == [f"installed RingRift {newer[:12]} in {machine.root}"]
    assert not (machine.root / UNFINISHED).exists()


def test_the_python_has_to_meet_the_requirement_of_the_checkout(machine):
    result = machine.install(revision=machine.commit({"pyproject.toml": 'requires-python = ">=3.99"\n'}))
    assert result["cause"] == "python"
    assert result["msg"] == f"it has Python {machine.python['version']}, and RingRift needs >=3.99"


@pytest.mark.parametrize(
    ("version", "required", "fits"),
    [
        ("3.10.12", ">=3.11", False),
        ("3.11.0", ">=3.11", True),
        ("3.14.1", ">=3.11, <3.14", False),
        ("3.11.9", ">3.11", True),
        ("3.12.4", "==3.12.*", True),
        ("3.12.4", ">=3.10,!=3.12.*", False),
        ("3.13.0", "~=3.11", True),
        ("3.13.0", "~=3.11.2", False),
        ("3.10.0", "", True),
    ],
)
def test_a_requirement_is_read_as_pip_reads_it(version, required, fits):
    assert pythons.meets(version, required) == fits


def test_a_fitting_python_wins_over_one_with_pytorch():
    system = {"path": "system", "version": "3.10.1", "has_venv": True, "torch_folder": "/usr/lib"}
    plain = {"path": "plain", "version": "3.12.1", "has_venv": True, "torch_folder": None}
    conda = {**plain, "path": "conda", "torch_folder": "/opt/conda/lib"}
    assert pythons.choose([system, plain], ">=3.11") == plain
    assert pythons.choose([system, plain, conda], ">=3.11") == conda


def test_programs_get_a_temporary_folder_beside_the_environment(machine):
    python = program(machine.folder / "python", 'echo "$TMPDIR" >&2; test -d "$TMPDIR" && exit 1')
    result = machine.install(pythons=[{**machine.python, "path": python, "torch_folder": None}])
    assert result["msg"].endswith(f"{machine.root / UNFINISHED}/tmp")


def test_a_program_that_survives_its_run_holds_the_lock(machine):
    started, release = machine.folder / "started", machine.folder / "release"
    python = program(machine.folder / "python", f"touch {started}; until [ -e {release} ]; do sleep 0.1; done")
    installation = {**machine.installation, "pythons": [{**machine.python, "path": python, "torch_folder": None}]}
    child = os.fork()
    if not child:
        new_checkout.run(installation, None)
        os._exit(0)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        try:
            deadline = time.monotonic() + 60
            while not started.exists() and time.monotonic() < deadline:
                time.sleep(0.05)
            os.kill(child, signal.SIGKILL)
            os.waitpid(child, 0)
            second = pool.submit(machine.clone)
            assert not concurrent.futures.wait([second], timeout=1.5).done
        finally:
            release.touch()
        assert second.result(60)["cause"] == "python"


def test_only_the_user_can_read_the_credential_and_updates_still_have_it(machine):
    class Private(http.server.SimpleHTTPRequestHandler):
        def do_GET(self):
            if self.headers.get("Authorization") == f"Basic {base64.b64encode(b'deploy:s3cr3t@value').decode()}":
                return super().do_GET()
            self.send_response(401)
            self.send_header("WWW-Authenticate", "Basic realm=private")
            return self.end_headers()

    git(machine.origin, "update-server-info")
    handler = functools.partial(Private, directory=machine.origin)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}/.git"
        assert machine.clone("deploy:wrong", repository=url)["cause"] == "access"
        assert machine.clone("deploy:s3cr3t%40value", repository=url)["cause"] == "python"
        git(machine.root, "fetch", "--quiet")
        server.shutdown()
    holders = [path for path in machine.root.rglob("*") if path.is_file() and b"s3cr3t" in path.read_bytes()]
    assert [path.stat().st_mode & 0o777 for path in holders] == [0o600]


def test_the_key_of_a_new_git_host_is_accepted(machine, monkeypatch):
    script = 'case "$*" in *=accept-new*) for last; do :; done; exec sh -c "$last";; esac; exit 255'
    monkeypatch.setenv("GIT_SSH_COMMAND", program(machine.folder / "ssh", script))
    assert machine.clone(repository=f"git@git.invalid:{machine.origin}")["cause"] == "python"


def test_a_public_repository_on_github_needs_no_key(machine, monkeypatch):
    monkeypatch.setenv("GIT_SSH_COMMAND", program(machine.folder / "ssh", "echo 'Permission denied' >&2; exit 255"))
    write_files(machine.folder, {"gitconfig": f'[url "{machine.folder}/"]\ninsteadOf = https://github.com/\n'})
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", str(machine.folder / "gitconfig"))
    assert "Permission denied" in machine.clone(repository="git@github.com:closed")["msg"]
    assert machine.clone(repository="git@github.com:origin")["cause"] == "python"


def test_a_url_is_never_an_option(machine):
    assert machine.clone(repository=f"--upload-pack=touch {machine.folder}/ran;false")["cause"] == "access"
    assert not (machine.folder / "ran").exists()


def test_a_branch_is_checked_out_by_its_name(machine):
    git(machine.origin, "branch", "trial", "HEAD~")
    machine.clone(revision="trial")
    assert git(machine.root, "status", "-sb", "--untracked-files=no") == "## trial...origin/trial"


def test_a_commit_that_the_repository_lacks_is_the_cause(machine):
    assert machine.clone(revision="1" * 40)["cause"] == "revision"


@pytest.mark.parametrize(
    ("output", "cause"),
    [
        ("OSError: [Errno 28] No space left on device", "disk"),
        ("WARNING: Retrying (Retry(total=0, connect=None))\nERROR: No matching distribution found", "network"),
        ("python version: 2.3 Requires-Python >=3.11\nERROR: satisfies the requirement numpy==2.3 (from", "python"),
        ("python version: 2.3 Requires-Python >=3.11\nERROR: satisfies the requirement numpy==1.99 (from", "packages"),
    ],
)
def test_the_output_of_pip_shows_the_cause(output, cause):
    assert new_programs.cause_of(output, "packages") == cause


@pytest.mark.parametrize("name", ["notes.txt", ".git/HEAD", "ai-service/venv/pyvenv.cfg"])
def test_a_folder_with_unknown_files_is_left_alone(machine, name):
    write_files(machine.root, {name: ""})
    assert "is not empty" in machine.install()["msg"]
    assert not (machine.root / UNFINISHED).exists()


def test_an_environment_that_the_operator_has_created_gets_no_packages(machine):
    machine.clone()
    write_files(machine.service, {"venv/pyvenv.cfg": ""})
    assert machine.install()["msg"].startswith("no run has created")
    assert os.listdir(machine.service / "venv") == ["pyvenv.cfg"]


def test_a_missing_requirements_file_is_named(machine):
    assert machine.install(requirements=["typo.txt"])["msg"] == f"{machine.service}/typo.txt does not exist"


def test_another_repository_is_not_moved_into_place(machine):
    assert "has no other/scripts" in machine.install(folder=str(machine.root / "other"))["msg"]
    assert os.listdir(machine.root) == [UNFINISHED]
