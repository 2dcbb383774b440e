# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The choice of Python and PyTorch, the test of an environment, and where uv and the packages come from."""

from __future__ import annotations

import base64
import functools
import hashlib
import http.server
import json
import os
import platform
import ssl
import subprocess
import sys
import tarfile
import threading

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import (
    new_environment,
    pip_settings,
    pythons,
    pytorch,
)
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import STORE, UV_PROGRAM
from ansible_collections.ringrift.p2p.tests.support.rented_machine import Machine, torch, write_files

FULL = "CUDA error: out of memory\nCompile with `TORCH_USE_CUDA_DSA` to enable device-side assertions."


@pytest.fixture
def machine_without_uv(tmp_path, monkeypatch):
    return Machine(tmp_path, monkeypatch)


@pytest.fixture
def machine(machine_without_uv, monkeypatch):
    machine_without_uv.skip_unpacking_uv(monkeypatch)
    return machine_without_uv


def interpreters(*versions):
    return [{"path": version, "version": version, "torch_folder": None} for version in versions]


@pytest.mark.parametrize(
    ("versions", "required", "chosen"),
    [
        (("3.14.1", "3.12.1"), ">=3.11", "3.12.1"),
        (("3.11.0rc1", "3.13.0"), ">=3.11", "3.13.0"),
        (("3.10.12", "3.11.0rc1", "3.15.0"), "", None),
        (("3.11.4", "3.12.1"), ">=3.12", "3.12.1"),
        (("3.13.0", "3.14.1"), ">=3.14", "3.14.1"),
    ],
)
def test_a_released_python_with_wheels_is_chosen(versions, required, chosen):
    python = pythons.choose(interpreters(*versions), required)
    assert (python and python["version"]) == chosen


@pytest.mark.parametrize(("version", "fits"), [("3.14.1", True), ("3.11.0rc1", False), ("3.10.12", False)])
def test_the_operators_python_has_to_be_released_and_meet_the_requirement(version, fits):
    assert bool(pythons.choose(interpreters(version), ">=3.11", is_named=True)) == fits


def hardware(driver, capability):
    return [pytorch.Hardware(pytorch.parse_version(driver), pytorch.parse_version(capability))]


@pytest.mark.parametrize(
    ("release", "architecture", "driver", "capability", "backend"),
    [
        ("2.13.0", "x86_64", "580.65", "8.9", None),
        ("2.13.0", "aarch64", "580.65", "9.0", None),
        ("2.13.0", "x86_64", "", "", None),
        ("2.13.0", "x86_64", "535.1", "8.9", "cu126"),
        ("2.13.0", "aarch64", "570.1", "9.0", "cu126"),
        ("2.13.0", "x86_64", "580.65", "7.0", "cu126"),
        ("2.13.0", "x86_64", "570.1", "12.0", "cu129"),
        ("2.13.0", "aarch64", "575.5", "10.0", "cu129"),
        ("2.13.0", "x86_64", "580.65", "12.0", None),
        ("2.9.1", "x86_64", "570.1", "9.0", None),
        ("2.9.1", "aarch64", "570.1", "9.0", "cu128"),
        ("", "x86_64", "570.1", "8.9", "cu128"),
    ],
)
def test_the_build_follows_from_the_driver_and_the_architecture(release, architecture, driver, capability, backend):
    assert pytorch.backend(release, architecture, hardware(driver, capability)) == backend


@pytest.mark.parametrize("release", ["2.12.0", "2.14.0"])
def test_a_release_without_a_build_for_cuda_12_9_needs_a_newer_driver_on_blackwell(release):
    with pytest.raises(LookupError, match="needs driver 580 or later for this GPU, and the machine has driver 570"):
        pytorch.backend(release, "x86_64", hardware("570.1", "12.0"))


@pytest.mark.parametrize(
    ("driver", "capability", "reason"),
    [
        ("470.1", "8.6", "needs driver 525 or later for this GPU, and the machine has driver 470"),
        ("0", "", "needs driver 525 or later for this GPU, and the machine has no driver that works"),
    ],
)
def test_a_driver_that_no_build_suits_is_named_before_any_download(machine, driver, capability, reason):
    result = machine.install(pythons=[machine.python], gpus={**machine.gpus, "hardware": [[driver, capability]]})
    assert (result["cause"], result["msg"]) == ("pytorch", f"PyTorch 2.13.0 {reason}")
    assert not (machine.service / STORE / UV_PROGRAM).exists()


