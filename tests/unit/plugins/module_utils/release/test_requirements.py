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
import sysconfig
import zipfile

import packaging
import pytest
from ansible_collections.ringrift.p2p.plugins.module_utils._node.command import CommandResult
from ansible_collections.ringrift.p2p.plugins.module_utils._release import installed, requirements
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
    "more/base.txt": "Some_Package.Name (~=1.4)\n-r ../requirements.txt\n-r gone.txt\n-r ../../outside.txt\n-f own\n",
}


def test_included_requirements_files_are_read_too():
    found, options, checked = requirements.read_requirements(["requirements.txt", "none.txt"], FILES.get, "/c")
    assert options == ["--extra-index-url", "https://example.com/simple", "-f", "/c/more/own"]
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


def add_packages(site: pathlib.Path, packages: dict[str, str]) -> None:
    for name, version in packages.items():
        metadata = site / (f"{name}-{version}.dist-info")
        metadata.mkdir(parents=True)
        (metadata / "METADATA").write_text(
            f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n", encoding="utf-8"
        )
        (metadata / "RECORD").write_text(f"{metadata.name}/METADATA,,\n{metadata.name}/RECORD,,\n", encoding="utf-8")


def interpreter(folder: pathlib.Path, packages: dict[str, str], library: str = "pip/_vendor/packaging") -> str:
    """Create an interpreter that has exactly these packages, and the library that compares versions."""
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", str(folder)], check=True)
    (site,) = folder.glob("lib/python*/site-packages")
    add_packages(site, packages)
    (site / "broken-0.dist-info").mkdir()
    if library:
        (site / library).parent.mkdir(parents=True, exist_ok=True)
        shutil.copytree(pathlib.Path(packaging.__file__).parent, site / library)
    return str(folder / "bin" / "python")


def checked(folder: pathlib.Path, text: str, packages: dict[str, str], **more: str) -> None:
    """Check an interpreter with these packages against this requirements file."""
    release = folder / "release"
    release.mkdir()
    # Neither runs.
    for name in ("sitecustomize.py", "packaging.py", "json.py"):
        (release / name).write_text("raise SystemExit('ran')\n", encoding="utf-8")
    (release / "requirements.txt").write_text(text, encoding="utf-8")
    python = interpreter(folder / "venv", packages, **more)
    current, new = (
        requirements.read_requirements(["requirements.txt"], files.get, str(release))
        for files in ({}, {"requirements.txt": text})
    )
    requirements.check_update(str(release), requirements.Interpreter(python), current, new, "abc")
    assert len(os.listdir(release)) == 4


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
        checked(tmp_path, "torch>=2.6\n", {})
    assert f"-m pip install {options}" in str(caught.value) and "torch>=2.6" in command_in(caught.value)
    assert ("--extra-index-url" in str(caught.value)) == bool(options)


@pytest.mark.parametrize(("user_id", "start"), [(0, "cd / && runuser -u operator -- env "), (501, "env ")])
def test_the_proposed_command_only_changes_the_user_for_root(user_id, start, tmp_path, monkeypatch):
    monkeypatch.setattr(installed, "owner_name", lambda _files, _path: "operator")
    monkeypatch.setattr(os, "getuid", lambda: user_id)
    with pytest.raises(ReleaseError) as caught:
        checked(tmp_path, "aiohttp\n", {})
    assert caught.value.command.startswith(start)


def test_another_version_of_an_installed_pytorch_blocks_nothing(tmp_path):
    checked(tmp_path, "torch==2.13.0\ntorchvision==0.28.0\n", {"torch": "2.7.1+cu128", "torchvision": "0.22.1"})


@pytest.mark.parametrize(
    ("torch", "arguments"),
    [
        ("2.7.1+cu128", "numpy==2.2.6 timm torchvision torch==2.7.1+cu128"),
        # This release can't use NumPy 2.
        ("2.1.0", "timm torchvision torch==2.1.0 numpy==1.26.4"),
    ],
)
def test_the_proposed_command_leaves_pytorch_working(tmp_path, torch, arguments):
    with pytest.raises(ReleaseError, match="No undo restores packages") as caught:
        checked(
            tmp_path, "torch==2.13.0\nnumpy==2.2.6\ntimm\ntorchvision==0.28.0\n", {"torch": torch, "numpy": "1.26.4"}
        )
    assert caught.value.command.endswith(f" install {arguments}")


