# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The names of the files that the collection puts into the orchestrator's folder, and the errors about its code."""

from __future__ import annotations

# This line identifies the script of the embedded orchestrator, which releases before 2.0.0 installed.
EMBEDDED_MARKER = "# ringrift.p2p embedded orchestrator"
# A checkout has this folder until its installation has been checked.
UNFINISHED = ".ringrift-p2p-installing"
# In the orchestrator's folder, the first is a link to one of the environments in the second. Releases before 4.0.0 have
# built their environment in place of the link.
ENVIRONMENT, STORE = "venv", ".managed-venvs"
# Such an environment is kept here while the link leads to another one.
ORIGINAL = f"{STORE}/original"
# An environment's list of requirements marks it as ours. It is finished once the second file names its interpreter.
REQUIREMENTS, BASE_PYTHON = "ringrift-p2p-requirements.txt", "ringrift-p2p-base.txt"
# This file among an environment's packages leads to the machine's own PyTorch.
MACHINE_PYTORCH = "machine-pytorch.pth"
# The folder of the declared trainings has the name of the orchestrator's checkout with this ending, and its own store.
BASE_SUFFIX = "-trainings"
# This folder in a store is the cache of uv.
CACHE = "cache"
UV_VERSION = "0.14.1"
UV_PROGRAM = f"uv-{UV_VERSION}"
# This file in `.git` has the credential of the operator's URL, which updates need too.
CREDENTIALS = "ringrift-p2p-credentials"


class ReleaseError(Exception):
    """The code can't be installed or changed. The message says where the problem is and what to do."""


class MissingPackages(ReleaseError):
    """New code needs packages that the interpreter lacks. `command` installs the `unmet` ones."""

    def __init__(self, message: str, unmet: str, command: str) -> None:
        super().__init__(message)
        self.unmet, self.command = unmet, command
