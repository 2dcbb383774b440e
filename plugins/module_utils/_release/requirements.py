# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether an interpreter has the packages that new code needs, and the current code did not. Installs nothing.

A requirements file often lists more than the orchestrator needs, and RingRift's can't be installed as a whole. So a
requirement that the node already lacks with its current code never blocks the new code.

The interpreter runs `requirements_program.py`. Lines that only an installer understands (URLs, paths, constraint files,
dependencies of extras) are skipped.
"""

from __future__ import annotations

import json
import os
import pkgutil
import platform
import posixpath
import re
import shlex
import typing as t

from .._node import command, machine
from .._node.files import Files
from .._starts.shell_parser import ReadFile
from . import installed, pip_command, pytorch, requirements_program
from .layout import MissingPackages, ReleaseError
from .requirements_program import RequirementStatus

# Reading the metadata of every package is slow on a machine that is training.
CHECK_TIMEOUT = 120.0
# No update replaces these: a training may be using them, and the machine's build may be the only one that works.
_PYTORCH = ("torch", "torchvision", "torchaudio")
# Earlier releases of PyTorch can't use NumPy 2.
_FIRST_TORCH_WITH_NUMPY_2 = (2, 3)
_INCLUDE = re.compile(r"^(?:-r\s*|--requirement[\s=]\s*)(.+)$")
# These pip options choose where packages come from, so the command that installs them needs them too.
_SOURCE_OPTION = re.compile(
    r"^(-i|--index-url|--extra-index-url|--no-index|-f|--find-links|--no-binary|--only-binary|--prefer-binary|--pre"
    r"|--trusted-host)\b[\s=]*(.*)"
)
_OTHER_OPTION = re.compile(r"^(--require-hashes|--use-feature)\b")


class Requirements(t.NamedTuple):
    """The content of the requirements files of one version of the code."""

    # Each requirement by `file:line`.
    lines: dict[str, str]
    # The arguments of `pip install` that choose where packages come from.
    pip_options: list[str]
    files: list[str]


class Interpreter(t.NamedTuple):
    """The orchestrator's interpreter, and where its process finds further packages."""

    executable: str
    paths: installed.ImportPaths = installed.NO_IMPORT_PATHS


def _lines(text: str) -> t.Iterator[tuple[int, str]]:
    """Yield the numbered lines of a requirements file, without comments and with continued lines joined."""
    pending, start = "", 0
    for number, line in enumerate(text.lstrip("\ufeff").splitlines() + [""], 1):
        start = start if pending else number
        if line.endswith("\\"):
            pending += line[:-1] + " "
            continue
        line = re.sub(r"(^|\s)#.*$", "", pending + line).strip()
        pending = ""
        if line:
            yield start, line


def read_requirements(names: t.Iterable[str], read_file: ReadFile, folder: str) -> Requirements:
    """Read requirements files, and the files that they include.

    `read_file` returns the text of a file relative to `folder`, or None. The files in `names` may be missing.
    """
    found = Requirements({}, [], [])
    queue = [posixpath.normpath(name) for name in names]
    while queue:
        name = queue.pop(0)
        if name in found.files:
            continue
        text = None if name.startswith("/") else read_file(name)
        if text is None:
            continue
        found.files.append(name)
        for number, line in _lines(text):
            location, include, option = f"{name}:{number}", _INCLUDE.match(line), _SOURCE_OPTION.match(line)
            if include:
                included_name = posixpath.join(posixpath.dirname(name), include.group(1).strip("'\" "))
                queue.append(posixpath.normpath(included_name))
            elif option:
                found.pip_options.extend(_pip_option(option[1], option[2], posixpath.dirname(f"{folder}/{name}")))
            elif not _OTHER_OPTION.match(line):
                # Options of the line, such as hashes, are removed.
                found.lines[location] = without_password(re.split(r"\s--", line, maxsplit=1)[0].strip())
    return found


def _pip_option(option: str, rest_of_line: str, folder: str) -> list[str]:
    """Return an option line of a requirements file in `folder` as arguments that work in any directory."""
    values = [without_password(word.strip("'\"")) for word in rest_of_line.split()]
    if option in ("-f", "--find-links") and values and "://" not in values[0]:
        values[0] = posixpath.normpath(posixpath.join(folder, values[0]))
    return [option, *values]


def without_password(text: str) -> str:
    """Remove the credentials from the URLs in a text."""
    return re.sub(r"(\w+://)[^/@\s]+@", r"\1", text)


def blocking_packages(current: t.Iterable[RequirementStatus], new: t.Iterable[RequirementStatus]) -> set[str]:
    """Return the packages that do not meet the new requirements, and that the update adds or changes.

    A package is changed if the installed version meets all current requirements for it. Lines are never compared, so
    their order, spelling and file make no difference.
    """
    unmet_now = {status["package"] for status in current if status["applies"] and not status["met"]}
    return {status["package"] for status in new if status["applies"] and not status["met"]} - unmet_now


