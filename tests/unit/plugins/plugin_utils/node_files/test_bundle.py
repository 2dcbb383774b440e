# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import hashlib
import importlib.util
import io
import json
import multiprocessing
import os
import sys
import tarfile
import zipfile

import pytest
from ansible_collections.ringrift.p2p.plugins.plugin_utils._node_files import _bundle

HERE = f"{sys.version_info[0]}.{sys.version_info[1]}"
HASH = "--hash=sha256:" + "0" * 64
LOCK = f"""\
# a comment
plain==1.0 \\
    {HASH} \\
    {HASH}
    # via nothing
old==1.0 ; python_full_version < '3.10' {HASH}
new==2.0 ; python_full_version >= "3.10" and platform_machine == 'aarch64' \\
    {HASH}
Supervisor==4.3.0 {HASH}
"""


@pytest.fixture
def source(tmp_path):
    folder = tmp_path / "embedded"
    (folder / "ringrift_p2p").mkdir(parents=True)
    (folder / "scripts").mkdir()
    (folder / "ringrift_p2p" / "main.py").write_text("VALUE = 7\n")
    (folder / "scripts" / "p2p_orchestrator.py").write_text("# ringrift.p2p embedded orchestrator\n")
    (folder / "requirements.txt").write_text(LOCK)
    (folder / "ringrift_p2p" / "__pycache__").mkdir()
    (folder / "ringrift_p2p" / "__pycache__" / "main.cpython-39.pyc").write_bytes(b"never part of it")
    (folder / "requirements-build.txt").write_text(f"tools==1.0 {HASH}\n")
    return folder


def plan(source, kind="embedded", python="3.11.2", machine="x86_64", shared=b"SHARED = 1\n"):
    return _bundle.plan(kind, python, machine, source, lambda: {"ringrift_node/files.py": shared})


def lay_libraries(arguments, _tools):
    """Replace pip, which would need an index."""
    if arguments[-1].endswith("requirements-build.txt"):
        return
    library = arguments[arguments.index("--target") + 1]
    os.makedirs(os.path.join(library, "package", "tests"))
    os.makedirs(os.path.join(library, "bin"))
    for name, text in (
        ("package/__init__.py", "WHO = 'library'\n"),
        ("package/speed.pyx", "c"),
        ("package/tests/test_x.py", "t"),
        ("bin/tool", "x"),
        ("package/python2.py", "print 'no'\n"),
        ("package/data.txt", "data\n"),
    ):
        with open(os.path.join(library, name), "w", encoding="utf-8") as handle:
            handle.write(text)


def members(path):
    with tarfile.open(path) as tar:
        return {item.name: tar.extractfile(item).read() for item in tar.getmembers()}


@pytest.mark.parametrize(
    ("python", "machine", "names"),
    [
        ("3.9", "x86_64", ["old", "plain", "Supervisor"]),
        ("3.11", "x86_64", ["plain", "Supervisor"]),
        ("3.11", "aarch64", ["new", "plain", "Supervisor"]),
    ],
)
def test_markers_are_evaluated_for_the_nodes_python(python, machine, names):
    lines = _bundle.select_requirements(LOCK, python, machine).splitlines()
    assert [line.split("==")[0] for line in lines] == names
    assert all("--hash=sha256:" in line and ";" not in line for line in lines)
    assert next(line for line in lines if line.startswith("plain")).count("--hash=") == 2


def test_a_requirement_without_a_hash_is_refused():
    with pytest.raises(_bundle.BundleError, match="line 2: loose has no --hash"):
        _bundle.select_requirements("# x\nloose==1\n", "3.11", "x86_64")
    with pytest.raises(_bundle.BundleError, match="line 1 is not a locked requirement"):
        _bundle.select_requirements(f"-r other.txt {HASH}\n", "3.11", "x86_64")


def test_the_release_only_depends_on_the_content(source):
    first = plan(source)
    assert first == plan(source, python="3.11.9", machine="amd64")
    assert json.loads(first.manifest)["release"] == first.release
    others = {
        plan(source, python="3.12").release,
        plan(source, machine="aarch64").release,
        plan(source, kind="supervisor").release,
    }
    (source / "ringrift_p2p" / "main.py").write_text("VALUE = 8\n")
    others.add(plan(source).release)
    others.add(plan(source, shared=b"SHARED = 2\n").release)
    (source / "requirements-build.txt").write_text(f"tools==1.1 {HASH}\n")
    others.add(plan(source).release)
    (source / "requirements.txt").write_text(LOCK.replace("plain==1.0", "plain==1.1"))
    others.add(plan(source).release)
    assert len(others | {first.release}) == 8


