# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node downloads a package once, from the sources that pip would use, and frees what no environment has."""

import contextlib
import fcntl
import functools
import http.server
import os
import shutil
import threading
import time
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import (
    environment_link,
    new_checkout,
    package_cache,
    pip_settings,
    uv,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import CACHE, STORE
from ansible_collections.ringrift.p2p.tests.support.rented_machine import Machine, package_files, torch, write_files

# Nothing listens on this port.
DEAD = "http://deploy:s3cr3t@127.0.0.1:1/simple"
SIZE = 300_000


class Index(http.server.SimpleHTTPRequestHandler):
    """Serves a folder. A path that begins with a number gets that status, and one with `silent` no response."""

    def do_GET(self):
        kind, name = self.path.split("/")[1], self.path.rpartition("/")[2]
        if kind == "silent":
            return time.sleep(3)
        if kind.isdigit() or (name and name in self.server.broken):
            return self.send_error(int(kind) if kind.isdigit() else 500)
        self.server.downloads += [name.partition("-")[0]] if name.endswith(".whl") else []
        self.path = f"/{name}"
        return super().do_GET()

    def do_HEAD(self):
        self.send_error(405)

    def end_headers(self):
        self.send_header("Cache-Control", "max-age=600" if self.path.endswith(".whl") else "no-cache")
        super().end_headers()

    def log_message(self, *_words):
        pass


@contextlib.contextmanager
def served(folder):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Index, directory=folder)) as server:
        server.downloads, server.broken, server.url = [], [], f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def configure(tmp_path, monkeypatch):
    def write(**settings):
        for name in [name for name in os.environ if name.startswith("PIP_")]:
            monkeypatch.delenv(name)
        lines = "".join(f"{name} = {value}\n" for name, value in settings.items())
        write_files(tmp_path, {"pip.conf": f"[global]\nextra-index-url =\nfind-links =\n{lines}"})
        monkeypatch.setenv("PIP_CONFIG_FILE", str(tmp_path / "pip.conf"))
        monkeypatch.setenv("no_proxy", "*")

    return write


@pytest.fixture
def machine(tmp_path, monkeypatch, configure):
    """Yield a machine without PyTorch, whose packages come over HTTP."""
    machine = Machine(tmp_path, monkeypatch)
    machine.installation["pythons"] = [machine.python]
    machine.trainings = tmp_path / "ringrift-trainings"
    with served(machine.index) as machine.server:
        configure(index_url=f"{machine.server.url}/simple")
        yield machine


def install_training(machine, **changes):
    root = machine.trainings / "code" / "one"
    installation = {**machine.installation, "root": str(root), "folder": str(root / "ai-service"), **changes}
    return new_checkout.run(installation, None, store=str(machine.trainings / STORE), training_variables={})


def must_succeed(result):
    assert not result.get("failed"), result
    return result


# --- one download ---


@pytest.mark.parametrize("steps", [(Machine.install, install_training), (install_training, Machine.install)])
def test_the_orchestrator_and_a_training_share_their_downloads(machine, monkeypatch, steps):
    write_files(machine.folder, {"uv.toml": "no-cache = true\ncompile-bytecode = true\n"})
    for name, value in {"NO_CACHE": 1, "COMPILE_BYTECODE": 1, "CONFIG_FILE": machine.folder / "uv.toml"}.items():
        monkeypatch.setenv(f"UV_{name}", str(value))
    must_succeed(steps[0](machine))
    machine.server.downloads.clear()
    must_succeed(steps[1](machine))
    assert machine.server.downloads == []
    assert not list(machine.folder.glob(f"**/{STORE}/*/lib/*/site-packages/trainer/__pycache__"))


def test_a_failed_installation_keeps_its_downloads(machine):
    machine.publish("torch", "2.13.0", torch("2.13.0", has_gpu=False))
    assert machine.install()["cause"] == "pytorch"
    machine.server.downloads.clear()
    must_succeed(machine.install(gpus={**machine.gpus, "are_needed": False}))
    assert machine.server.downloads == []


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_another_users_store_is_not_shared(tmp_path):
    own, other = tmp_path / "ringrift/ai-service" / STORE, tmp_path / "ringrift-trainings" / STORE
    for folder in (own, other / CACHE):
        folder.mkdir(parents=True)
    assert package_cache.path_for(own) == other / CACHE
    os.chown(other, 4711, 4711)
    assert package_cache.path_for(own) == own / CACHE


# --- the disk ---


