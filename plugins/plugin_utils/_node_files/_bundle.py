# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bundles: everything that a node needs to run, in one archive, so that it needs no package index.

A bundle of kind `embedded` has the embedded orchestrator, the package `ringrift_node` and their dependencies in `lib/`.
One of kind `supervisor` only has supervisord, for a container with another orchestrator. Its *release* is a digest of
the sources, the locked requirements, the Python version and the machine, so `plan` knows it without a build. In the
archive, `FILES.json` has the digest of every other file, so that a node can be compared with it.
"""

from __future__ import annotations

import contextlib
import fcntl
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
KINDS = ("embedded", "supervisor")
MACHINES = {"x86_64": "x86_64", "amd64": "x86_64", "aarch64": "aarch64", "arm64": "aarch64"}
# The C libraries of the wheels, the newest first. Debian 10 and Ubuntu 20.04 have it.
PLATFORMS = (*(f"manylinux_2_{minor}" for minor in range(28, 4, -1)), "manylinux2014")
# These packages have no wheels. They are pure Python, so the controller builds them for all machines, with the tools
# that BUILD_TOOLS pins.
SOURCE_ONLY = ("pysyncobj",)
BUILD_TOOLS = "requirements-build.txt"
LIBRARIES_TIMEOUT = 600.0
# Parts of wheels that nothing reads at run time.
NOT_NEEDED = frozenset((".c", ".h", ".pyx", ".pxd", ".pyi", ".hash", ".pyc"))


class BundleError(Exception):
    """A bundle can't be planned or built. The message says where the fault is, and what to do."""


class Plan(t.NamedTuple):
    """The content of a bundle that may not be built yet."""

    kind: str
    release: str
    # The text of RELEASE.json.
    manifest: str
    # {path in the bundle: content}, without dependencies.
    files: dict[str, bytes]
    # The locked requirements that apply, and those that build packages without wheels.
    requirements: str
    build_tools: str
    python_version: str
    machine: str


class Bundle(t.NamedTuple):
    """A built archive."""

    path: str
    sha256: str
    release: str
    # False if it was in the cache.
    built: bool


def short_version(version: str) -> str:
    """`3.11` for `3.11.2`. Raises BundleError if it is no version of Python 3."""
    match = re.match(r"^(3\.\d+)(\.|$)", str(version or ""))
    if not match:
        raise BundleError(f"python_version {version!r} is not a version of Python 3, such as '3.11'")
    return match.group(1)


def machine_name(machine: str) -> str:
    """The machine's name in wheels. Raises BundleError if there are no locked wheels for it."""
    try:
        return MACHINES[str(machine).lower()]
    except KeyError:
        known = ", ".join(sorted(set(MACHINES.values())))
        raise BundleError(f"machine {machine!r} has no locked dependencies; known are {known}") from None