def test_lines_that_can_not_be_checked_are_not_errors(tmp_path):
    checked(tmp_path, WANTED, {**INSTALLED, "aiohttp": "3.9.1", "orjson": "3.9.1"})


def test_an_interpreter_that_can_not_compare_versions_is_not_an_error(tmp_path):
    checked(tmp_path, "aiohttp>=3.9\n", {}, library="")


def test_without_requirements_files_the_interpreter_is_not_run(tmp_path):
    new = requirements.read_requirements(["none.txt"], {}.get, str(tmp_path))
    requirements.check_update(str(tmp_path), requirements.Interpreter("/nonexistent"), new, new, "abc")


@pytest.mark.parametrize(
    "status, output, errors, message",
    [(1, "", "Traceback\nImportError: broken\n", "ImportError: broken"), (139, "", "", "exited with status 139")],
)
def test_a_broken_interpreter_is_an_error_with_its_reason(status, output, errors, message):
    with pytest.raises(ValueError, match=message):
        installed.program_result(CommandResult(status, output, errors))


def command_in(error: Exception) -> str:
    return str(error).split("`")[1]


def update(python: str, before: str | dict[str, str], after: str | dict[str, str], **paths) -> None:
    """Check an update between two versions of the requirements files. A text is that of `requirements.txt`."""
    versions = [files if isinstance(files, dict) else {"requirements.txt": files} for files in (before, after)]
    current, new = (requirements.read_requirements(["requirements.txt"], files.get, "/") for files in versions)
    requirements.check_update(
        "/", requirements.Interpreter(python, installed.ImportPaths(**paths)), current, new, "abc"
    )


@pytest.fixture(name="python", scope="module")
def fixture_python(tmp_path_factory) -> str:
    python = interpreter(tmp_path_factory.mktemp("node") / "venv", {"aiohttp": "3.9.1", "numpy": "1.26.0"})
    # This makes the printed command a plain `pip install`.
    next(pathlib.Path(python).parents[1].glob("lib/*/site-packages/pip")).joinpath("__init__.py").touch()
    return python


# The node runs with these, although it lacks the linter and has another numpy.
CURRENT = "aiohttp>=3.9\nnumpy==2.2.6\nsome-linter==1.0\n"
NEVER, ALWAYS = "; python_version < '3'", "; python_version >= '3'"


@pytest.mark.slow
@pytest.mark.parametrize(
    "before, after",
    [
        pytest.param(CURRENT, CURRENT, id="unchanged"),
        pytest.param(CURRENT, "# Tools\nsome-linter==1.0  # why\n\nnumpy==2.2.6\naiohttp>=3.9\n", id="reordered"),
        pytest.param(CURRENT, "\ufeffSome_Linter == 1.0\r\nNumPy (==2.2.6)\r\n", id="spelled-differently"),
        pytest.param(CURRENT, "some-linter==1.0\n", id="lines-removed"),
        pytest.param(CURRENT, {"requirements.txt": "-r a/b.txt\n", "a/b.txt": CURRENT}, id="moved-to-an-include"),
        pytest.param({"requirements.txt": "-r b.txt\n", "b.txt": CURRENT}, CURRENT, id="moved-from-an-include"),
        pytest.param(CURRENT, CURRENT.replace("==1.0", "==2.0"), id="new-version-of-a-missing-package"),
        pytest.param(CURRENT, CURRENT.replace("2.2.6", "2.3.0"), id="version-that-did-not-fit-before"),
        pytest.param(CURRENT, CURRENT.replace(">=3.9", "[speedups]==3.9.1"), id="still-fits"),
        pytest.param(CURRENT, f"some-linter==1.0 {ALWAYS}\n", id="marker-added"),
        pytest.param(CURRENT, f"{CURRENT}new-one {NEVER}\naiohttp>=4 {NEVER}\n", id="added-for-other-machines"),
        pytest.param("", "aiohttp\n", id="added-and-installed"),
    ],
)
def test_requirements_that_the_update_does_not_break_never_block_it(python, before, after):
    update(python, before, after)


