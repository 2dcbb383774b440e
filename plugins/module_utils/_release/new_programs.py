# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the programs of an installation, and recognizes why one has failed."""

from __future__ import annotations

import contextlib
import fcntl
import os
import pathlib
import re
import subprocess
import time
import typing as t

from .._node import secrets
from .layout import ReleaseError

FailureCause = t.Literal["folder", "disk", "network", "access", "revision", "python", "packages", "pytorch", "other"]
LONG_TIMEOUT = 3600.0
_QUOTED_LINES = 4
# The first match wins, because git and uv end with a general error whatever has caused it.
_CAUSES: tuple[tuple[FailureCause, str], ...] = (
    ("disk", r"No space left on device|Disk quota exceeded"),
    ("python", r"current Python version \(\S+\) does not satisfy|no wheels with a matching Python"),
    (
        "network",
        r"Could not resolve host|Failed to connect|Connection (refused|reset|timed out)|Network is unreachable|"
        r"No route to host|error sending request|network timeout|operation timed out|HTTP status server error",
    ),
)


class InstallationError(ReleaseError):
    """An installation has failed. Its cause selects the advice."""

    def __init__(self, cause: FailureCause, message: str) -> None:
        super().__init__(message)
        self.cause = cause


def cause_of(output: str, default: FailureCause) -> FailureCause:
    """Return the cause that a program's output or an error message shows."""
    return next((cause for cause, pattern in _CAUSES if re.search(pattern, output, re.DOTALL)), default)


@contextlib.contextmanager
def locked(folder: pathlib.Path) -> t.Iterator[int]:
    """Create a folder, and yield its lock once the programs of any earlier run have exited."""
    folder.mkdir(parents=True, exist_ok=True)
    deadline = time.monotonic() + LONG_TIMEOUT
    with open(folder / "lock", "ab") as lock:
        while True:
            with contextlib.suppress(BlockingIOError):
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            if time.monotonic() > deadline:
                raise InstallationError("other", f"a program of an earlier installation still holds {lock.name}")
            time.sleep(0.5)
        yield lock.fileno()


def inherited_variables() -> dict[str, str]:
    """Return this process's variables, without those that would break another Python."""
    return {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}


class Programs(t.NamedTuple):
    """The programs inherit the installation's lock, so one that survives an interrupted run still holds it."""

    lock: int
    # The programs get no other variables.
    variables: t.Mapping[str, str]

    def run(self, argv: t.Sequence[str], cause: FailureCause, problem: str, timeout: float, folder: str = "/") -> str:
        """Return the output of a program. Raises InstallationError, with `cause` unless the output shows another."""
        try:
            result = subprocess.run(
                argv,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=timeout,
                check=False,
                cwd=folder,
                env={**self.variables, "LANGUAGE": "en"},
                pass_fds=[self.lock],
                encoding="utf-8",
                errors="replace",
            )
        except subprocess.TimeoutExpired:
            raise InstallationError("other", f"{problem}: it has not finished within {timeout:g} s") from None
        if result.returncode:
            output = result.stderr.strip() or result.stdout.strip() or f"it has exited with {result.returncode}"
            raise InstallationError(cause_of(output, cause), f"{problem}: {_quote(output)}")
        return result.stdout.strip()


def _quote(output: str) -> str:
    """Return the lines of a program's output that state its error."""
    if "Traceback (most recent call last)" in output:
        # PyTorch's errors have their cause in the first of several lines.
        lines = re.findall(r"^[\w.]*(?:Error|Exception)\b.*", output, re.MULTILINE)[-1:] or output.splitlines()[-1:]
    else:
        # uv marks its errors. Anything that git prints after an empty line is general advice.
        marked = re.findall(r"^(?:error|  cause): (.*)", output, re.MULTILINE) if "\n  cause: " in output else []
        lines = marked[:1] + marked[1:][-1:] or output.partition("\n\n")[0].splitlines()
    return secrets.mask_text(" / ".join(line.strip()[:300] for line in lines[-_QUOTED_LINES:])).rstrip(".")