def test_a_deleted_environment_frees_what_no_other_store_has(machine):
    with zipfile.ZipFile(machine.index / "bulky-1.0-py3-none-any.whl", "w") as wheel:
        for path, content in {**package_files("bulky", "1.0"), "bulky/kernels.bin": os.urandom(SIZE)}.items():
            wheel.writestr(path, content)
    must_succeed(machine.install())
    must_succeed(
        install_training(machine, revision=machine.commit({"requirements.txt": "-r more.txt\nnumpy\nbulky\n"}))
    )

    def has_bulky():
        return any(path.lstat().st_size == SIZE for path in machine.folder.glob("ringrift*/**/*"))

    environment_link.delete_unused(str(machine.service), [])
    assert list(machine.service.glob(f"{STORE}/{CACHE}/archive-v*/*/bulky"))
    with open(machine.service / STORE / "lock", "ab") as lock_of_build:
        fcntl.flock(lock_of_build, fcntl.LOCK_EX)
        environment_link.delete_unused(str(machine.trainings), [])
    assert has_bulky()
    environment_link.delete_unused(str(machine.trainings), [])
    assert not has_bulky()
    shutil.rmtree(machine.trainings)
    machine.server.downloads.clear()
    must_succeed(install_training(machine))
    assert machine.server.downloads == []


# --- the sources ---


@pytest.mark.parametrize(
    ("name", "status", "is_dead"),
    [
        ("extra-index-url", 404, False),
        ("extra-index-url", 401, False),
        ("extra-index-url", 503, True),
        ("extra-index-url", "silent", True),
        ("find-links", 404, True),
        ("find-links", "wheels", False),
    ],
)
def test_a_source_that_pip_would_skip_is_dead(tmp_path, configure, name, status, is_dead):
    with served(tmp_path) as server:
        source = f"{server.url}/{status}/"
        configure(index_url=f"{server.url}/simple", timeout=0.5, **{name: source})
        assert list(uv.dead_sources(pip_settings.read())) == ([source] if is_dead else [])


def test_a_dead_extra_index_is_skipped_and_reported(machine, configure):
    url = machine.server.url
    configure(index_url=f"{url}/simple", extra_index_url=f"{DEAD} {url}/401 {url}/403")
    (_installed, note) = must_succeed(machine.install())["done"]
    assert note.startswith(f"skipped the package source http://127.0.0.1:1/simple (set in {machine.folder}/pip.conf): ")


@pytest.mark.parametrize("option", ["--extra-index-url ", "--extra-index-url=", "-f ", "--find-links "])
def test_a_dead_source_in_the_requirements_is_skipped_and_reported(machine, option):
    revision = machine.commit({"requirements.txt": f"{option}{DEAD}\n-r more.txt\nnumpy\n"})
    (_installed, note) = must_succeed(machine.install(revision=revision))["done"]
    assert note.startswith("skipped the package source http://127.0.0.1:1/simple (set in the requirements): ")


def test_a_package_that_only_the_dead_main_index_has_is_a_network_error(machine, configure):
    configure(index_url=DEAD, find_links=machine.index)
    result = machine.install(revision=machine.commit({"requirements.txt": "missing\n"}))
    assert result["cause"] == "network"
    assert f"skipped: http://127.0.0.1:1/simple (set in {machine.folder}/pip.conf)" in result["msg"]
    assert "s3cr3t" not in result["msg"]


@pytest.mark.parametrize("package", ["uv", "numpy"])
def test_a_failed_download_names_its_source_and_the_file(machine, monkeypatch, package):
    monkeypatch.setenv("UV_HTTP_RETRIES", "0")
    machine.server.broken += [path.name for path in machine.index.glob(f"{package}-*")]
    result = machine.install()
    assert result["cause"] == "network"
    assert f"{machine.server.url}/simple (set in {machine.folder}/pip.conf)" in result["msg"]


@pytest.mark.parametrize(
    ("stated", "variable", "seconds"), [(120, "", "120"), (120, "0.5", "1"), ("soon", "", None), ("inf", "", None)]
)
def test_uv_gets_pips_timeout(tmp_path, monkeypatch, configure, stated, variable, seconds):
    configure(timeout=stated)
    monkeypatch.setenv("PIP_DEFAULT_TIMEOUT", variable)
    monkeypatch.delenv("UV_HTTP_TIMEOUT", raising=False)
    assert uv.variables(tmp_path, pip_settings.read()).get("UV_HTTP_TIMEOUT") == seconds