@pytest.mark.slow
@pytest.mark.parametrize(
    "before, after, arguments",
    [
        pytest.param(CURRENT, f"{CURRENT}new-one>=1 {ALWAYS}\n", "'new-one>=1'", id="added"),
        pytest.param(CURRENT, CURRENT.replace(">=3.9", "[speedups]>=4"), "'aiohttp[speedups]>=4'", id="raised"),
        pytest.param(CURRENT, CURRENT.replace(">=3.9", "<3.9"), "'aiohttp<3.9'", id="lowered"),
        pytest.param(f"{CURRENT}new-one {NEVER}\n", f"{CURRENT}new-one\n", "new-one", id="marker-removed"),
        pytest.param(f"{CURRENT}# new-one\n", f"{CURRENT}new-one\n", "new-one", id="uncommented"),
        pytest.param({}, "new-one\n", "new-one", id="file-added"),
        pytest.param(
            {"requirements.txt": CURRENT, "gpu.txt": "new-one\n"},
            {"requirements.txt": f"{CURRENT}-r gpu.txt\n", "gpu.txt": "new-one\n"},
            "new-one",
            id="include-added",
        ),
        pytest.param(
            {"requirements.txt": "-r b.txt\naiohttp<5\n", "b.txt": CURRENT},
            {"requirements.txt": "-r b.txt\naiohttp<5\n", "b.txt": CURRENT.replace("3.9", "4")},
            "'aiohttp<5' 'aiohttp>=4'",
            id="changed-in-an-include",
        ),
        pytest.param(
            CURRENT,
            f"--index-url=https://me:secret@example.com/simple\n--require-hashes\n{CURRENT}new-one --hash=sha256:00\n",
            "--index-url https://example.com/simple new-one",
            id="own-index",
        ),
    ],
)
def test_the_command_installs_only_what_the_update_adds_or_breaks(python, before, after, arguments):
    with pytest.raises(ReleaseError) as caught:
        update(python, before, after)
    assert command_in(caught.value).endswith(f"{python} -m pip install {arguments}")
    assert "linter" not in str(caught.value) and "numpy" not in str(caught.value)


def test_packages_in_the_pythonpath_of_the_orchestrator_count(python, tmp_path):
    add_packages(tmp_path, {"new_one": "1.0"})
    update(python, CURRENT, f"{CURRENT}new-one\n", folders=[str(tmp_path)])


def publish(folder: pathlib.Path, name: str, version: str) -> None:
    metadata = f"{name}-{version}.dist-info"
    with zipfile.ZipFile(folder / f"{name}-{version}-py3-none-any.whl", "w") as wheel:
        wheel.writestr(f"{metadata}/METADATA", f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n")
        wheel.writestr(f"{metadata}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr(f"{metadata}/RECORD", "")


@pytest.mark.slow
@pytest.mark.parametrize("place", ["venv", "venv without pip", "user site"])
def test_the_update_passes_after_the_printed_command_although_the_file_contradicts_itself(place, tmp_path):
    paths = {}
    if place == "user site":
        python, paths = str(pathlib.Path(sys.base_prefix, "bin/python3")), {"user_base": str(tmp_path / "user")}
        site = pathlib.Path(sysconfig.get_path("purelib", "posix_user", {"userbase": paths["user_base"]}))
        if subprocess.run([python, "-m", "pip", "--version"], check=False, capture_output=True).returncode:
            pytest.skip("the system's Python has no pip")
    else:
        python = interpreter(tmp_path / "venv", {}, "packaging")
        (site,) = tmp_path.glob("venv/lib/*/site-packages")
        (site / "broken-0.dist-info").rmdir()
        if place == "venv":
            subprocess.run([python, "-m", "ensurepip"], check=True, capture_output=True)
    add_packages(site, {"raised_one": "1.0"})
    for name, version in (("raised_one", "2.0"), ("raised_one", "3.0"), ("new_one", "1.0")):
        publish(tmp_path, name, version)
    before = f"--no-index\n-f {tmp_path}\nsome-tool==1\nsome-tool==2\nraised-one<3\n"
    after = f"{before}raised-one>=2\nnew-one\n"
    with pytest.raises(ReleaseError, match=r"raised-one is 1\.0 .*new-one is missing") as caught:
        update(python, before, after, **paths)
    environment = {"PATH": os.environ["PATH"], "PIP_CONFIG_FILE": "/dev/null", "HOME": str(tmp_path)}
    subprocess.run(["sh", "-c", command_in(caught.value)], check=True, env=environment)
    update(python, before, after, **paths)
    assert (site / "raised_one-2.0.dist-info").is_dir()


def test_the_remains_of_a_removed_package_do_not_meet_its_requirement(tmp_path):
    with pytest.raises(ReleaseError, match=r"not met: broken is missing \(requirements.txt:1: broken\)\. "):
        checked(tmp_path, "broken\naiohttp\n", INSTALLED)
