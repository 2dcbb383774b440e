# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build bundles: archives with everything that a node needs to run, so that it needs no package index.

A bundle of kind `embedded` has the embedded orchestrator, the package `ringrift_node` and their dependencies in `lib/`.
One of kind `supervisor` only has supervisord, for a container with another orchestrator. A bundle's *release* is a
digest of the sources, the locked requirements, the Python version and the machine, so `plan` knows it without a build.
In the archive, `FILES.json` has the digest of every other file, so that a node's copy can be verified.
"""

from __future__ import annotations

import contextlib
import fcntl
import functools
import gzip
import importlib.util
import io
import json
import os
import py_compile
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import typing as t
from pathlib import Path

from ...module_utils._generation.entries import digest
from . import _node_code

try:
    from packaging.markers import UndefinedEnvironmentName
    from packaging.requirements import InvalidRequirement, Requirement
except ImportError as exc:
    # ansible-core needs it, so it is only missing if plugins are imported without ansible-core.
    PACKAGING_ERROR: ImportError | None = exc
else:
    PACKAGING_ERROR = None

COLLECTION = Path(__file__).resolve().parents[3]
SOURCE = COLLECTION / "roles" / "orchestrator" / "files" / "embedded"
Kind = t.Literal["embedded", "supervisor"]
KINDS: tuple[Kind, ...] = t.get_args(Kind)
MACHINES = {"x86_64": "x86_64", "amd64": "x86_64", "aarch64": "aarch64", "arm64": "aarch64"}
# The supported platform tags of wheels, newest first. Debian 10 and Ubuntu 20.04 support all of them.
PLATFORMS = (*(f"manylinux_2_{minor}" for minor in range(28, 4, -1)), "manylinux2014")
# These packages have no wheels. They are pure Python, so the controller builds them for all machines, with the tools
# that BUILD_TOOLS pins.
SOURCE_ONLY = ("pysyncobj",)
BUILD_TOOLS = "requirements-build.txt"
PIP_TIMEOUT = 600.0
# Parts of wheels that nothing reads at run time.
UNNEEDED_SUFFIXES = frozenset((".c", ".h", ".pyx", ".pxd", ".pyi", ".hash", ".pyc"))


class BundleError(Exception):
    """A bundle can't be planned or built. The message says what is wrong and what to do."""


class BundlePlan(t.NamedTuple):
    """The content of a bundle that may not be built yet."""

    kind: Kind
    release: str
    # The text of RELEASE.json.
    manifest: str
    # The content of each path in the bundle, without the dependencies.
    files: dict[str, bytes]
    # The locked requirements that apply, and those that build packages without wheels.
    requirements: str
    build_tools: str
    python_version: str
    machine: str


class BuiltBundle(t.NamedTuple):
    """A built archive."""

    path: str
    sha256: str
    release: str
    # False if it was in the cache.
    built: bool


def short_version(version: str) -> str:
    """Return the minor version, such as `3.11` for `3.11.2`. Raises BundleError unless it is a Python 3 version."""
    match = re.match(r"^(3\.\d+)(\.|$)", str(version or ""))
    if not match:
        raise BundleError(f"python_version {version!r} is not a version of Python 3, such as '3.11'")
    return match.group(1)


def machine_name(machine: str) -> str:
    """Return the architecture's name in wheels. Raises BundleError if there are no locked wheels for it."""
    try:
        return MACHINES[str(machine).lower()]
    except KeyError:
        supported = ", ".join(sorted(set(MACHINES.values())))
        raise BundleError(
            f"machine {machine!r} has no locked dependencies; supported machines are {supported}"
        ) from None


def select_requirements(text: str, python_version: str, machine: str, only: t.Container[str] | None = None) -> str:
    """Return the locked requirements for this Python and machine, one per line and without markers.

    The markers are evaluated here, because pip would evaluate them for its own Python. `only` restricts the result to
    these packages. Raises BundleError if a line is not a requirement or has no hash.
    """
    if PACKAGING_ERROR is not None:
        raise BundleError(f"the Python package packaging is needed on the controller: {PACKAGING_ERROR}")
    environment = {
        "python_version": python_version,
        "python_full_version": python_version + ".0",
        "platform_machine": machine,
        "sys_platform": "linux",
        "os_name": "posix",
        "platform_system": "Linux",
        "implementation_name": "cpython",
        "platform_python_implementation": "CPython",
        "implementation_version": python_version + ".0",
    }
    selected = []
    for number, line in _logical_lines(text):
        parts = line.split("--hash=")
        hashes = [part.strip() for part in parts[1:]]
        try:
            requirement = Requirement(parts[0].strip())
            applies = requirement.marker is None or requirement.marker.evaluate(environment)
        except (InvalidRequirement, UndefinedEnvironmentName) as exc:
            raise BundleError(f"requirements.txt line {number} is not a locked requirement: {exc}") from exc
        if not hashes:
            raise BundleError(f"requirements.txt line {number}: {requirement.name} has no --hash; lock it again")
        name = requirement.name.lower().replace("_", "-")
        if applies and (only is None or name in only):
            pinned = " ".join(f"--hash={value}" for value in sorted(hashes))
            selected.append(f"{requirement.name}{requirement.specifier} {pinned}")
    return "\n".join(sorted(selected, key=str.lower)) + "\n"


