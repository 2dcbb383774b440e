# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the folder for a cluster's reports if the operator does not set one."""

from __future__ import annotations

import contextlib
import os

from ...module_utils._node import files

NAME = "reports"
LATEST = "latest"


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


def link_from_working_folder(report_folder: str, inventory: str) -> None:
    """Link `reports/latest` in the working folder to a report that was written to the default folder elsewhere.

    Scripts that were written for earlier releases read it there. A read-only working folder is not an error.
    """
    with contextlib.suppress(OSError):
        local_reports = os.path.join(_working_folder(), NAME)
        directory = os.path.dirname(report_folder)
        if directory == default_directory(inventory) and os.path.realpath(directory) != os.path.realpath(local_reports):
            os.makedirs(local_reports, exist_ok=True)
            files.write_link(os.path.join(local_reports, LATEST), report_folder)


def _has_own_reports(folder: str) -> bool:
    """Return whether runs have written their reports below this folder, and have not only linked to them."""
    latest = os.path.join(folder, NAME, LATEST)
    return os.path.lexists(latest) and not (os.path.islink(latest) and os.path.isabs(os.readlink(latest)))


def _working_folder() -> str:
    """Return the working folder as the shell spells it. PWD can be unset in a service, or inherited and stale."""
    folder, pwd = os.getcwd(), os.environ.get("PWD") or ""
    return pwd if os.path.isdir(pwd) and os.path.samefile(pwd, folder) else folder
