# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and replace the controller's crontab and launchd agent. Failures raise OSError with the program's reason."""

import contextlib
import os
import pathlib
import re
import subprocess
import tempfile

from ...module_utils._node import files
from .._base import _launchd
from ._schedule import LABEL, Controller

TIMEOUT = 60.0


def _run(*argv: str) -> str:
    try:
        process = subprocess.run(
            argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=TIMEOUT, check=False
        )
    except subprocess.TimeoutExpired:
        raise OSError(f"`{argv[0]} {argv[1]}` did not finish within {TIMEOUT:g} s") from None
    if process.returncode:
        reason = (process.stderr or process.stdout).strip()
        raise OSError(f"`{argv[0]} {argv[1]}` exited with {process.returncode}: {reason}")
    return process.stdout


def read_crontab() -> str:
    """Return the user's crontab, which is empty if there is none."""
    try:
        return _run("crontab", "-l")
    except OSError as exc:
        if re.search("no crontab|no such file", str(exc), re.IGNORECASE):
            return ""
        raise


def write_crontab(text: str) -> None:
    """Replace the user's crontab."""
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        _run("crontab", file.name)


class Agent:
    """The launchd agent. Its content is empty if it is not installed."""

    def __init__(self, controller: Controller) -> None:
        self.path = pathlib.Path(controller.home, "Library", "LaunchAgents", f"{LABEL}.plist")
        self.content = self.path.read_bytes() if self.path.exists() else b""
        self._service = _launchd.Service(LABEL, str(self.path))

    def is_loaded(self) -> bool:
        """Return whether launchd knows the agent."""
        return self._service.status() is not None

    def enable(self) -> None:
        """Enable the label. A disabled agent stays loaded, but only until the next login."""
        self._service.enable()

    def replace(self, content: bytes) -> None:
        """Install and load this content. If launchd refuses it, restore the previous agent."""
        if self.is_loaded():
            if content:
                self.enable()
            self._service.unload()
        try:
            self._load(content)
        except OSError as exc:
            with contextlib.suppress(OSError):
                self._load(self.content)
            state = "The previous check stays scheduled" if self.is_loaded() else "No check is scheduled"
            raise OSError(f"{exc}. {state}. launchd needs you to be logged in at this Mac's screen.") from None

    def _load(self, content: bytes) -> None:
        if not content:
            self.path.unlink(missing_ok=True)
            return
        os.makedirs(self.path.parent, exist_ok=True)
        files.write(str(self.path), content, 0o644)
        self._service.load()