def test_an_older_driver_gets_its_own_build_and_never_the_usual_one(machine):
    changes = {"pythons": [machine.python], "gpus": {**machine.gpus, "hardware": [["570.1", "8.9"]]}}
    assert machine.install(**changes)["msg"].startswith("its GPU needs torch==2.13.0+cu126, and uv can't install")
    machine.publish("torch", "2.13.0+cu126", torch("2.13.0+cu126"))
    machine.install(**changes)
    assert machine.torch_version() == "2.13.0+cu126"


@pytest.mark.parametrize(("error", "is_busy"), [(FULL, False), ("the job was disturbed", True)])
def test_a_gpu_that_a_job_holds_is_untested_and_keeps_its_pytorch(machine, error, is_busy):
    machine.give_torch("2.7.0", gpu_error=error)
    result = machine.install(gpus={**machine.gpus, "are_busy": is_busy})
    assert "the GPU is untested" in result["done"][1]
    assert machine.torch_version() == "2.7.0"


@pytest.mark.parametrize("fault", [{"gradient": None}, {"has_gpu": False}])
def test_a_busy_gpu_excuses_no_other_fault(machine, fault):
    machine.give_torch("2.7.0", **fault)
    machine.install(gpus={**machine.gpus, "are_busy": True})
    assert machine.torch_version() == "2.13.0"


def test_the_first_line_of_pytorchs_error_is_quoted(machine):
    machine.publish("torch", "2.13.0", torch("2.13.0", gpu_error="no kernel image\nFor debugging, set a variable."))
    assert machine.install(pythons=[machine.python])["msg"].endswith("on the GPU: RuntimeError: no kernel image")


def test_a_machine_without_a_gpu_has_to_train_on_its_cpu(machine):
    machine.publish("torch", "2.13.0", torch("2.13.0", gradient=None))
    result = machine.install(pythons=[machine.python], gpus={"hardware": [], "are_needed": False, "are_busy": False})
    assert result["msg"].startswith("an optimizer can't make a step on the CPU: AttributeError")


def test_a_failed_download_of_python_ends_with_its_cause_and_a_command(machine):
    result = machine.install(pythons=interpreters("3.10.12", "3.11.0rc1"), is_python_named=False)
    assert result["cause"] == "python"
    assert result["msg"].startswith(
        "it has Python 3.10.12, 3.11.0rc1, but RingRift needs a released Python >=3.11,<3.14"
    )
    assert result["msg"].endswith(f"(os error 2). Install one with `{pythons.INSTALL_COMMAND}`")


@pytest.mark.slow
def test_uv_brings_a_python_if_none_fits(machine, monkeypatch):
    major, minor, patch = sys.version_info[:3]
    name, archive = f"python{major}.{minor}", machine.folder / "python.tar"
    skipped = ("site-packages", "test", "__pycache__", "idlelib")
    with tarfile.open(archive, "w", dereference=True) as stream:
        stream.add(os.path.realpath(sys.executable), f"python/bin/{name}")

        def keep(entry):
            return None if os.path.basename(entry.name) in skipped or entry.name.endswith(".a") else entry

        stream.add(os.path.dirname(os.__file__), f"python/lib/{name}", filter=keep)
    download = {"name": "cpython", "arch": {"family": platform.machine(), "variant": None}, "os": "linux"}
    download.update(libc="gnu", major=major, minor=minor, patch=patch, prerelease="", variant=None)
    download.update(url=archive.as_uri(), sha256=hashlib.sha256(archive.read_bytes()).hexdigest())
    write_files(machine.folder, {"downloads.json": json.dumps({"local": download})})
    monkeypatch.setenv("UV_PYTHON_DOWNLOADS_JSON_URL", str(machine.folder / "downloads.json"))
    monkeypatch.delenv("UV_PYTHON_INSTALL_MIRROR")
    monkeypatch.setattr(pythons, "PYTHONS_WITH_WHEELS", f"=={major}.{minor}.*")
    result = machine.install(pythons=interpreters("3.9.18"), is_python_named=False)
    assert not result.get("failed"), result
    assert machine.run("import os, sys; print(os.path.realpath(sys.executable))").startswith(
        f"{machine.service}/{STORE}"
    )