def test_a_supervisord_bundle_has_no_orchestrator(source):
    wanted = plan(source, kind="supervisor")
    assert (
        wanted.files == {}
        and wanted.requirements.startswith("Supervisor==4.3.0 ")
        and wanted.requirements.count("\n") == 1
    )


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"kind": "other"}, "not one of embedded, supervisor"),
        ({"python": "2.7.18"}, "not a version of Python 3"),
        ({"python": ""}, "not a version"),
        ({"machine": "riscv64"}, "'riscv64' has no locked dependencies; supported machines are aarch64, x86_64"),
    ],
)
def test_a_bundle_that_cannot_be_planned_has_a_reason(source, changes, message):
    with pytest.raises(_bundle.BundleError, match=message):
        plan(source, **changes)


def test_pip_installs_locked_wheels_for_the_node(source):
    arguments = _bundle.pip_arguments(plan(source, python="3.9.2", machine="arm64"), "r.txt", "lib")
    joined = " ".join(arguments)
    assert "--require-hashes" in joined and "--only-binary=:all:" in joined and "--abi cp39" in joined
    assert "--platform manylinux2014_aarch64" in joined and "x86_64" not in joined


def test_a_package_that_only_supports_the_nodes_python_is_installed(source, tmp_path, monkeypatch):
    """With the controller's real pip, whose Python is older."""
    newest = "3.99"
    described = f"Metadata-Version: 2.1\nName: plain\nVersion: 1.0\nRequires-Python: >={newest}\n"
    wheel = tmp_path / "wheels" / "plain-1.0-py3-none-any.whl"
    wheel.parent.mkdir()
    with zipfile.ZipFile(wheel, "w") as packed:
        for name, text in {
            "plain.py": "",
            "plain-1.0.dist-info/METADATA": described,
            "plain-1.0.dist-info/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
            "plain-1.0.dist-info/RECORD": "",
        }.items():
            packed.writestr(name, text)
    locked = tmp_path / "requirements.txt"
    locked.write_text(f"plain==1.0 --hash=sha256:{hashlib.sha256(wheel.read_bytes()).hexdigest()}\n")
    for name, value in {"NO_INDEX": "1", "FIND_LINKS": str(wheel.parent), "CONFIG_FILE": os.devnull}.items():
        monkeypatch.setenv(f"PIP_{name}", value)
    wanted = plan(source)._replace(python_version=newest)
    _bundle._run_pip(_bundle.pip_arguments(wanted, str(locked), str(tmp_path / "lib")), tmp_path / "tools")
    assert (tmp_path / "lib" / "plain.py").exists()


def test_a_controller_without_pip_is_reported_unless_it_has_the_bundle(source, tmp_path, monkeypatch):
    wanted = plan(source)
    assert _bundle.why_unbuildable(wanted, str(tmp_path)) is None
    monkeypatch.setattr(importlib.util, "find_spec", lambda _name: None)
    monkeypatch.setattr(_bundle, "_has_pip", _bundle._has_pip.__wrapped__)
    assert "ensurepip" in _bundle.why_unbuildable(wanted, str(tmp_path))
    (tmp_path / f"embedded-{wanted.release}.tar.gz").touch()
    assert _bundle.why_unbuildable(wanted, str(tmp_path)) is None


def test_packages_without_wheels_are_built_with_pinned_tools(source, tmp_path, monkeypatch):
    calls = []
    monkeypatch.setattr(
        _bundle,
        "_run_pip",
        lambda arguments, tools: (calls.append((arguments, tools)), lay_libraries(arguments, tools)),
    )
    _bundle.build(plan(source), str(tmp_path / "cache"))
    (tools, at), (libraries, beside) = calls
    assert tools[-1].endswith("requirements-build.txt") and tools[tools.index("--target") + 1] == str(at) == str(beside)
    assert "--only-binary=:all:" in tools and "--require-hashes" in tools
    # Otherwise pip would use the newest setuptools.
    assert "--no-build-isolation" in libraries
    calls.clear()
    _bundle.build(plan(source, kind="supervisor"), str(tmp_path / "cache"))
    assert len(calls) == 1