def kept_packages(statuses: t.Iterable[RequirementStatus]) -> dict[str, str]:
    """Return the version of each installed package that must stay, so that the node's PyTorch keeps working."""
    versions = {status["package"]: status["installed_version"] or "" for status in statuses}
    if not versions.get("torch"):
        return {}
    needs_old_numpy = pytorch.parse_version(versions["torch"]) < _FIRST_TORCH_WITH_NUMPY_2
    keeps_numpy = needs_old_numpy and pytorch.parse_version(versions.get("numpy")) < (2,)
    return {name: version for name, version in versions.items() if version and (name in _PYTORCH or keeps_numpy)}


def check_update(path: str, interpreter: Interpreter, current: Requirements, new: Requirements, revision: str) -> None:
    """Check that the interpreter has what a `revision` of the checkout in `path` needs beyond the current one.

    Raises ReleaseError if a package is missing or has the wrong version, and if the check itself fails.
    """
    if not new.lines:
        return
    current_lines = list(current.lines.values())
    try:
        folders = installed.package_folders(Files("/"), path, interpreter.executable, interpreter.paths)
        # The interpreter works, and unchanged lines block nothing.
        if set(new.lines.values()) <= set(current_lines):
            return
        lines = [*_PYTORCH, "numpy", *current_lines, *new.lines.values()]
        statuses = _statuses(path, interpreter.executable, folders.search, lines)
        kept, statuses = kept_packages(filter(None, statuses[: len(_PYTORCH) + 1])), statuses[len(_PYTORCH) + 1 :]
        new_statuses = dict(zip(new.lines, statuses[len(current_lines) :]))
        blocking = blocking_packages(filter(None, statuses[: len(current_lines)]), filter(None, new_statuses.values()))
        # A package's other lines belong in the command too, or pip could choose a version that they exclude.
        needed = {
            location: status
            for location, status in new_statuses.items()
            if status and status["applies"] and status["package"] in blocking - kept.keys()
        }
        if needed:
            # The new code's version of torchvision would not suit the PyTorch that stays.
            wanted = (
                item["name"] if kept and item["package"] in _PYTORCH else item["argument"] for item in needed.values()
            )
            pins = [f"{name}=={version}" for name, version in kept.items()]
            install = _install_command(path, interpreter, folders, [*new.pip_options, *dict.fromkeys(wanted), *pins])
            raise _refusal(f"{path} at revision {revision}", interpreter.executable, needed, new, install)
    except TimeoutError as exc:
        raise ReleaseError(
            f"the requirements of {path} can't be checked: {exc}; try again when it is less busy"
        ) from exc
    except (OSError, ValueError) as exc:
        raise ReleaseError(
            f"{path} can't be checked with {interpreter.executable}: {exc}; "
            "choose another interpreter with orchestrator_python"
        ) from exc


def _statuses(
    path: str, executable: str, folders: t.Sequence[str], lines: t.Sequence[str]
) -> list[RequirementStatus | None]:
    """Return the status of each line, or None if it can't be checked. Raises OSError and ValueError."""
    # pkgutil can also read the program from Ansible's zip archive, which contains it because this module imports it.
    name = requirements_program.__name__.rpartition(".")[2]
    program = (pkgutil.get_data(__package__, f"{name}.py") or b"").decode()
    argv = [executable, "-B", "-", json.dumps(lines), json.dumps(folders)]
    actor = installed.actor_for(Files("/"), path, executable)
    # The working directory is "/", so that Python has nothing to import from it.
    result = command.run(argv, CHECK_TIMEOUT, "/", installed.clean_environment(), actor, program)
    return list(installed.program_result(result))


def _install_command(
    path: str, interpreter: Interpreter, folders: installed.PackageFolders, arguments: t.Sequence[str]
) -> str:
    """Return the shell command that installs packages beside those that the orchestrator has. Raises OSError."""
    files, user_base = Files("/"), interpreter.paths.user_base
    packages = installed.engine_versions(files, path, interpreter.executable, None, interpreter.paths)
    user_packages = None
    if user_base and folders.uses_user_site:
        # An older version there would hide one that is installed for the system.
        user_packages = pip_command.UserPackages(user_base, installed.owner_name(files, user_base))
    options = pytorch.pip_options(platform.machine(), machine.has_nvidia(files))
    # Root runs this check on a node, and the operator on his Mac. The same user runs the command.
    installer, for_root = installed.installer(files, packages), os.getuid() == 0
    argv = pip_command.install_argv(interpreter.executable, installer, [*options, *arguments], user_packages, for_root)
    # The owner may have no access to root's working directory.
    return f"cd / && {shlex.join(argv)}" if argv[0] == "runuser" else shlex.join(argv)


def _refusal(
    subject: str, executable: str, needed: t.Mapping[str, RequirementStatus], new: Requirements, install: str
) -> MissingPackages:
    """Return the error for new code that lacks packages. `needed` has their requirements by `file:line`."""
    unmet = [
        f"{status['name']} is {status['installed_version'] or 'missing'} ({location}: {new.lines[location]})"
        for location, status in needed.items()
        if not status["met"]
    ]
    message = (
        f"{subject} can't run with {executable}: its requirements are not met: {', '.join(unmet)}. "
        f"The current code stays in use. Run `{install}` as root on the node, then repeat the run. "
        "No undo restores packages. "
        "If the orchestrator does not need these packages, add `-e 'orchestrator_requirements_files=[]'` instead"
    )
    return MissingPackages(message, ", ".join(unmet), install)
