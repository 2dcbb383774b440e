# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a virtual environment with uv, and proves that it can train. `build` runs as the user who will own it.

The environments of a checkout are in one folder, the *store*, with uv and the Pythons that it has brought.
Each is built at its final path, which is named after its inputs, and is never changed once it is finished.
"""

from __future__ import annotations

import base64
import csv
import hashlib
import json
import os
import pathlib
import platform
import posixpath
import re
import shutil
import typing as t

from .._node import command, secrets
from .._node.changes import Change
from .._node.files import Files
from .._starts.shell_parser import ReadFile
from . import environment_programs, pip_settings, pythons, pytorch, uv
from .layout import BASE_PYTHON, ENVIRONMENT, MACHINE_PYTORCH, REQUIREMENTS
from .new_programs import LONG_TIMEOUT, InstallationError, Programs, locked
from .pythons import MachinePython
from .repository import Repository

_TIMEOUT = 300.0
_CONSTRAINTS = "ringrift-p2p-constraints.txt"
_TORCH = re.compile(r"(torch|torchvision)\s*($|[\[<>=!~@;])(=\s*(?P<pin>[0-9.]+[0-9])\s*($|[;-]))?", re.IGNORECASE)
# A line of a requirements file that adds a remote source. Only an installer expands variables in its URL.
_EXTRA_SOURCE = re.compile(r"(?P<option>--extra-index-url|--find-links|-f)[\s=]*(?P<url>https?://[^\s$]+)\Z")
_INCLUDE = re.compile(r"(?:-(r|c)\s*|--(r)equirement[\s=]+|--(c)onstraint[\s=]+)(\S+)")


class Gpus(t.TypedDict):
    """What a check has found out about the machine's GPUs."""

    # Each pair is the version of the driver and the compute capability. An empty one is unknown.
    hardware: list[list[str]]
    # The environment has to train on a GPU.
    are_needed: bool
    are_busy: bool


class Packages(t.NamedTuple):
    """The lines of requirements files and of their constraints, without comments."""

    requirements: list[str]
    constraints: list[str]


class Recipe(t.NamedTuple):
    """The inputs of an environment."""

    packages: Packages
    # The code's `requires-python`.
    required_python: str
    pythons: t.Sequence[MachinePython]
    # The operator has chosen the interpreter, so no other one may be used.
    is_python_named: bool
    gpus: Gpus
    # A declared training has its own variables for the test, and gets another environment for other GPUs.
    training_variables: t.Mapping[str, str] | None = None


class Environment(t.NamedTuple):
    """A finished environment."""

    path: pathlib.Path
    # A job has kept the test away from the GPU.
    is_gpu_untested: bool = False
    # Each source of packages that has not worked, with its error.
    skipped_sources: t.Sequence[str] = ()

    def notes(self) -> list[Change]:
        """Return what a report has to add about it."""
        untested = Change("tested the environment on the CPU only: the GPU is untested, because a job holds it")
        skipped = [Change(f"skipped the package source {source}") for source in self.skipped_sources]
        return [untested, *skipped] if self.is_gpu_untested else skipped


def read_packages(names: t.Iterable[str], read_file: ReadFile, folder: str) -> Packages:
    """Read requirements files in `folder`, and the files that they include. Raises InstallationError."""
    packages, seen = Packages([], []), set()
    pending = [(posixpath.normpath(name), False) for name in names]
    while pending:
        name, is_constraint = entry = pending.pop(0)
        text = "" if entry in seen else read_file(name)
        if text is None:
            raise InstallationError("packages", f"{posixpath.join(folder, name)} does not exist")
        seen.add(entry)
        lines = re.sub(r"(?m)(^|\s)#.*", "", text.lstrip("\ufeff")).replace("\\\n", " ").splitlines()
        for line in filter(None, map(str.strip, lines)):
            if included := _INCLUDE.match(line):
                path = posixpath.normpath(posixpath.join(posixpath.dirname(name), included[4]))
                pending.append((path, is_constraint or "c" in included.groups()[:3]))
            else:
                (packages.constraints if is_constraint else packages.requirements).append(line)
    return packages


def path_of(store: pathlib.Path, recipe: Recipe) -> pathlib.Path:
    """Return where the environment of a recipe is built."""
    base = pythons.choose(recipe.pythons, recipe.required_python, recipe.is_python_named)
    inputs: list[object] = [recipe.packages, base or recipe.required_python]
    if recipe.training_variables is not None and recipe.gpus["are_needed"]:
        inputs.append(recipe.gpus["hardware"])
    return store / hashlib.sha256(json.dumps(inputs, sort_keys=True).encode()).hexdigest()[:12]