def _logical_lines(text: str) -> t.Iterator[tuple[int, str]]:
    """Yield the number and text of each non-empty line, joined with its continuation lines."""
    lines = enumerate(text.splitlines(), 1)
    for number, line in lines:
        while line.endswith("\\"):
            line = line[:-1] + next(lines, (0, ""))[1]
        line = re.sub(r"(^|\s)#.*$", "", line).strip()
        if line:
            yield number, line


def plan(
    kind: Kind,
    python_version: str,
    machine: str,
    source: Path = SOURCE,
    package: t.Callable[[], t.Mapping[str, bytes]] = _node_code.package,
) -> BundlePlan:
    """Plan a bundle for this Python and machine, without building it. Raises BundleError."""
    if kind not in KINDS:
        raise BundleError(f"kind {kind!r} is not one of {', '.join(KINDS)}")
    python_version, machine = short_version(python_version), machine_name(machine)
    try:
        lock = (source / "requirements.txt").read_text(encoding="utf-8")
        files: dict[str, bytes] = {}
        build_tools = ""
        if kind == "embedded":
            files.update(package())
            build_tools = (source / BUILD_TOOLS).read_text(encoding="utf-8")
            for path in sorted(source.rglob("[!.]*.py")):
                files[path.relative_to(source).as_posix()] = path.read_bytes()
    except OSError as exc:
        raise BundleError(
            f"{exc.filename} can't be read: {exc.strerror}; the collection is incomplete, so install it again"
        ) from exc
    requirements = select_requirements(lock, python_version, machine, None if kind == "embedded" else ("supervisor",))
    description = {
        "kind": kind,
        "python": python_version,
        "machine": machine,
        "requirements": digest((requirements + build_tools).encode("utf-8")),
        "files": {name: digest(content) for name, content in sorted(files.items())},
    }
    release = digest(json.dumps(description, sort_keys=True).encode("utf-8"))[:16]
    manifest = json.dumps(dict(description, release=release), indent=1, sort_keys=True) + "\n"
    return BundlePlan(kind, release, manifest, files, requirements, build_tools, python_version, machine)


_PIP = "install --quiet --disable-pip-version-check --no-input --no-deps --no-compile --require-hashes".split()


def pip_arguments(bundle_plan: BundlePlan, requirements: str, target: str) -> list[str]:
    """Return the arguments with which pip installs a bundle's locked dependencies into a folder."""
    digits = bundle_plan.python_version.replace(".", "")
    arguments = [
        *_PIP,
        "--target",
        target,
        "--only-binary=:all:",
        "--no-binary=" + ",".join(SOURCE_ONLY),
        # Packages are built with the pinned tools on PYTHONPATH, not with the newest ones.
        "--no-build-isolation",
        "--use-pep517",
        "--implementation",
        "cp",
        # Some projects reject the first patch versions. Wheels only depend on the minor version.
        "--python-version",
        bundle_plan.python_version + ".99",
        # pip would check Requires-Python against the controller's Python, but the lock is for the node's.
        "--ignore-requires-python",
    ]
    for abi in ("cp" + digits, "abi3", "none"):
        arguments += ["--abi", abi]
    for platform in PLATFORMS:
        arguments += ["--platform", f"{platform}_{bundle_plan.machine}"]
    return arguments + ["--requirement", requirements]


def archive(files: t.Mapping[str, bytes]) -> bytes:
    """Return a compressed tar archive. The same files always produce the same bytes."""
    packed = io.BytesIO()
    # The header has neither a time nor a name.
    with gzip.GzipFile("", "wb", 6, packed, mtime=0) as zipped, tarfile.open(fileobj=zipped, mode="w") as tar:
        for name, content in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return packed.getvalue()


@functools.cache
def _has_pip() -> bool:
    return importlib.util.find_spec("pip") is not None


def why_unbuildable(bundle_plan: BundlePlan, cache: str) -> str | None:
    """Return why this controller can't build a bundle and what to do, or None if it can or has it cached."""
    if _has_pip() or any(Path(os.path.expanduser(cache)).glob(f"*-{bundle_plan.release}*.tar.gz")):
        return None
    return (
        f"the node's bundle is built on the controller, whose Python ({sys.executable}) has no pip: run "
        f"`{sys.executable} -m ensurepip`, or install ansible-core in an environment that has pip"
    )


