# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages that requirements files list are compared with those that an interpreter has."""

from __future__ import annotations

import os
import pathlib
import shutil
import subprocess
import sys

import packaging
import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._release import requirements
from ansible_collections.ringrift.p2p.plugins.module_utils._release.layout import ReleaseError

FILES = {
    "requirements.txt": """\
# what it needs
--extra-index-url https://example.com/simple
-r more/base.txt
aiohttp[speedups]>=3.9,<4  # the server
PyYAML ; python_version < "3.9"
orjson==3.9.1 \\
    --hash=sha256:00
torch @ https://user:secret@example.com/torch.whl ; sys_platform == 'linux'
-e .
./local.whl
git+https://user:secret@example.com/x.git
-c constraints.txt
""",
    "more/base.txt": "Some_Package.Name (~=1.4)\n-r ../requirements.txt\n-r gone.txt\n-r ../../outside.txt\n",
}


def test_included_requirements_files_are_read_too():
    found, checked, unread = requirements.read_requirements(["requirements.txt", "none.txt"], FILES.get)
    assert [f"{place}: {text}" for place, text in found.items()] == [
        "requirements.txt:4: aiohttp[speedups]>=3.9,<4",
        'requirements.txt:5: PyYAML ; python_version < "3.9"',
        "requirements.txt:6: orjson==3.9.1",
        "requirements.txt:8: torch @ https://example.com/torch.whl ; sys_platform == 'linux'",
        "requirements.txt:9: -e .",
        "requirements.txt:10: ./local.whl",
        "requirements.txt:11: git+https://example.com/x.git",
        "requirements.txt:12: -c constraints.txt",
        "more/base.txt:1: Some_Package.Name (~=1.4)",
    ]
    assert checked == ["requirements.txt", "more/base.txt"]
    assert unread == ["more/base.txt:3: -r gone.txt", "more/base.txt:4: -r ../../outside.txt"]


def interpreter(folder: pathlib.Path, packages: dict[str, str], library: str = "pip/_vendor/packaging") -> str:
    """Create an interpreter that has exactly these packages, and the library that compares versions."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", str(folder)], check=True)
    (site,) = folder.glob("lib/python*/site-packages")
    for name, version in packages.items():
        metadata = site / (f"{name}-{version}.dist-info")
        metadata.mkdir()
        (metadata / "METADATA").write_text(
            f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n", encoding="utf-8"
        )
    (site / "broken-0.dist-info").mkdir()
    if library:
        (site / library).parent.mkdir(parents=True, exist_ok=True)
        shutil.copytree(pathlib.Path(packaging.__file__).parent, site / library)
    return str(folder / "bin" / "python")


def checked(folder: pathlib.Path, text: str, packages: dict[str, str], **more: str) -> dict[str, list[str]]:
    """Check an interpreter with these packages against this requirements file."""
    release = folder / "release"
    release.mkdir()
    # Neither runs.
    for name in ("sitecustomize.py", "packaging.py", "json.py"):
        (release / name).write_text("raise SystemExit('ran')\n", encoding="utf-8")
    (release / "requirements.txt").write_text(text, encoding="utf-8")
    python = interpreter(folder / "venv", packages, **more)
    names = ["requirements.txt", "requirements-gpu.txt"]
    found = requirements.check_interpreter(str(release), python, names)
    assert len(os.listdir(release)) == 4
    return found


INSTALLED = {"aiohttp": "3.8.6", "torch": "2.1.0+cu121", "some_package.name": "1.4.2", "odd": "odd-version"}
WANTED = """\
aiohttp>=3.9,<4
orjson==3.9.1
PyYAML ; python_version < "3.8"
gone ; os_name == "nt" or extra == "test"
torch==2.1.0
Some-Package-Name (~=1.4)
odd>=1
x ; moon == "full"
./local.whl
"""


@pytest.mark.parametrize("library", ["packaging", "pip/_vendor/packaging"])
def test_missing_and_wrong_packages_are_listed_with_file_and_line(tmp_path, library):
    with pytest.raises(ReleaseError) as caught:
        checked(tmp_path, WANTED, INSTALLED, library=library)
    assert (
        "not met: aiohttp is 3.8.6 (requirements.txt:1: aiohttp>=3.9,<4), "
        "orjson is missing (requirements.txt:2: orjson==3.9.1). "
    ) in str(caught.value)


@pytest.mark.parametrize(
    "machine, has_gpu, options",
    [
        ("aarch64", True, "--extra-index-url https://download.pytorch.org/whl/cu128 "),
        ("aarch64", False, ""),
        ("x86_64", True, ""),
    ],
)
def test_the_proposed_command_keeps_cuda_on_a_gpu_node(machine, has_gpu, options, tmp_path, monkeypatch):
    monkeypatch.setattr(requirements.platform, "machine", lambda: machine)
    monkeypatch.setattr(requirements.machine, "has_nvidia", lambda _files: has_gpu)
    with pytest.raises(ReleaseError) as caught:
        checked(tmp_path, "torch>=2.6\n", INSTALLED)
    assert f" -m pip install {options}-r {tmp_path}/release/requirements.txt, or list fewer" in str(caught.value)


def test_lines_that_can_not_be_checked_are_not_errors(tmp_path):
    found = checked(tmp_path, WANTED, {**INSTALLED, "aiohttp": "3.9.1", "orjson": "3.9.1"})
    assert found["checked"] == ["requirements.txt"]
    assert found["unread"] == [
        "requirements.txt:7: odd>=1",
        'requirements.txt:8: x ; moon == "full"',
        "requirements.txt:9: ./local.whl",
    ]


def test_an_interpreter_that_can_not_compare_versions_is_not_an_error(tmp_path):
    found = checked(tmp_path, "aiohttp>=3.9\n", {}, library="")
    assert found == {"checked": ["requirements.txt"], "unread": ["requirements.txt:1: aiohttp>=3.9"]}


def test_without_requirements_files_the_interpreter_is_not_run(tmp_path):
    found = requirements.check_interpreter(str(tmp_path), "/nonexistent", ["none.txt"])
    assert found == {"checked": [], "unread": []}


@pytest.mark.parametrize(
    "status, output, errors, message",
    [(1, "", "Traceback\nImportError: broken\n", "ImportError: broken"), (139, "", "", "exited with status 139")],
)
def test_a_broken_interpreter_is_an_error_with_its_reason(status, output, errors, message):
    with pytest.raises(ValueError, match=message):
        requirements.parse_program_output([], status, output, errors)
