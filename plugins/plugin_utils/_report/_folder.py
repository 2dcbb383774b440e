# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the reports of a cluster lie, if the operator names no folder."""

from __future__ import annotations

import contextlib
import os

from ...module_utils._node import files

NAME = "reports"
LATEST = "latest"


def usual(inventory: str) -> str:
    """The folder of all reports for runs with this inventory file: the same one wherever a run is started.

    So a service and a person share one history, and a rollback finds the run that it undoes.
    """
    here, beside = _working_folder(), os.path.dirname(os.path.abspath(inventory))
    if os.path.lexists(os.path.join(here, "ansible.cfg")) or _has_own_reports(here):
        return os.path.join(here, NAME)
    if os.path.basename(beside) == "inventory":
        beside = os.path.dirname(beside)
    return os.path.join(beside if os.access(beside, os.W_OK) else here, NAME)


def link_from_working_folder(report_folder: str, inventory: str) -> None:
    """Make `reports/latest` in the working folder lead to a report that was written to the default folder elsewhere.

    Jobs that were written for earlier releases read it there. A working folder that is read-only is no error.
    """
    with contextlib.suppress(OSError):
        here = os.path.join(_working_folder(), NAME)
        directory = os.path.dirname(report_folder)
        if directory == usual(inventory) and os.path.realpath(directory) != os.path.realpath(here):
            os.makedirs(here, exist_ok=True)
            files.link(os.path.join(here, LATEST), report_folder)


def _has_own_reports(folder: str) -> bool:
    """Return whether runs have written their reports below this folder, and have not only linked to them."""
    latest = os.path.join(folder, NAME, LATEST)
    return os.path.lexists(latest) and not (os.path.islink(latest) and os.path.isabs(os.readlink(latest)))


def _working_folder() -> str:
    """The working folder, as the shell names it. A service has no PWD, and a program may pass on that of its own."""
    folder, named = os.getcwd(), os.environ.get("PWD") or ""
    return named if os.path.isdir(named) and os.path.samefile(named, folder) else folder