def build(bundle_plan: BundlePlan, cache: str) -> BuiltBundle:
    """Build the bundle in the folder `cache`, or find it there.

    Several processes may request the same bundle at once. Raises BundleError.
    """
    folder = Path(os.path.expanduser(cache))
    compiled = bundle_plan.python_version == f"{sys.version_info[0]}.{sys.version_info[1]}"
    # Byte code can only be compiled for the controller's Python. The release is the same with or without it.
    path = folder / f"{bundle_plan.kind}-{bundle_plan.release}{'-compiled' if compiled else ''}.tar.gz"
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with cache_lock(folder / (path.name + ".lock")):
            cached_digest = _cached_digest(path)
            if cached_digest:
                return BuiltBundle(str(path), cached_digest, bundle_plan.release, False)
            with tempfile.TemporaryDirectory(dir=str(folder), prefix=".building-") as build_dir:
                content = archive(_collect(bundle_plan, Path(build_dir), compiled))
            sha256 = digest(content)
            write_cache_file(path, content)
            write_cache_file(path.with_name(path.name + ".sha256"), (sha256 + "\n").encode("ascii"))
            return BuiltBundle(str(path), sha256, bundle_plan.release, True)
    except OSError as exc:
        raise BundleError(f"the bundle can't be written to {folder}: {exc}; choose another cache folder") from exc


@contextlib.contextmanager
def cache_lock(path: Path) -> t.Iterator[None]:
    """Lock a file in the cache, because several processes may build the same release at once."""
    with open(path, "a", encoding="ascii") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def _cached_digest(path: Path) -> str | None:
    """Return the digest of a cached archive, or None if it is missing or incomplete."""
    try:
        expected = path.with_name(path.name + ".sha256").read_text(encoding="ascii").strip()
        return expected if digest(path.read_bytes()) == expected else None
    except (FileNotFoundError, UnicodeDecodeError):
        return None


def write_cache_file(path: Path, content: bytes) -> None:
    """Write a file in the cache atomically. Raises OSError."""
    temporary = path.with_name(f"{path.name}.{os.getpid()}")
    temporary.write_bytes(content)
    os.replace(temporary, path)


def _collect(bundle_plan: BundlePlan, build_dir: Path, compiled: bool) -> dict[str, bytes]:
    """Install the dependencies in `build_dir`, and return all files of the bundle."""
    release, tools = build_dir / "release", build_dir / "tools"
    requirements, build_tools = build_dir / "requirements.txt", build_dir / BUILD_TOOLS
    requirements.write_text(bundle_plan.requirements, encoding="utf-8")
    if bundle_plan.build_tools:
        build_tools.write_text(bundle_plan.build_tools, encoding="utf-8")
        _run_pip([*_PIP, "--only-binary=:all:", "--target", str(tools), "--requirement", str(build_tools)], tools)
    _run_pip(pip_arguments(bundle_plan, str(requirements), str(release / "lib")), tools)
    shutil.rmtree(release / "lib" / "bin", ignore_errors=True)
    for name, content in bundle_plan.files.items():
        destination = release / name
        destination.parent.mkdir(parents=True, exist_ok=True)
        destination.write_bytes(content)
    files = {"RELEASE.json": bundle_plan.manifest.encode("utf-8")}
    for path in sorted(release.rglob("*")):
        relative = path.relative_to(release)
        needed = path.suffix not in UNNEEDED_SUFFIXES and not {"__pycache__", "tests"} & set(relative.parts)
        if path.is_symlink() or not path.is_file() or not needed:
            continue
        name = relative.as_posix()
        files[name] = path.read_bytes()
        if compiled and path.suffix == ".py" and not name.startswith("scripts/"):
            files.update(_byte_code(path, name))
    digests = {name: digest(content) for name, content in files.items()}
    # Use the most compact form, so that no change to the file can go unnoticed.
    return {**files, "FILES.json": json.dumps(digests, sort_keys=True, separators=(",", ":")).encode("ascii")}


def _byte_code(path: Path, name: str) -> dict[str, bytes]:
    """Compile a source file to byte code that contains no times or absolute paths."""
    compiled_path = path.parent / "__compiled__"
    try:
        py_compile.compile(
            str(path),
            cfile=str(compiled_path),
            dfile=name,
            doraise=True,
            invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH,
        )
    except py_compile.PyCompileError:
        return {}
    content = compiled_path.read_bytes()
    compiled_path.unlink()
    folder, stem = os.path.split(name)
    return {os.path.join(folder, "__pycache__", f"{stem[:-3]}.{sys.implementation.cache_tag}.pyc"): content}


def _run_pip(arguments: list[str], tools: Path) -> None:
    """Run pip with the build tools in the folder `tools`. Raises BundleError."""
    try:
        process = subprocess.run(
            [sys.executable, "-m", "pip", *arguments],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PIP_TIMEOUT,
            check=False,
            env={**os.environ, "PYTHONPATH": os.pathsep.join(filter(None, [str(tools), os.environ.get("PYTHONPATH")]))},
        )
    except subprocess.TimeoutExpired as exc:
        raise BundleError(
            f"pip took longer than {PIP_TIMEOUT:.0f} s to fetch the dependencies; repeat the run"
        ) from exc
    if process.returncode != 0:
        lines = process.stderr.splitlines()
        error_lines = (
            [line for line in lines if line.startswith("ERROR")] or [line for line in lines if line.strip()]
        )[-2:]
        reason = " | ".join(line[:300] for line in error_lines) or f"exit status {process.returncode}"
        raise BundleError(
            f"pip could not fetch the orchestrator's dependencies on the controller ({sys.executable}): {reason}. The "
            "first build needs pip and a package index. You can also copy the cache folder from a controller that "
            "has built the bundle"
        )