def test_a_wheel_of_uv_with_another_checksum_is_never_run(machine_without_uv):
    machine = machine_without_uv
    content = machine.uv_wheel.read_bytes()
    machine.uv_wheel.unlink()
    machine.uv_wheel.write_bytes(content + b"\0")
    assert machine.install()["msg"].endswith("does not have the pinned checksum")
    assert not (machine.service / STORE / UV_PROGRAM).exists()


def test_uv_and_the_packages_come_from_pips_private_index_with_its_certificate(machine_without_uv, monkeypatch):
    machine = machine_without_uv

    class Index(http.server.SimpleHTTPRequestHandler):
        def do_GET(self):
            if self.headers.get("Authorization") != f"Basic {base64.b64encode(b'deploy:s3cr3t').decode()}":
                return self.send_error(401)
            self.path = f"/{self.path.rpartition('/')[2]}"
            return super().do_GET()

    certificate, key = machine.folder / "certificate.pem", machine.folder / "key.pem"
    options = "req -x509 -newkey rsa:2048 -nodes -subj /CN=index -addext subjectAltName=IP:127.0.0.1".split()
    options += ["-addext", "basicConstraints=critical,CA:false", "-keyout", key, "-out", certificate]
    subprocess.run(["openssl", *options], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    for name in [name for name in os.environ if name.startswith(("PIP_", "REQUESTS_"))]:
        monkeypatch.delenv(name)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Index, directory=machine.index)) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        settings = machine.folder / "pip.conf"
        monkeypatch.setenv("PIP_CONFIG_FILE", str(settings))
        index = (
            f"[global]\nindex-url = https://deploy:s3cr3t@127.0.0.1:{server.server_port}/simple\nextra-index-url =\n"
        )
        settings.write_text(index)
        refused = machine.install()
        settings.write_text(f"{index}[install]\ncert = {certificate}\n")
        result = machine.install()
        server.shutdown()
    assert "CERTIFICATE_VERIFY_FAILED" in refused["msg"]
    assert "s3cr3t" not in refused["msg"]
    assert not result.get("failed"), result


def test_pips_variables_win_over_its_files_and_missing_folders_are_skipped(tmp_path, monkeypatch):
    write_files(tmp_path, {"pip.conf": "[global]\nindex_url = https://a.invalid\ntrusted-host =\n  a.invalid\n  b\n"})
    variables = {"CONFIG_FILE": str(tmp_path / "pip.conf"), "NO_INDEX": "0", "EXTRA_INDEX_URL": "https://b.invalid"}
    for name, value in {**variables, "FIND_LINKS": f"/missing {tmp_path}"}.items():
        monkeypatch.setenv(f"PIP_{name}", value)
    expected = ["https://a.invalid", "https://b.invalid"], [tmp_path.as_uri()], ["a.invalid", "b"]
    assert pip_settings.read()[:3] == expected


def test_included_files_and_constraints_are_read():
    files = {
        "a.txt": "one  # first\n-r sub/b.txt\n",
        "sub/b.txt": "two \\\n >=2\n-c c.txt\n-r ../a.txt",
        "sub/c.txt": "x<3",
    }
    assert new_environment.read_packages(["a.txt"], files.get, "/") == (["one", "two   >=2"], ["x<3"])


def test_a_process_and_its_children_keep_their_packages_when_the_link_is_switched(machine):
    machine.install()
    code = """
import os, subprocess, sys
os.remove({link!r})
import trainer
subprocess.run([sys.executable, "-c", "import trainer"], check=True)
print(len(sys.path) == len(set(sys.path)), sys.prefix)
"""
    environment = (machine.service / "venv").resolve()
    assert machine.run(code.format(link=str(machine.service / "venv"))) == f"True {environment}"
