# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An installation on an empty machine, with real git and uv, and local packages."""

from __future__ import annotations

import base64
import concurrent.futures
import functools
import http.server
import os
import signal
import sys
import threading
import time

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import new_checkout, new_programs, pythons
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import BASE_PYTHON, STORE, UNFINISHED
from ansible_collections.ringrift.p2p.tests.support.rented_machine import Machine, git, program, torch, write_files


@pytest.fixture
def machine(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


@pytest.mark.slow
def test_a_machine_gets_a_plain_checkout_and_keeps_its_pytorch_and_its_data(machine):
    write_files(machine.service, {"logs/p2p.log": "earlier", "config/distributed_hosts.yaml": "hosts:"})
    commit = machine.installation["revision"]
    assert machine.install()["done"] == [f"installed RingRift {commit[:12]} in {machine.root}"]
    assert machine.torch_version() == "2.7.0"
    assert git(machine.root, "rev-parse", "HEAD") == commit
    assert git(machine.root, "status", "-sb", "--untracked-files=no") == "## main...origin/main [behind 1]"
    assert "venv" not in git(machine.root, "status", "--short")
    assert sorted(os.listdir(machine.root)) == [".git", "ai-service"]
    assert (machine.service / "logs/p2p.log").read_text() == "earlier"
    assert (machine.service / "venv" / BASE_PYTHON).read_text() == f"{sys.executable}\n"
    assert (machine.service / ".env.local").read_text() == "RINGRIFT_RAFT_ENABLED=false\n"
    assert machine.install() == {"changed": False}


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["old NumPy", "no GPU", "wrong result", "no optimizer", "conflict"])
def test_a_pytorch_that_does_not_work_is_replaced_in_the_environment_only(machine, fault):
    gradient = {"wrong result": 3, "no optimizer": None}.get(fault, 4)
    machine.give_torch("2.1.0" if fault == "old NumPy" else "2.7.0", has_gpu=fault != "no GPU", gradient=gradient)
    if fault == "conflict":
        machine.publish("trainer", "1.0", requires=["torch>=2.9"])
    own = (machine.folder / "machine/torch/__init__.py").read_text()
    result = machine.install()
    assert not result.get("failed"), result
    assert machine.torch_version() == "2.13.0"
    assert (machine.folder / "machine/torch/__init__.py").read_text() == own


@pytest.mark.slow
def test_an_environment_that_does_not_compute_is_unfinished_and_is_rebuilt(machine):
    machine.give_torch("2.1.0")
    machine.publish("torch", "2.13.0", torch("2.13.0", has_gpu=False))
    result = machine.install()
    assert result["cause"] == "pytorch"
    assert "finds no GPU. With the machine's own PyTorch" in result["msg"]
    assert result["msg"].endswith("Numpy is not available")
    assert result["done"] == [f"left an unfinished installation in {machine.root}"]

    # This also empties the file in uv's cache.
    next(machine.service.glob(f"{STORE}/*/lib/*/site-packages/numpy/__init__.py")).write_text("")
    machine.give_torch("2.7.0")
    newer = machine.commit({"third.py": ""})
    assert machine.install(revision=newer)["done"] == [f"installed RingRift {newer[:12]} in {machine.root}"]
    assert not (machine.root / UNFINISHED).exists()


def test_the_python_has_to_meet_the_requirement_of_the_checkout(machine):
    result = machine.install(revision=machine.commit({"pyproject.toml": 'requires-python = ">=3.99"\n'}))
    assert result["cause"] == "python"
    assert result["msg"] == f"it has Python {machine.python['version']}, but RingRift needs a released Python >=3.99"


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
    system = {"path": "system", "version": "3.10.1", "torch_folder": "/usr/lib"}
    plain = {"path": "plain", "version": "3.12.1", "torch_folder": None}
    conda = {**plain, "path": "conda", "torch_folder": "/opt/conda/lib"}
    assert pythons.choose([system, plain], ">=3.11") == plain
    assert pythons.choose([system, plain, conda], ">=3.11") == conda


def test_programs_get_a_temporary_folder_beside_the_environment(machine):
    python = program(machine.folder / "python", f'test -d "$TMPDIR" && echo "$TMPDIR" >{machine.folder}/seen')
    machine.install(pythons=[{**machine.python, "path": python, "torch_folder": None}])
    assert (machine.folder / "seen").read_text() == f"{machine.service / STORE}/tmp\n"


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
            second = pool.submit(machine.install)
            assert not concurrent.futures.wait([second], timeout=1.5).done
        finally:
            release.touch()
        assert not second.result(60).get("failed")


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
        ("error: Failed to fetch: https://pypi.org/simple/numpy/\n  cause: error sending request for url", "network"),
        ("  cause: Because the current Python version (3.11.2) does not satisfy Python>=3.12 and numpy", "python"),
        ("  cause: Because there is no version of numpy==1.99 and you require numpy==1.99", "packages"),
    ],
)
def test_the_output_of_uv_shows_the_cause(output, cause):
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
