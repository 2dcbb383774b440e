# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe how this run was started, so that a scheduler can start the check in the same way."""

import os
import sys

from ..._monitoring._schedule import Controller
from . import _invocation


def this_controller() -> Controller:
    """Return the machine, the folder, the program and the options of this run."""
    programs = _invocation.terminal().programs
    return Controller(
        is_mac=sys.platform == "darwin",
        uid=os.getuid(),
        home=os.path.expanduser("~"),
        folder=os.getcwd(),
        ansible_playbook=f"{programs}/ansible-playbook" if programs else os.path.abspath(sys.argv[0]),
        options=_invocation.inventory_options(),
        environment=os.environ,
    )