def select_requirements(text: str, python_version: str, machine: str, only: t.Container[str] | None = None) -> str:
    """The locked requirements for this Python and machine, one in each line, without markers.

    pip would evaluate the markers for its own Python. `only`: the packages to take. Raises BundleError if a line is no
    requirement or has no hash.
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
        words = line.split("--hash=")
        hashes = [word.strip() for word in words[1:]]
        try:
            requirement = Requirement(words[0].strip())
            applies = requirement.marker is None or requirement.marker.evaluate(environment)
        except (InvalidRequirement, UndefinedEnvironmentName) as exc:
            raise BundleError(f"requirements.txt line {number} is not a locked requirement: {exc}") from exc
        if not hashes:
            raise BundleError(f"requirements.txt line {number}: {requirement.name} has no --hash; lock it again")
        name = requirement.name.lower().replace("_", "-")
        if applies and (only is None or name in only):
            pinned = " ".join(f"--hash={item}" for item in sorted(hashes))
            selected.append(f"{requirement.name}{requirement.specifier} {pinned}")
    return "\n".join(sorted(selected, key=str.lower)) + "\n"


def _logical_lines(text: str) -> t.Iterator[tuple[int, str]]:
    """`(number, text)` of each line that is not empty, with the lines that continue it."""
    lines = enumerate(text.splitlines(), 1)
    for number, line in lines:
        while line.endswith("\\"):
            line = line[:-1] + next(lines, (0, ""))[1]
        line = re.sub(r"(^|\s)#.*$", "", line).strip()
        if line:
            yield number, line


def plan(
    kind: str,
    python_version: str,
    machine: str,
    source: Path = SOURCE,
    package: t.Callable[[], t.Mapping[str, bytes]] = _node_code.package,
) -> Plan:
    """The plan of a bundle for this Python and machine. Only reads sources. Raises BundleError."""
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
            f"{exc.filename} can't be read: {exc.strerror}; the collection is not whole, install it again"
        ) from exc
    requirements = select_requirements(lock, python_version, machine, None if kind == "embedded" else ("supervisor",))
    described = {
        "kind": kind,
        "python": python_version,
        "machine": machine,
        "requirements": digest((requirements + build_tools).encode("utf-8")),
        "files": {name: digest(content) for name, content in sorted(files.items())},
    }
    release = digest(json.dumps(described, sort_keys=True).encode("utf-8"))[:16]
    manifest = json.dumps(dict(described, release=release), indent=1, sort_keys=True) + "\n"
    return Plan(kind, release, manifest, files, requirements, build_tools, python_version, machine)


_PIP = "install --quiet --disable-pip-version-check --no-input --no-deps --no-compile --require-hashes".split()


def pip_arguments(wanted: Plan, requirements: str, target: str) -> list[str]:
    """The arguments of pip that install the locked dependencies of a bundle into a folder."""
    digits = wanted.python_version.replace(".", "")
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
        # Some projects refuse the first patch versions. Wheels only depend on the minor version.
        "--python-version",
        wanted.python_version + ".99",
        # pip compares that with the Python of the controller. The lock has versions for that of the node.
        "--ignore-requires-python",
    ]
    for abi in ("cp" + digits, "abi3", "none"):
        arguments += ["--abi", abi]
    for platform in PLATFORMS:
        arguments += ["--platform", f"{platform}_{wanted.machine}"]
    return arguments + ["--requirement", requirements]


def archive(files: t.Mapping[str, bytes]) -> bytes:
    """A compressed archive. The same files always make the same bytes."""
    packed = io.BytesIO()
    # Without a time and a name in the header.
    with gzip.GzipFile("", "wb", 6, packed, mtime=0) as zipped, tarfile.open(fileobj=zipped, mode="w") as tar:
        for name, content in sorted(files.items()):
            member = tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return packed.getvalue()


def obstacle(wanted: Plan, cache: str) -> str | None:
    """Why this controller can't build a bundle, and what to do. None if it can, or has built it before."""
    if importlib.util.find_spec("pip") or any(Path(os.path.expanduser(cache)).glob(f"*-{wanted.release}*.tar.gz")):
        return None
    return (
        f"what runs there is put together on the controller, and its Python ({sys.executable}) has no pip: run "
        f"`{sys.executable} -m ensurepip`, or install ansible-core in an environment that has pip"
    )


def build(wanted: Plan, cache: str) -> Bundle:
    """Builds the bundle in the folder `cache`, or finds it there.

    Several processes may ask for the same one at once. Raises BundleError.
    """
    folder = Path(os.path.expanduser(cache))
    compiled = wanted.python_version == f"{sys.version_info[0]}.{sys.version_info[1]}"
    # Byte code can only be made for the Python that runs here. With or without it, it is the same release.
    path = folder / f"{wanted.kind}-{wanted.release}{'-compiled' if compiled else ''}.tar.gz"
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with exclusively(folder / (path.name + ".lock")):
            known = _cached_digest(path)
            if known:
                return Bundle(str(path), known, wanted.release, False)
            with tempfile.TemporaryDirectory(dir=str(folder), prefix=".building-") as work:
                content = archive(_collect(wanted, Path(work), compiled))
            sha256 = digest(content)
            write(path, content)
            write(path.with_name(path.name + ".sha256"), (sha256 + "\n").encode("ascii"))
            return Bundle(str(path), sha256, wanted.release, True)
    except OSError as exc:
        raise BundleError(f"the bundle can't be written to {folder}: {exc}; give another cache folder") from exc


