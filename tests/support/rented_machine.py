# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An empty machine with an origin and a package index. Git and uv are real, and the packages are made up."""

import base64
import hashlib
import os
import platform
import subprocess
import sys
import zipfile

from ansible_collections.ringrift.p2p.plugins.module_utils._release import new_checkout, uv
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import UV_PROGRAM, UV_VERSION
from ansible_collections.ringrift.p2p.plugins.module_utils._ringrift.layout import SCRIPT
from ansible_collections.ringrift.p2p.tests.support import wheels

NUMPY = "__version__ = {!r}\nones = lambda shape, dtype: 1\nallclose = lambda actual, expected: actual == expected\n"
# The product of two matrices of ones gives each weight a gradient of 4.
_TORCH = """
import types, numpy as arrays
cuda = types.SimpleNamespace(is_available=lambda: HAS_GPU)
class Tensor:
    value = 1
    requires_grad_ = sum = backward = detach = cpu = __matmul__ = lambda self, *other: self
    numpy = lambda self: self.value
    def to(self, device):
        if device == "cuda" and GPU_ERROR:
            raise RuntimeError(GPU_ERROR)
        return self
def from_numpy(array):
    if __version__.startswith("2.1.") and arrays.__version__ >= "2":
        raise RuntimeError("Numpy is not available")
    return Tensor()
def _optimizer(weights, lr):
    if GRADIENT is None:
        raise AttributeError("module 'sys' has no attribute 'get_int_max_str_digits'")
    return types.SimpleNamespace(step=lambda: setattr(weights[0], "value", weights[0].value - lr * GRADIENT))
optim = types.SimpleNamespace(SGD=_optimizer)
"""


def torch(version, has_gpu=True, gradient=4, gpu_error=None):
    """Return the source of a PyTorch. Without a `gradient`, it multiplies, but can't create an optimizer."""
    return f"__version__, HAS_GPU, GRADIENT, GPU_ERROR = {(version, has_gpu, gradient, gpu_error)!r}{_TORCH}"


def package_files(name, version, source="", requires=()):
    metadata = [f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"]
    metadata += [f"Requires-Dist: {requirement}\n" for requirement in requires]
    files = {
        f"{name}/__init__.py": source or f"__version__ = {version!r}\n",
        f"{name}-{version}.dist-info/METADATA": "".join(metadata),
        f"{name}-{version}.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    record = f"{name}-{version}.dist-info/RECORD"
    digests = {path: base64.urlsafe_b64encode(hashlib.sha256(text.encode()).digest()) for path, text in files.items()}
    lines = [f"{path},sha256={digest.decode().rstrip('=')},\n" for path, digest in digests.items()]
    return {**files, record: "".join([*lines, f"{record},,\n"])}


def write_files(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content)


def git(folder, *arguments):
    identity = ["-c", "user.name=Test", "-c", "user.email=test@example.invalid"]
    return subprocess.check_output(["git", *identity, "-C", str(folder), *arguments], text=True).strip()


def program(path, script):
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)
    return str(path)


class Machine:
    """An empty machine with PyTorch 2.7.0, an origin that pins 2.13.0, and an index that has only the latter."""

    def __init__(self, folder, monkeypatch):
        self.folder, self.origin, self.root = folder, folder / "origin", folder / "ringrift"
        self.service, self.index = self.root / "ai-service", folder / "index"
        self.index.mkdir()
        wheel = wheels.download("uv", UV_VERSION)
        self.uv_wheel = self.index / wheel.name
        self.uv_wheel.symlink_to(wheel)
        for name, value in {"CONFIG_FILE": os.devnull, "NO_INDEX": "1", "FIND_LINKS": str(self.index)}.items():
            monkeypatch.setenv(f"PIP_{name}", value)
        monkeypatch.setenv("no_proxy", "*")
        monkeypatch.setenv("UV_PYTHON_INSTALL_MIRROR", (folder / "mirror").as_uri())
        monkeypatch.delenv("GIT_SSH_COMMAND", raising=False)
        self.give_torch("2.7.0")
        self.publish("torch", "2.13.0", torch("2.13.0"))
        self.publish("numpy", "2.2.6", NUMPY.format("2.2.6"))
        self.publish("trainer", "1.0", requires=["torch>=2"])
        self.origin.mkdir()
        git(self.origin, "init", "--quiet", "--initial-branch=main")
        files = {SCRIPT: "", "config/shipped.yaml": "", "requirements.txt": "-r more.txt\nnumpy==2.2.6\n"}
        commit = self.commit({**files, ".gitignore": "venv/\n", "more.txt": "Torch==2.13.0  # pinned\ntrainer\n"})
        self.commit({"newer.py": ""})
        self.python = {"path": sys.executable, "version": platform.python_version(), "torch_folder": None}
        self.gpus = {"hardware": [["580.65", "8.9"]], "are_needed": True, "are_busy": False}
        self.installation = {
            "root": str(self.root),
            "folder": str(self.service),
            "repository": str(self.origin),
            "revision": commit,
            "pythons": [{**self.python, "torch_folder": str(folder / "machine")}],
            "is_python_named": True,
            "requirements": ["requirements.txt"],
            "gpus": self.gpus,
        }

    def skip_unpacking_uv(self, monkeypatch):
        """Give installations a link to uv. Unpacking it takes longer than all else that they do."""

        def provide(store, _settings):
            if not (store / UV_PROGRAM).exists():
                (store / UV_PROGRAM).symlink_to(wheels.program("uv", UV_VERSION))
            return str(store / UV_PROGRAM)

        monkeypatch.setattr(uv, "provide", provide)

    def give_torch(self, version, **faults):
        write_files(self.folder / "machine", package_files("torch", "2.7.0", torch(version, **faults)))

    def publish(self, name, version, source="", requires=()):
        with zipfile.ZipFile(self.index / f"{name}-{version}-py3-none-any.whl", "w") as wheel:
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

    def run(self, code):
        """Return what a program prints that is started as RingRift starts its jobs."""
        return subprocess.check_output([self.service / "venv/bin/python", "-c", code], text=True).strip()

    def torch_version(self):
        return self.run("import torch, trainer; print(torch.__version__)")