def is_finished(path: pathlib.Path) -> bool:
    """Return whether an environment has passed its test, and still has its interpreter."""
    return (path / BASE_PYTHON).exists() and (path / "bin/python").exists()


def has_packages(path: str, packages: Packages, uses_machines_pytorch: bool) -> bool:
    """Return whether an environment, also one of an earlier release, was built from the same requirements."""
    own = read_packages([REQUIREMENTS], lambda name: Files().text(f"{path}/{name}"), path)
    constraints = (Files().text(f"{path}/{_CONSTRAINTS}") or "").splitlines()
    desired = _without_pytorch(packages) if uses_machines_pytorch else packages
    # Options only choose where the packages come from.
    differences = {*own.requirements} ^ {*desired.requirements}
    return all(re.match(r"--(?!editable)|-[if]", line) for line in differences) and {*desired.constraints} <= {
        *constraints
    }


def _without_pytorch(packages: Packages) -> Packages:
    return Packages(*([line for line in lines if not _TORCH.match(line)] for lines in packages))


def build(store: pathlib.Path, recipe: Recipe) -> Environment:
    """Return the environment for a recipe, and build it unless the store has it. Raises InstallationError and OSError.

    It uses the machine's PyTorch if that works, and otherwise the required one.
    """
    base = pythons.choose(recipe.pythons, recipe.required_python, recipe.is_python_named)
    if base is None and recipe.is_python_named:
        raise InstallationError("python", pythons.describe_mismatch(recipe.pythons, recipe.required_python))
    path = path_of(store, recipe)
    with locked(store) as lock:
        if is_finished(path):
            return Environment(path)
        (store / ".gitignore").write_text("*\n", encoding="utf-8")
        # /tmp may be too small.
        shutil.rmtree(store / "tmp", ignore_errors=True)
        (store / "tmp").mkdir()
        stated = pip_settings.read()
        listed = _with_extra_sources(stated, recipe.packages)
        dead = uv.dead_sources(listed)
        skipped = [secrets.mask_text(f"{listed.describe(source)}: {error}") for source, error in dead.items()]
        settings, recipe = stated.without(dead), recipe._replace(packages=_without_sources(recipe.packages, dead))
        variables = {**uv.variables(store, settings), "TMPDIR": str(store / "tmp")}
        try:
            device = _Builder(path, recipe, base, settings, Programs(lock, variables)).build()
        except InstallationError as exc:
            raise _with_skipped(exc, skipped, has_main_index=settings.indexes[:1] == stated.indexes[:1]) from None
        # A power cut must not leave empty files in a finished environment.
        command.run(["sync", "--file-system", str(store)], LONG_TIMEOUT)
        _write_lines(path / f"{BASE_PYTHON}.new", [base["path"] if base else str((path / "bin/python").resolve())])
        (path / f"{BASE_PYTHON}.new").replace(path / BASE_PYTHON)
    return Environment(path, recipe.gpus["are_needed"] and device != "cuda", skipped)


def _with_extra_sources(settings: pip_settings.PipSettings, packages: Packages) -> pip_settings.PipSettings:
    """Return the settings with the sources that the requirements add to them."""
    indexes, links, origins = list(settings.indexes), list(settings.find_links), dict(settings.origins)
    for source in filter(None, map(_EXTRA_SOURCE.match, [*packages.requirements, *packages.constraints])):
        (indexes if source["option"] == "--extra-index-url" else links).append(source["url"])
        origins.setdefault(source["url"], "set in the requirements")
    return settings._replace(indexes=indexes, find_links=links, origins=origins)


def _without_sources(packages: Packages, urls: t.Container[str]) -> Packages:
    def is_kept(line: str) -> bool:
        source = _EXTRA_SOURCE.match(line)
        return source is None or source["url"] not in urls

    return Packages(*(list(filter(is_kept, lines)) for lines in packages))


