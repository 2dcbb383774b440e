# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps before, between and after git and pip that install RingRift on an empty machine.

They run as the orchestrator's user. A hidden folder in the checkout marks the installation as unfinished until the last
step has checked it. So no run starts half an installation, and the next run continues it.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import re
import shutil
import typing as t

from .._node import command, secrets
from .._node.changes import Change, with_kinds
from .._ringrift.layout import SCRIPT, STATE_FOLDER
from .layout import UNFINISHED, ReleaseError
from .repository import Repository, listed

ENVIRONMENT = "venv"
# An environment with this file has been created by a run. It lists what pip installs there.
REQUIREMENTS = "ringrift-p2p-requirements.txt"
_CONSTRAINTS = "ringrift-p2p-constraints.txt"
# A service recreates these in the orchestrator's folder, even if the checkout is gone.
_DATA_FOLDERS = ("config", "data", "logs", "models", STATE_FOLDER)
_TORCH = re.compile(r"\s*(torch|torchvision)\s*($|[\[<>=!~@;#])", re.IGNORECASE)
_INCLUDE = re.compile(r"\s*(?:-r\s*|--requirement[\s=]+)([^\s#]+)")
# This prints the version of each of these packages that the environment sees, or 0 if it has no metadata.
_VERSIONS = """
import importlib.metadata, importlib.util, json
names = filter(importlib.util.find_spec, ("torch", "torchvision", "packaging", "pkg_resources"))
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
_SEES_CUDA = (
    "import sys, torch\n"
    "torch.cuda.is_available() or sys.exit(f'PyTorch {torch.__version__} in {torch.__path__[0]} finds no GPU')"
)
_TIMEOUT = 300.0


class Installation(t.TypedDict):
    """What is installed on a node, and where."""

    # The top of the checkout, and the orchestrator's folder in it.
    root: str
    folder: str
    revision: str
    # The orchestrator's interpreter, and the one from which its environment is created, if it gets one.
    python: str
    base_python: str | None
    # The folder from which the machine's own PyTorch is imported.
    torch_folder: str | None
    requirements: list[str]
    pip_options: list[str]
    needs_cuda: bool


def run(state: str, installation: Installation, check_mode: bool) -> dict[str, object]:
    """Return the result of the module `orchestrator_install`."""
    try:
        if state == "begun":
            return _begin(installation, check_mode)
        if check_mode:
            return {"changed": True}
        return _prepare(installation) if state == "prepared" else _finish(installation)
    except (ReleaseError, OSError, UnicodeError) as exc:
        return {"failed": True, "msg": secrets.mask_text(str(exc))}


def _begin(installation: Installation, check_mode: bool) -> dict[str, object]:
    """Mark the installation as unfinished, and return where git has to put the code, if anywhere."""
    root = pathlib.Path(installation["root"])
    marker = root / UNFINISHED
    if not marker.exists() and (unknown := _unknown_files(root, pathlib.Path(installation["folder"]))):
        raise ReleaseError(
            f"{root} has no orchestrator, but is not empty ({listed(unknown[:3])}). Move it away, or correct "
            "ringrift_path in the hosts file"
        )
    if check_mode:
        return _installed(installation, installation["revision"])
    marker.mkdir(parents=True, exist_ok=True)
    if (root / ".git").exists():
        is_current = Repository(str(root)).git("rev-parse", "HEAD") == installation["revision"]
        return {"changed": False} if is_current else {"changed": False, "clone_to": str(root)}
    # Git can't continue a clone, and only clones into an empty folder.
    with contextlib.suppress(FileNotFoundError):
        shutil.rmtree(marker / "clone")
    return {"changed": True, "clone_to": str(marker / "clone")}


def _unknown_files(root: pathlib.Path, folder: pathlib.Path) -> list[str]:
    known = {folder, root / "lost+found", *(parent / name for parent in (root, folder) for name in _DATA_FOLDERS)}
    entries = {entry for parent in (root, folder) if parent.exists() for entry in parent.iterdir()}
    return sorted(str(entry.relative_to(root)) for entry in entries - known)


def _prepare(installation: Installation) -> dict[str, object]:
    """Move the clone into place, and create the environment. Return the file of requirements, if there is one."""
    root, folder = pathlib.Path(installation["root"]), pathlib.Path(installation["folder"])
    clone = root / UNFINISHED / "clone"
    if not (clone if clone.exists() else root).joinpath(folder.relative_to(root), SCRIPT).is_file():
        raise ReleaseError(f"the repository has no {folder.relative_to(root) / SCRIPT}; check orchestrator_repository")
    if clone.exists():
        _attach_to_branch(Repository(str(clone)))
        _move_into(clone, root)
    base_python = installation["base_python"]
    if base_python is None:
        return {"changed": True}
    environment = folder / ENVIRONMENT
    if environment.exists() and not (environment / REQUIREMENTS).exists():
        raise ReleaseError(
            f"no run has created {environment}, so none installs packages there. Move it away, or set "
            f"orchestrator_python={installation['python']} to use it as it is"
        )
    lines = _requirements(installation)
    environment.mkdir(exist_ok=True)
    (environment / REQUIREMENTS).touch()
    versions = _create_environment(installation, base_python, environment)
    if "torch" in versions:
        # Without these constraints, another package could still make pip choose its own version.
        pins = [f"{name}==={versions.get(name, '0')}" for name in ("torch", "torchvision")]
        _write_lines(environment / _CONSTRAINTS, pins)
        lines = [f"--constraint {_CONSTRAINTS}", *(line for line in lines if not _TORCH.match(line))]
    else:
        lines = [" ".join(installation["pip_options"]), *lines]
    _write_lines(environment / REQUIREMENTS, lines)
    return {"changed": True, "requirements": str(environment / REQUIREMENTS)}


def _write_lines(path: pathlib.Path, lines: t.Iterable[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")


def _attach_to_branch(repository: Repository) -> None:
    """Put the default branch on the checked-out commit, so that `git pull` works. Another commit stays detached."""
    with contextlib.suppress(ReleaseError):
        if not repository.git("branch", "--show-current"):
            upstream = repository.git("symbolic-ref", "--short", "refs/remotes/origin/HEAD")
            repository.git("merge-base", "--is-ancestor", "HEAD", upstream)
            repository.git("checkout", "--quiet", "-B", upstream.partition("/")[2])


def _move_into(source: pathlib.Path, target: pathlib.Path) -> None:
    """Move a folder's content without replacing any file. `.git` goes last, so an interrupted move is repeated."""
    for entry in sorted(source.iterdir(), key=lambda entry: entry.name == ".git"):
        destination = target / entry.name
        if not os.path.lexists(destination):
            shutil.move(str(entry), str(destination))
        elif entry.is_dir() and destination.is_dir():
            _move_into(entry, destination)
    shutil.rmtree(source)