def test_a_build_is_complete_and_reproducible(source, tmp_path, monkeypatch):
    monkeypatch.setattr(_bundle, "_run_pip", lay_libraries)
    wanted = plan(source, python=HERE)
    built = _bundle.build(wanted, str(tmp_path / "one"))
    assert built.built and built.release == wanted.release
    again = _bundle.build(wanted, str(tmp_path / "two"))
    assert built.sha256 == again.sha256
    found = members(built.path)
    assert found["RELEASE.json"].decode() == wanted.manifest
    assert found["ringrift_node/files.py"] == b"SHARED = 1\n"
    digests = {name: hashlib.sha256(content).hexdigest() for name, content in found.items() if name != "FILES.json"}
    assert json.loads(found["FILES.json"]) == digests
    assert {
        "scripts/p2p_orchestrator.py",
        "ringrift_p2p/main.py",
        "lib/package/__init__.py",
        "lib/package/data.txt",
    } <= set(found)
    assert not [
        name
        for name in found
        if "tests/" in name or name.endswith(".pyx") or name.startswith("lib/bin") or b"never part" in found[name]
    ]
    code = tmp_path / "code.pyc"
    code.write_bytes(
        next(content for name, content in found.items() if name.startswith("ringrift_p2p/__pycache__/main."))
    )
    spec = importlib.util.spec_from_file_location(
        "compiled", str(code), loader=importlib.machinery.SourcelessFileLoader("compiled", str(code))
    )
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    assert module.VALUE == 7
    other = _bundle.build(plan(source, python="3.8"), str(tmp_path / "one"))
    assert not [name for name in members(other.path) if name.endswith(".pyc")]


def test_a_cached_bundle_is_used_unless_it_is_damaged(source, tmp_path, monkeypatch):
    calls = []
    monkeypatch.setattr(_bundle, "_run_pip", lambda *arguments: (calls.append(1), lay_libraries(*arguments)))
    wanted = plan(source)
    first = _bundle.build(wanted, str(tmp_path / "cache"))
    assert not _bundle.build(wanted, str(tmp_path / "cache")).built and len(calls) == 2
    with open(first.path, "ab") as handle:
        handle.write(b"rot")
    assert _bundle.build(wanted, str(tmp_path / "cache")).built and len(calls) == 4
    with open(first.path + ".sha256", "wb") as handle:
        handle.write(b"\xff")
    assert _bundle.build(wanted, str(tmp_path / "cache")).sha256 == first.sha256


def test_a_bundle_is_only_built_once_for_many_hosts(source, tmp_path, monkeypatch):
    monkeypatch.setattr(_bundle, "_run_pip", lay_libraries)
    wanted = plan(source)
    context = multiprocessing.get_context("fork")
    with context.Pool(4) as pool:
        bundles = pool.starmap(_bundle.build, [(wanted, str(tmp_path / "cache"))] * 8)
    assert [bundle.built for bundle in bundles].count(True) == 1 and len({bundle.sha256 for bundle in bundles}) == 1
    assert not [name for name in os.listdir(str(tmp_path / "cache")) if name.startswith(".building")]


def test_an_error_of_pip_is_reported_with_its_reason(source, tmp_path, monkeypatch):
    monkeypatch.setenv("PIP_NO_INDEX", "1")
    monkeypatch.delenv("PIP_FIND_LINKS", raising=False)
    monkeypatch.setenv("PIP_CONFIG_FILE", os.devnull)
    with pytest.raises(_bundle.BundleError) as caught:
        _bundle.build(plan(source), str(tmp_path / "cache"))
    assert "No matching distribution" in str(caught.value) and "copy the cache folder" in str(caught.value)
    assert not [name for name in os.listdir(str(tmp_path / "cache")) if name.endswith(".tar.gz")]


def test_an_unwritable_cache_is_reported(source, tmp_path):
    (tmp_path / "file").write_text("")
    with pytest.raises(_bundle.BundleError, match="choose another cache folder"):
        _bundle.build(plan(source), str(tmp_path / "file" / "cache"))


def test_archives_have_no_times_and_owners():
    content = _bundle.archive({"b": b"2", "a": b"1"})
    assert content == _bundle.archive({"a": b"1", "b": b"2"})
    with tarfile.open(fileobj=io.BytesIO(content)) as tar:
        assert [(item.name, item.mtime, item.uid, item.mode) for item in tar.getmembers()] == [
            ("a", 0, 0, 0o644),
            ("b", 0, 0, 0o644),
        ]


def test_there_are_bundles_for_every_supported_python():
    releases = {
        _bundle.plan("embedded", f"3.{minor}", machine).release
        for minor in range(9, 14)
        for machine in ("x86_64", "aarch64")
    }
    assert len(releases) == 10
    for machine in ("x86_64", "aarch64"):
        names = _bundle.plan("embedded", "3.11", machine).requirements.lower()
        assert all(name + "==" in names for name in ("aiohttp", "pysyncobj", "orjson", "pyyaml", "supervisor"))
