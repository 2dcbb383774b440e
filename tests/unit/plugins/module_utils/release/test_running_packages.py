# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node reports the packages that its running orchestrator can import, as a real process confirms."""

from __future__ import annotations

import getpass
import os
import subprocess
import sys

import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import software
from ansible_collections.ringrift.p2p.plugins.module_utils._observation.observed_node import ObservedNode
from ansible_collections.ringrift.p2p.plugins.module_utils._release import installed

SITE = f"lib/python{sys.version_info.major}.{sys.version_info.minor}/site-packages"
PRINT_VERSION = "import importlib.metadata as m\nprint(*[d.version for d in m.distributions(name='pysyncobj')][:1])"


def install(folder, version):
    info = folder / f"pysyncobj-{version}.dist-info"
    info.mkdir(parents=True)
    (info / "METADATA").write_text(f"Name: pysyncobj\nVersion: {version}\n")


@pytest.fixture(scope="module")
def top(tmp_path_factory):
    """Create virtual environments, a home and a folder of packages, each with a different version of PySyncObj."""
    folder = tmp_path_factory.mktemp("node")
    system = ["--system-site-packages"]
    for name, options in (("venv", []), ("shared", system), ("both", system)):
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", *options, folder / name], check=True)
    install(folder / "venv" / SITE, "1")
    install(folder / "both" / SITE, "2")
    install(folder / "home/.local" / SITE, "3")
    install(folder / "vendored", "4")
    install(folder / "base" / SITE, "5")
    return folder


def reported(top, argv, environment, venv_activate=None):
    node = ObservedNode({"node_id": "a", "venv_activate": venv_activate}, Files("/"))
    node.main = {"argv": argv, "cwd": str(top), "uid": os.getuid(), "executable": os.path.realpath(sys.executable)}
    node.path, node.arguments, node.environment = str(top), argv, environment
    python, paths = software.interpreter(node), software.import_paths(node)
    return installed.engine_versions(node.files, node.path, python, environment.get("PYTHONPATH"), paths)


@pytest.mark.parametrize(
    ("argv", "variables", "expected"),
    [
        (["venv/bin/python"], {}, "1"),
        (["./venv/bin/python", "-u"], {}, "1"),
        (["python"], {"PATH": "venv/bin:/usr/bin"}, "1"),
        (["venv/bin/python"], {"VIRTUAL_ENV": "{top}/shared"}, "1"),
        (["shared/bin/python"], {}, "3"),
        (["both/bin/python"], {}, "2"),
        (["shared/bin/python", "-us"], {}, ""),
        (["shared/bin/python"], {"PYTHONNOUSERSITE": "1"}, ""),
        (["shared/bin/python"], {"PYTHONUSERBASE": "{top}/base"}, "5"),
        (["venv/bin/python"], {"PYTHONPATH": "vendored"}, "4"),
    ],
)
def test_the_reported_version_is_the_one_that_the_process_finds(top, argv, variables, expected):
    environment = {"HOME": f"{top}/home", **{name: value.format(top=top) for name, value in variables.items()}}
    asked = subprocess.run(
        [*argv, "-c", PRINT_VERSION], cwd=top, env=environment, capture_output=True, text=True, check=True
    )
    assert asked.stdout.strip() == expected
    # The hosts file refers to a different environment than the one in use.
    assert reported(top, argv, environment, "source shared/bin/activate").get("pysyncobj", "") == expected


def test_nothing_in_the_users_packages_is_run(top, tmp_path):
    packages, marker = tmp_path / ".local" / SITE, tmp_path / "ran"
    (packages / "torch").mkdir(parents=True)
    leave_marker = f"import os; os.mkdir({str(marker)!r})\n"
    for name in ("a.pth", "usercustomize.py", "torch/__init__.py"):
        (packages / name).write_text(leave_marker)
    (packages / "torch/version.py").write_text(f"{leave_marker}__version__ = '2.9.1+cu128'\ncuda = '12.8'\n")
    versions = reported(top, ["shared/bin/python"], {"HOME": str(tmp_path)})
    place = {"user_base": str(tmp_path / ".local"), "user": getpass.getuser()}
    assert installed.torch(Files("/"), versions) == {"version": "2.9.1+cu128", "cuda": "12.8", **place}
    assert not marker.exists()