@contextlib.contextmanager
def exclusively(path: Path) -> t.Iterator[None]:
    """Locks a file of the cache, because several processes may build the same release at once."""
    with open(path, "a", encoding="ascii") as handle:
        fcntl.flock(handle, fcntl.LOCK_EX)
        yield


def _cached_digest(path: Path) -> str | None:
    """The digest of a cached archive. None if it is missing or incomplete."""
    try:
        expected = path.with_name(path.name + ".sha256").read_text(encoding="ascii").strip()
        return expected if digest(path.read_bytes()) == expected else None
    except (FileNotFoundError, UnicodeDecodeError):
        return None


def write(path: Path, content: bytes) -> None:
    """Writes a file of the cache atomically. Raises OSError."""
    spare = path.with_name(f"{path.name}.{os.getpid()}")
    spare.write_bytes(content)
    os.replace(spare, path)


def _collect(wanted: Plan, work: Path, compiled: bool) -> dict[str, bytes]:
    release, tools = work / "release", work / "tools"
    requirements, build_tools = work / "requirements.txt", work / BUILD_TOOLS
    requirements.write_text(wanted.requirements, encoding="utf-8")
    if wanted.build_tools:
        build_tools.write_text(wanted.build_tools, encoding="utf-8")
        _run_pip([*_PIP, "--only-binary=:all:", "--target", str(tools), "--requirement", str(build_tools)], tools)
    _run_pip(pip_arguments(wanted, str(requirements), str(release / "lib")), tools)
    shutil.rmtree(release / "lib" / "bin", ignore_errors=True)
    for name, content in wanted.files.items():
        place = release / name
        place.parent.mkdir(parents=True, exist_ok=True)
        place.write_bytes(content)
    files = {"RELEASE.json": wanted.manifest.encode("utf-8")}
    for path in sorted(release.rglob("*")):
        inner = path.relative_to(release)
        needed = path.suffix not in NOT_NEEDED and not {"__pycache__", "tests"} & set(inner.parts)
        if path.is_symlink() or not path.is_file() or not needed:
            continue
        name = inner.as_posix()
        files[name] = path.read_bytes()
        if compiled and path.suffix == ".py" and not name.startswith("scripts/"):
            files.update(_byte_code(path, name))
    digests = {name: digest(content) for name, content in files.items()}
    # In the shortest form, so that no change of it stays unnoticed.
    return {**files, "FILES.json": json.dumps(digests, sort_keys=True, separators=(",", ":")).encode("ascii")}


def _byte_code(path: Path, name: str) -> dict[str, bytes]:
    """The byte code of a source file, without times and absolute paths."""
    place = path.parent / "__compiled__"
    try:
        py_compile.compile(
            str(path),
            cfile=str(place),
            dfile=name,
            doraise=True,
            invalidation_mode=py_compile.PycInvalidationMode.UNCHECKED_HASH,
        )
    except py_compile.PyCompileError:
        return {}
    content = place.read_bytes()
    place.unlink()
    folder, stem = os.path.split(name)
    return {os.path.join(folder, "__pycache__", f"{stem[:-3]}.{sys.implementation.cache_tag}.pyc"): content}


def _run_pip(arguments: list[str], tools: Path) -> None:
    """Runs pip with the build tools in the folder `tools`. Raises BundleError."""
    try:
        done = subprocess.run(
            [sys.executable, "-m", "pip", *arguments],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=LIBRARIES_TIMEOUT,
            check=False,
            env={**os.environ, "PYTHONPATH": os.pathsep.join(filter(None, [str(tools), os.environ.get("PYTHONPATH")]))},
        )
    except subprocess.TimeoutExpired as exc:
        raise BundleError(
            f"pip took longer than {LIBRARIES_TIMEOUT:.0f} s to fetch the dependencies; repeat the run"
        ) from exc
    if done.returncode != 0:
        lines = done.stderr.splitlines()
        reason = ([line for line in lines if line.startswith("ERROR")] or [line for line in lines if line.strip()])[-2:]
        why = " | ".join(line[:300] for line in reason) or f"exit status {done.returncode}"
        raise BundleError(
            f"pip could not fetch the orchestrator's dependencies on the controller ({sys.executable}): {why}. The "
            "controller needs pip and a package index, once; or copy the cache folder from one that had them"
        )