def _requirements(installation: Installation) -> list[str]:
    """Return the lines of the requirements files, and of the files that they include."""
    lines: list[str] = []
    pending, seen = [pathlib.Path(installation["folder"], name) for name in installation["requirements"]], set()
    while pending:
        path = pending.pop(0).resolve()
        if not path.is_file():
            raise ReleaseError(f"{path} does not exist; check orchestrator_requirements_files")
        for line in [] if path in seen else path.read_text(encoding="utf-8-sig").replace("\\\n", " ").splitlines():
            if included := _INCLUDE.match(line):
                pending.append(path.parent / included[1])
            else:
                lines.append(line)
        seen.add(path)
    return lines


def _create_environment(installation: Installation, base_python: str, environment: pathlib.Path) -> dict[str, str]:
    """Create the environment, and return the versions of the packages in `_VERSIONS`."""
    _run("the environment can't be created", base_python, "-m", "venv", "--system-site-packages", str(environment))
    if installation["torch_folder"]:
        # The system's packages don't include those of another virtual environment.
        for packages in environment.glob("lib/python*/site-packages"):
            _write_lines(packages / "machine-pytorch.pth", [installation["torch_folder"]])
    output = _run("the environment does not work", installation["python"], "-c", _VERSIONS)
    versions: dict[str, str] = json.loads(output.splitlines()[-1])
    # Ansible's module `pip` runs in the new environment, and needs one of these.
    if not versions.keys() & {"packaging", "pkg_resources"}:
        _run("pip has failed", installation["python"], "-m", "pip", "install", "packaging")
    return versions


def _finish(installation: Installation) -> dict[str, object]:
    """Check the installation, and mark it as finished."""
    if installation["needs_cuda"]:
        _run(f"{installation['python']} can't use CUDA", installation["python"], "-c", _SEES_CUDA)
    revision = Repository(installation["root"]).git("rev-parse", "HEAD")
    shutil.rmtree(pathlib.Path(installation["root"], UNFINISHED))
    return _installed(installation, revision)


def _installed(installation: Installation, revision: str) -> dict[str, object]:
    sentence = f"installed RingRift {revision[:12]} in {installation['root']}"
    return with_kinds({"changed": True, "done": [Change(sentence, "installed")], "diff": {"prepared": f"{sentence}\n"}})


def _run(problem: str, *argv: str) -> str:
    result = command.run(argv, _TIMEOUT, "/")
    if result.status:
        lines = [line.strip() for line in (result.errors or result.output).splitlines() if line.strip()]
        raise ReleaseError(f"{problem}: {lines[-1] if lines else f'status {result.status}'}")
    return result.output
