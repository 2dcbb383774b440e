# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of the files that the collection puts into the orchestrator's folder, and the errors about its code."""

from __future__ import annotations

# This line identifies the script of the embedded orchestrator, which releases before 2.0.0 installed.
EMBEDDED_MARKER = "# ringrift.p2p embedded orchestrator"
# A checkout has this folder until its installation has been checked.
UNFINISHED = ".ringrift-p2p-installing"
# An installation creates this virtual environment in the orchestrator's folder. Its list of requirements marks it as
# ours, and the last file names the interpreter from which it was created.
ENVIRONMENT, REQUIREMENTS, BASE_PYTHON = "venv", "ringrift-p2p-requirements.txt", "ringrift-p2p-base.txt"
# This file in `.git` has the credential of the operator's URL, which updates need too.
CREDENTIALS = "ringrift-p2p-credentials"


class ReleaseError(Exception):
    """The code can't be installed or changed. The message says where the problem is and what to do."""


class MissingPackages(ReleaseError):
    """New code needs packages that the interpreter lacks. `command` installs the `unmet` ones."""

    def __init__(self, message: str, unmet: str, command: str) -> None:
        super().__init__(message)
        self.unmet, self.command = unmet, command
