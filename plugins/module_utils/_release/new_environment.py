# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the virtual environment of a new checkout, and proves that it computes.

An environment is always built from nothing. After an interruption or a full disk, pip takes half a package for a whole.
"""

from __future__ import annotations

import json
import pathlib
import re
import shutil
import typing as t

from .layout import BASE_PYTHON, REQUIREMENTS
from .new_programs import InstallationError, Programs
from .pythons import MachinePython

PIP_TIMEOUT, _TIMEOUT = 3600.0, 300.0
_CONSTRAINTS = "ringrift-p2p-constraints.txt"
_TORCH = re.compile(r"\s*(torch|torchvision)\s*($|[\[<>=!~@;#])", re.IGNORECASE)
_INCLUDE = re.compile(r"\s*(?:-r\s*|--requirement[\s=]+)([^\s#]+)")
# This prints the version of each of these packages that the environment sees, or 0 if it has no metadata.
_VERSIONS = """
import importlib.metadata, importlib.util, json
names = filter(importlib.util.find_spec, ("torch", "torchvision"))
def version(name):
    for distribution in importlib.metadata.distributions(name=name):
        try:
            if distribution.version:
                return distribution.version
        except Exception:
            # This remains of a package that was not removed completely.
            continue
    return "0"
print(json.dumps({name: version(name) for name in names}))
"""
# PyTorch may find a GPU, and still lack code for it or be unable to use the installed NumPy.
_ROUND_TRIP = """
import importlib.util, sys
device = sys.argv[1]
if device == "cuda" or importlib.util.find_spec("torch"):
    import torch, numpy
    if device == "cuda" and not torch.cuda.is_available():
        sys.exit(f"PyTorch {torch.__version__} in {torch.__path__[0]} finds no GPU")
    tensor = torch.from_numpy(numpy.ones((2, 2), dtype="float32")).to(device)
    if not numpy.allclose((tensor @ tensor).cpu().numpy(), 2):
        sys.exit("the result is wrong")
"""


class Environment(t.NamedTuple):
    """A virtual environment to build."""

    path: pathlib.Path
    base: MachinePython
    requirements: list[str]
    pip_options: list[str]
    needs_cuda: bool
    programs: Programs

    def build(self) -> None:
        """Build it with the machine's PyTorch if that works, or else with the pinned one. Raises InstallationError."""
        if not (self.requirements and self.base["torch_folder"]):
            self._build(sees_machine=not self.requirements)
            return
        try:
            self._build(sees_machine=True)
        except InstallationError as rejection:
            if rejection.cause not in ("packages", "pytorch"):
                raise
            try:
                self._build(sees_machine=False)
            except InstallationError as exc:
                if str(exc) == str(rejection):
                    raise
                raise InstallationError(exc.cause, f"{exc}. With the machine's own PyTorch, {rejection}") from exc

    def _build(self, sees_machine: bool) -> None:
        python, run = str(self.path / "bin" / "python"), self.programs.run
        self._clear()
        options = ["--system-site-packages"] if sees_machine else []
        creation = [self.base["path"], "-m", "venv", *options, str(self.path)]
        run(creation, "python", "the environment can't be created", _TIMEOUT)
        lines = [" ".join(self.pip_options), *self.requirements]
        if sees_machine and self.base["torch_folder"]:
            # The system's packages don't include those of another virtual environment.
            for packages in self.path.glob("lib/python*/site-packages"):
                _write_lines(packages / "machine-pytorch.pth", [self.base["torch_folder"]])
            output = run([python, "-c", _VERSIONS], "pytorch", "the environment does not work", _TIMEOUT)
            versions = json.loads(output.splitlines()[-1])
            # Without these constraints, another package could still make pip choose its own version.
            pins = [f"{name}==={versions.get(name, '0')}" for name in ("torch", "torchvision")]
            _write_lines(self.path / _CONSTRAINTS, pins)
            lines = [f"--constraint {_CONSTRAINTS}", *(line for line in self.requirements if not _TORCH.match(line))]
        _write_lines(self.path / REQUIREMENTS, lines)
        if self.requirements:
            pip = [python, "-m", "pip", "install", "--no-input", "--requirement", str(self.path / REQUIREMENTS)]
            run(pip, "packages", "pip can't install the requirements", PIP_TIMEOUT, str(self.path.parent))
        device, name = ("cuda", "GPU") if self.needs_cuda else ("cpu", "CPU")
        run([python, "-c", _ROUND_TRIP, device], "pytorch", f"a NumPy array can't pass through the {name}", _TIMEOUT)
        _write_lines(self.path / BASE_PYTHON, [self.base["path"]])

    def _clear(self) -> None:
        """Leave only the marker in the folder, so that an interruption never makes it look like the operator's."""
        marker = self.path / REQUIREMENTS
        self.path.mkdir(exist_ok=True)
        entries = [entry for entry in self.path.iterdir() if entry != marker]
        if entries and not marker.exists():
            raise InstallationError("folder", f"no run has created {self.path}, so none installs packages there")
        marker.touch()
        for entry in entries:
            if entry.is_dir() and not entry.is_symlink():
                shutil.rmtree(entry)
            else:
                entry.unlink()


def _write_lines(path: pathlib.Path, lines: t.Iterable[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")


def read_requirements(folder: pathlib.Path, names: t.Iterable[str]) -> list[str]:
    """Return the lines of the requirements files, and of the files that they include. Raises InstallationError."""
    lines: list[str] = []
    pending, seen = [folder / name for name in names], set()
    while pending:
        path = pending.pop(0).resolve()
        if not path.is_file():
            raise InstallationError("packages", f"{path} does not exist")
        for line in [] if path in seen else path.read_text(encoding="utf-8-sig").replace("\\\n", " ").splitlines():
            if included := _INCLUDE.match(line):
                pending.append(path.parent / included[1])
            else:
                lines.append(line)
        seen.add(path)
    return lines