def _with_sources(error: InstallationError, settings: pip_settings.PipSettings) -> InstallationError:
    """Return the error of a download with its source. An index may keep its files on another host."""
    hosts = {source: pip_settings.public_url(source).split("/")[2] for source in settings.sources}
    remote = [source for source, host in hosts.items() if host]
    named = [source for source in remote if f"{hosts[source]}/" in str(error)]
    sources = " or ".join(map(settings.describe, named or (remote if error.cause == "network" else [])))
    return InstallationError(error.cause, f"{error}. The source is {sources}") if sources else error


def _with_skipped(error: InstallationError, skipped: t.Sequence[str], has_main_index: bool) -> InstallationError:
    """Return an error with the skipped sources, if they may have had what is missing."""
    if not skipped or error.cause not in ("network", "packages"):
        return error
    cause = error.cause if has_main_index else "network"
    return InstallationError(cause, f"{error}. These sources do not work, and were skipped: {'; '.join(skipped)}")


def _has_damaged_files(environment: pathlib.Path) -> bool:
    """Return whether any installed file differs from its wheel, or has no checksum that shows otherwise."""
    for record in environment.glob("lib/*/site-packages/*.dist-info/RECORD"):
        rows = csv.reader(record.read_text(encoding="utf-8", errors="replace").replace("\0", "").splitlines())
        checksums = {record.parents[1] / row[0]: row[1] for row in rows if len(row) > 1}
        files = (path for path in checksums if path.parent != record.parent and path.suffix != ".pyc")
        if not checksums or any(os.path.isfile(path) and _checksum(path) != checksums[path] for path in files):
            return True
    return False


def _checksum(path: pathlib.Path) -> str:
    """Return a file's checksum as a wheel lists it."""
    digest = hashlib.sha256()
    with path.open("rb") as stream:
        while block := stream.read(1024 * 1024):
            digest.update(block)
    return f"sha256={base64.urlsafe_b64encode(digest.digest()).decode().rstrip('=')}"


def hide_link(repository: Repository) -> None:
    """Make git ignore the link to the environment. RingRift's `.gitignore` only covers a folder of that name."""
    path = pathlib.Path(repository.git_path("info/exclude"))
    pattern = posixpath.normpath(f"/{posixpath.relpath(repository.path, repository.tree)}/{ENVIRONMENT}")
    path.parent.mkdir(exist_ok=True)
    with open(path, "a+b") as stream:
        stream.seek(0)
        if pattern.encode() not in stream.read().splitlines():
            stream.write(f"\n{pattern}\n".encode())


