# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The proposed commands, run by the real pip with packages of the same names and versions as PyTorch's."""

from __future__ import annotations

import os
import pathlib
import shlex
import subprocess
import sys
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._release import installed, pytorch
from ansible_collections.ringrift.p2p.tests.unit import controller_code

# These are the aarch64 builds on PyPI and on PyTorch's own index. On PyPI, only the last one has CUDA.
PYPI, OWN = ("2.9.1", "2.10.0", "2.13.0"), ("2.9.1+cu128", "2.10.0+cu128")


def publish(index: pathlib.Path, versions: tuple[str, ...]) -> str:
    """Return the address of a package index that has these versions."""
    folder = index / "torch"
    folder.mkdir(parents=True)
    links = []
    for version in versions:
        name, metadata = f"torch-{version}-py3-none-any.whl", f"torch-{version}.dist-info"
        with zipfile.ZipFile(folder / name, "w") as wheel:
            wheel.writestr(f"{metadata}/METADATA", f"Metadata-Version: 2.1\nName: torch\nVersion: {version}\n")
            wheel.writestr(f"{metadata}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
            wheel.writestr(f"{metadata}/RECORD", "")
        links.append(f'<a href="{name.replace("+", "%2B")}">{name}</a>')
    (folder / "index.html").write_text("\n".join(links), encoding="utf-8")
    return index.as_uri()


class Node:
    """An interpreter with pip and two package indexes."""

    def __init__(self, folder: pathlib.Path) -> None:
        subprocess.run([sys.executable, "-m", "venv", str(folder / "venv")], check=True)
        self.python = str(folder / "venv/bin/python")
        self.pypi, self.own = publish(folder / "pypi", PYPI), publish(folder / "own", OWN)

    def install(self, *words: str) -> str:
        """Run `pip install` with these arguments, and return the installed version of PyTorch."""
        pip = [self.python, "-m", "pip", "--isolated", "--disable-pip-version-check"]
        arguments = [word.replace(pytorch.INDEX, self.own) for word in words]
        environment = {"PIP_CONFIG_FILE": "/dev/null"}
        subprocess.run([*pip, "install", "-q", "--index-url", self.pypi, *arguments], check=True, env=environment)
        shown = subprocess.run([*pip, "list"], check=True, env=environment, capture_output=True, text=True).stdout
        return next(line.split()[1] for line in shown.splitlines() if line.startswith("torch "))


@pytest.fixture(name="node", scope="module")
def fixture_node(tmp_path_factory: pytest.TempPathFactory) -> Node:
    return Node(tmp_path_factory.mktemp("node"))


@pytest.mark.slow
def test_a_build_without_cuda_is_replaced_by_the_same_version_with_it(node: Node) -> None:
    assert node.install("torch==2.9.1") == "2.9.1"
    assert node.install(*pytorch.matching_build("2.9.1+cpu", "aarch64", [])) == "2.9.1+cu128"


@pytest.mark.parametrize("wanted, version", [("torch>=2.6,<2.11", "2.10.0+cu128"), ("torch>=2.6", "2.13.0")])
@pytest.mark.slow
def test_installing_requirements_never_brings_a_build_without_cuda(
    wanted: str, version: str, node: Node, tmp_path
) -> None:
    (tmp_path / "requirements.txt").write_text(wanted + "\n", encoding="utf-8")
    words = [*pytorch.pip_options("aarch64", True), "-r", f"{tmp_path}/requirements.txt"]
    # A build with CUDA that meets the requirement stays.
    assert node.install("torch==2.9.1+cu128", "--index-url", pytorch.INDEX) == "2.9.1+cu128"
    assert node.install(*words) == "2.9.1+cu128"
    assert node.install("--upgrade", *words) == version


def test_other_machines_need_no_extra_index() -> None:
    assert pytorch.pip_options("x86_64", True) == pytorch.pip_options("aarch64", False) == []


@pytest.mark.parametrize(
    ("version", "machine", "requirement"),
    [
        ("2.5.1.post108", "x86_64", "torch==2.5.1+cu124"),
        ("2.5.1", "aarch64", "torch==2.6.0+cu126"),
        ("2.13.0+cpu", "aarch64", "torch==2.13.0+cu130"),
    ],
)
def test_the_replacement_is_a_published_build_of_the_nearest_release(version, machine, requirement) -> None:
    assert pytorch.matching_build(version, machine, [])[0] == requirement


@pytest.mark.slow
def test_the_printed_command_works_in_an_environment_without_pip(node: Node, tmp_path) -> None:
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", tmp_path / "venv"], check=True)
    python, files = str(tmp_path / "venv/bin/python"), Files("/")
    installer = installed.installer(files, installed.engine_versions(files, str(tmp_path), python, None))
    software = {"interpreter": python, "installer": {**installer, "uv": None, "owner": "root"}}
    arguments = pytorch.matching_build("2.9.1+cpu", "aarch64", [])
    command = controller_code.pip_install({"orchestrator": software}, arguments, False)
    argv = shlex.split(shlex.split(command)[-1].replace(pytorch.INDEX, node.own))
    subprocess.run(argv, check=True, env={"PATH": os.environ["PATH"], "PIP_CONFIG_FILE": "/dev/null"})
    assert list((tmp_path / "venv").glob("lib/*/site-packages/torch-2.9.1+cu128.dist-info"))


@pytest.mark.parametrize(
    ("installer", "torch", "expected"),
    [
        ({"owner": "root", "has_pip": True}, {}, "env PIP_BREAK_SYSTEM_PACKAGES=1 /py -m pip install x"),
        ({"owner": "ubuntu", "uv": "/uv"}, {}, "runuser -u ubuntu -- env UV_BREAK_SYSTEM_PACKAGES=1 /uv pip install"),
        ({"owner": "root"}, {}, "python3 -m pip --python /py install x"),
        (
            {"owner": "root", "has_pip": True},
            {"user": "ubuntu", "user_base": "/u"},
            "runuser -u ubuntu -- env PIP_BREAK_SYSTEM_PACKAGES=1 PYTHONUSERBASE=/u /py -m pip install --user x",
        ),
    ],
)
def test_the_command_uses_the_installer_and_the_user_that_the_node_has(installer, torch, expected) -> None:
    installer, torch = {"has_pip": False, "has_ensurepip": False, "uv": None, **installer}, {"user_base": None, **torch}
    observation = {"orchestrator": {"interpreter": "/py", "installer": installer, "torch": torch}}
    assert expected in controller_code.pip_install(observation, ["x"], True)
