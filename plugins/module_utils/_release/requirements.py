# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks whether an interpreter has the packages that a release's requirements files list. Nothing is installed.

The interpreter runs `requirements_program.py`. Lines that only an installer understands (URLs, paths, constraint files,
dependencies of extras) are reported as `unread`, not as errors.
"""

from __future__ import annotations

import json
import pkgutil
import platform
import posixpath
import re
import typing as t

from .._node import command, machine
from .._node.files import Files
from .._starts.shell_parser import ReadFile
from . import installed, pytorch, requirements_program
from .layout import PIP, ReleaseError

_INCLUDE = re.compile(r"^(?:-r\s*|--requirement[\s=]\s*)(.+)$")
# These pip options do not refer to a package.
_OPTION = re.compile(
    r"^(-i|--index-url|--extra-index-url|--no-index|-f|--find-links|--no-binary|--only-binary|--prefer-binary|--pre|--trusted-host"
    r"|--require-hashes|--use-feature)\b"
)


class RequirementsReport(t.TypedDict):
    """The files that were read, and the lines that can't be checked."""

    checked: list[str]
    unread: list[str]


def _lines(text: str) -> t.Iterator[tuple[int, str]]:
    """Yield the numbered lines of a requirements file, without comments and with continued lines joined."""
    pending, start = "", 0
    for number, line in enumerate(text.splitlines() + [""], 1):
        start = start if pending else number
        if line.endswith("\\"):
            pending += line[:-1] + " "
            continue
        line = re.sub(r"(^|\s)#.*$", "", pending + line).strip()
        pending = ""
        if line:
            yield start, line


def read_requirements(names: t.Iterable[str], read_file: ReadFile) -> tuple[dict[str, str], list[str], list[str]]:
    """Return the requirements by `file:line`, the files that were read, and the lines that include an unreadable file.

    `read_file` returns the text of a file in the release, or None. The files in `names` may be missing.
    """
    requirements: dict[str, str] = {}
    unread: list[str] = []
    files_read: list[str] = []
    queue = [(posixpath.normpath(name), "") for name in names]
    while queue:
        name, include_line = queue.pop(0)
        if name in files_read:
            continue
        text = None if name.startswith(("/", "..")) else read_file(name)
        if text is None:
            unread += [include_line] if include_line else []
            continue
        files_read.append(name)
        for number, line in _lines(text):
            location, include = f"{name}:{number}", _INCLUDE.match(line)
            if include:
                included_name = posixpath.join(posixpath.dirname(name), include.group(1).strip("'\" "))
                queue.append((posixpath.normpath(included_name), f"{location}: {line}"))
            elif not _OPTION.match(line):
                # Options of the line, such as hashes, are removed.
                requirements[location] = without_password(re.split(r"\s--", line, maxsplit=1)[0].strip())
    return requirements, files_read, unread


def without_password(text: str) -> str:
    """Remove the credentials from the URLs in a text."""
    return re.sub(r"(\w+://)[^/@\s]+@", r"\1", text)


def parse_program_output(lines: t.Sequence[str], status: int, output: str, errors: str) -> tuple[list[str], list[str]]:
    """Parse the output of `requirements_program.py` into unmet requirements and lines that can't be checked.

    Raises ValueError with the reason if the program printed no result.
    """
    try:
        results = json.loads(output.strip().splitlines()[-1])
    except (ValueError, IndexError) as exc:
        last = [line for line in errors.splitlines() if line.strip()][-1:]
        reason = (last or [f"the interpreter exited with status {status} and printed no message"])[0]
        raise ValueError(reason[:500]) from exc
    unmet = [
        f"{result['name']} is {result['has'] or 'missing'} ({line})"
        for line, result in zip(lines, results)
        if result and not result["met"]
    ]
    return unmet, [line for line, result in zip(lines, results) if result is None]


def check_interpreter(
    path: str, executable: str, names: t.Iterable[str], revision: str | None = None, read_file: ReadFile | None = None
) -> RequirementsReport:
    """Check that the interpreter satisfies the requirements files of the code in `path`.

    With `revision`, the code at that commit of a checkout is checked, and `read_file` reads its files (see
    `read_requirements`). Raises ReleaseError if a package is missing or has the wrong version, and if the check itself
    fails.
    """
    files = Files("/")
    requirements, checked, unread = read_requirements(names, read_file or (lambda name: files.text(f"{path}/{name}")))
    if not requirements:
        return {"checked": checked, "unread": unread}
    # pkgutil can also read the program from Ansible's zip archive, which contains it because this module imports it.
    name = requirements_program.__name__.rpartition(".")[2]
    program = (pkgutil.get_data(__package__, f"{name}.py") or b"").decode()
    argv = [executable, "-B", "-", json.dumps(list(requirements.values()))]
    lines = [f"{location}: {text}" for location, text in requirements.items()]
    try:
        actor = installed.actor_for(files, path, executable)
        # The working directory is "/", so that Python has nothing to import from it.
        result = command.run(argv, installed.INTERPRETER_TIMEOUT, "/", installed.clean_environment(), actor, program)
        unmet, uncheckable = parse_program_output(lines, result.status, result.output, result.errors)
    except (OSError, ValueError) as exc:
        raise ReleaseError(
            f"{path} can't be checked with {executable}: {exc}; choose another interpreter with orchestrator_python"
        ) from exc
    if unmet:
        options = pytorch.pip_options(platform.machine(), machine.has_nvidia(files))
        install = " ".join([PIP.format(executable), "install", *options, "-r"])
        commands = [f"{install} {path}/{name}" for name in checked]
        if revision:
            commands = [f"git -C {path} show {revision}:./{name} | {install} /dev/stdin" for name in checked]
        raise ReleaseError(
            f"{path}{f' at revision {revision}' if revision else ''} can't run with {executable}: its requirements are "
            f"not met: {', '.join(unmet)}. The current code stays in use. Run {' and '.join(commands)}, "
            "or list fewer files in orchestrator_requirements_files, then repeat the run"
        )
    return {"checked": checked, "unread": unread + uncheckable}
