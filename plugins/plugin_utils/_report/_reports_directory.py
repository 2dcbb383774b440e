# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the folder for a cluster's reports if the operator does not set one, and keep its content private."""

from __future__ import annotations

import contextlib
import fnmatch
import os
import stat

from ...module_utils._node import files
from .._base import _macos

NAME = "reports"
LATEST = "latest"
# What runs write into the folder.
_OWN_NAMES = (
    "????????T??????*Z",
    LATEST,
    "audit.jsonl",
    "told.json",
    "rollback.json",
    "tasks.json",
    ".startup-alert",
    ".unfinished-*",
    "p2p-support-*",
)


def default_directory(inventory: str) -> str:
    """Return the reports folder for this inventory file. It is the same wherever a run is started.

    So a scheduled service and an operator share one history, and a rollback finds the run that it undoes.
    """
    working_folder, inventory_folder = _working_folder(), os.path.dirname(os.path.abspath(inventory))
    if os.path.lexists(os.path.join(working_folder, "ansible.cfg")) or _has_own_reports(working_folder):
        return os.path.join(working_folder, NAME)
    if os.path.basename(inventory_folder) == "inventory":
        inventory_folder = os.path.dirname(inventory_folder)
    return os.path.join(inventory_folder if os.access(inventory_folder, os.W_OK) else working_folder, NAME)


def prepare(directory: str) -> None:
    """Create the folder so that other users can't read it, and git ignores it. Reports have the nodes' addresses.

    An existing folder is changed only once. If it has other files too, it keeps its mode, and git keeps seeing those.
    A folder that can't be prepared is reported when the report is written.
    """
    ignore_file = os.path.join(directory, ".gitignore")
    with contextlib.suppress(OSError):
        os.makedirs(directory, mode=0o700, exist_ok=True)
        if os.path.lexists(ignore_file):
            return
        is_own = all(map(_is_own, os.listdir(directory)))
        patterns = ["*"] if is_own else [f"/{pattern}" for pattern in (".gitignore", *_OWN_NAMES)]
        files.write(ignore_file, "".join(f"{pattern}\n" for pattern in patterns).encode())
        mode = stat.S_IMODE(os.stat(directory).st_mode)
        if is_own and not mode & stat.S_ISVTX:
            # Users of a group that may write there share the history on purpose.
            os.chmod(directory, mode & ~(stat.S_IRWXO if mode & stat.S_IWGRP else stat.S_IRWXO | stat.S_IRWXG))


def _is_own(name: str) -> bool:
    return _macos.is_metadata(name) or any(fnmatch.fnmatch(name, pattern) for pattern in _OWN_NAMES)


def link_from_working_folder(report_folder: str, inventory: str) -> None:
    """Link `reports/latest` in the working folder to a report that was written to the default folder elsewhere.

    The manual's commands read it there. A read-only working folder is not an error.
    """
    with contextlib.suppress(OSError):
        local_reports = os.path.join(_working_folder(), NAME)
        directory = os.path.dirname(report_folder)
        if directory == default_directory(inventory) and os.path.realpath(directory) != os.path.realpath(local_reports):
            prepare(local_reports)
            files.write_link(os.path.join(local_reports, LATEST), report_folder)


def _has_own_reports(folder: str) -> bool:
    """Return whether runs have written their reports below this folder, and have not only linked to them."""
    latest = os.path.join(folder, NAME, LATEST)
    return os.path.lexists(latest) and not (os.path.islink(latest) and os.path.isabs(os.readlink(latest)))


def _working_folder() -> str:
    """Return the working folder as the shell spells it. PWD can be unset in a service, or inherited and stale."""
    folder, pwd = os.getcwd(), os.environ.get("PWD") or ""
    return pwd if os.path.isdir(pwd) and os.path.samefile(pwd, folder) else folder