class _Builder(t.NamedTuple):
    path: pathlib.Path
    recipe: Recipe
    # The base is None if uv has to bring a Python.
    base: MachinePython | None
    settings: pip_settings.PipSettings
    programs: Programs

    def build(self) -> str:
        """Fill the folder, and return the device that has passed the test."""
        if _has_damaged_files(self.path):
            # An earlier attempt shares its files with the cache.
            cleaning = [uv.provide(self.path.parent, self.settings), "cache", "clean", "--no-config"]
            self.programs.run(cleaning, "other", "uv can't empty its damaged cache", LONG_TIMEOUT)
        if not self.recipe.packages.requirements:
            return self._with_machines_packages()
        if not (self.base and self.base["torch_folder"]):
            return self._with_required_pytorch()
        try:
            return self._with_machines_packages()
        except InstallationError as rejection:
            if rejection.cause not in ("packages", "pytorch"):
                raise
            try:
                return self._with_required_pytorch()
            except InstallationError as exc:
                if str(exc).endswith(str(rejection)):
                    raise
                raise InstallationError(exc.cause, f"{exc}. With the machine's own PyTorch, {rejection}") from exc

    def _with_machines_packages(self) -> str:
        packages = self._create("--system-site-packages")
        if self.base and self.base["torch_folder"]:
            # The system's packages don't include those of another virtual environment.
            _write_lines(packages / MACHINE_PYTORCH, [self.base["torch_folder"]])
        versions = json.loads(self._python(environment_programs.VERSIONS, "the environment does not work"))
        # uv only sees the environment's own packages. These entries make it check the others' needs against them.
        entries = {packages / f"{name}-{version}.dist-info": name for name, version in versions.items()}
        for entry, name in entries.items():
            entry.mkdir()
            _write_lines(entry / "METADATA", ["Metadata-Version: 2.1", f"Name: {name}", f"Version: {versions[name]}"])
        pins = [f"{name}=={versions.get(name, '0')}" for name in ("torch", "torchvision")]
        self._install(_without_pytorch(self.recipe.packages), pins)
        for entry in entries:
            shutil.rmtree(entry)
        return self._test()

    def _with_required_pytorch(self) -> str:
        """Install the build of PyTorch that suits the machine. That is chosen before anything is downloaded."""
        matches = filter(None, (_TORCH.match(line) for lines in self.recipe.packages for line in lines))
        pins = [match["pin"] or "" for match in matches if match[1].lower() == "torch"]
        release, gpus, backend = max(pins, default=""), self.recipe.gpus, None
        if pins and gpus["are_needed"]:
            hardware = [pytorch.Hardware(*map(pytorch.parse_version, pair)) for pair in gpus["hardware"]]
            try:
                backend = pytorch.backend(release, platform.machine(), hardware)
            except LookupError as exc:
                raise InstallationError("pytorch", str(exc)) from None
        elif pins and not gpus["hardware"] and self.settings.indexes[:1] == [pip_settings.DEFAULT_INDEX]:
            # PyPI's build has gigabytes of CUDA. A machine with its own index may not reach PyTorch's.
            backend = "cpu"
        build = [f"torch=={release}+{backend}"] if release and backend not in (None, "cpu") else []
        try:
            self._create()
            self._install(self.recipe.packages, build, [f"--torch-backend={backend}"] if backend else [])
        except InstallationError as exc:
            raise InstallationError(exc.cause, f"its GPU needs {build[0]}, and {exc}") if build else exc from None
        return self._test()

    def _create(self, *options: str) -> pathlib.Path:
        """Replace the folder with an empty environment, and return the folder of its packages."""
        program, required = uv.provide(self.path.parent, self.settings), self.recipe.required_python
        shutil.rmtree(self.path, ignore_errors=True)
        python = [self.base["path"]] if self.base else [pythons.preferred(required), "--managed-python"]
        if not self.base:
            problem = f"{pythons.describe_mismatch(self.recipe.pythons, python[0])}, and uv can't download one"
            download = [program, "python", "install", "--no-bin", python[0]]
            try:
                self.programs.run(download, "python", problem, LONG_TIMEOUT)
            except InstallationError as exc:
                if exc.cause == "disk":
                    raise
                raise InstallationError("python", f"{exc}. Install one with `{pythons.INSTALL_COMMAND}`") from None
        creation = [
            program,
            "venv",
            "--no-config",
            "--no-project",
            "--no-python-downloads",
            *options,
            "--python",
            *python,
        ]
        self.programs.run([*creation, str(self.path)], "python", "the environment can't be created", _TIMEOUT)
        (packages,) = self.path.glob("lib/python*/site-packages")
        module = environment_programs.REAL_PATH_MODULE
        _write_lines(packages / f"{module}.py", [environment_programs.REAL_PATH])
        _write_lines(packages / f"{module}.pth", [f"import {module}; {module}.pin()"])
        return packages

    def _install(self, packages: Packages, pins: list[str], options: t.Sequence[str] = ()) -> None:
        _write_lines(self.path / REQUIREMENTS, packages.requirements)
        _write_lines(self.path / _CONSTRAINTS, [*packages.constraints, *pins])
        files = ["--requirements", str(self.path / REQUIREMENTS), "--constraints", str(self.path / _CONSTRAINTS)]
        argv = [uv.provide(self.path.parent, self.settings), "pip", "install", "--python", str(self.path), *files]
        argv += ["--no-config", *options, *([] if self.settings.indexes else ["--no-index"])]
        try:
            self.programs.run(argv, "packages", "uv can't install the requirements", LONG_TIMEOUT)
        except InstallationError as exc:
            raise _with_sources(exc, self.settings) from None

    def _test(self) -> str:
        gpus = self.recipe.gpus
        device = "cpu" if not gpus["are_needed"] else "busy" if gpus["are_busy"] else "cuda"
        problem = f"an optimizer can't make a step on the {'GPU' if gpus['are_needed'] else 'CPU'}"
        return self._python(environment_programs.OPTIMIZER_STEP, problem, device)

    def _python(self, program: str, problem: str, *arguments: str) -> str:
        """Return the last line that a program prints."""
        argv = [str(self.path / "bin/python"), "-c", program, *arguments]
        own = self.recipe.training_variables
        programs = self.programs if own is None else Programs(self.programs.lock, own)
        return programs.run(argv, "pytorch", problem, _TIMEOUT).rpartition("\n")[2]


def _write_lines(path: pathlib.Path, lines: t.Iterable[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
