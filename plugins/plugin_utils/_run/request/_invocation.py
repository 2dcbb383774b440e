# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which playbooks Ansible runs, and what a new terminal needs to start it in the same way."""

from __future__ import annotations

import os
import pathlib
import platform
import shlex
import shutil
import sys

from ansible import constants as C
from ansible import context

from ..._monitoring.chat._terminal import LOCATING_VARIABLES, Terminal

COLLECTION_PREFIX = "ringrift.p2p."
_PLAYBOOKS = pathlib.Path(__file__).resolve().parents[4] / "playbooks"


def playbook_names() -> list[str | None]:
    """Return the name of each playbook on the command line, or None for one that is not this collection's."""
    names: list[str | None] = []
    for argument in context.CLIARGS.get("args") or ():
        if argument.startswith(COLLECTION_PREFIX):
            names.append(argument.removeprefix(COLLECTION_PREFIX).removesuffix(".yml"))
        else:
            path = pathlib.Path(argument).resolve()
            names.append(path.stem if path.parent == _PLAYBOOKS else None)
    return names


def inventory_options() -> str:
    """Return this run's `-i` and `-e @FILE` options, for commands that the operator may copy.

    Other options are omitted, because they may contain secrets.
    """
    inventories = context.CLIARGS.get("inventory") or ()
    options = [] if list(inventories) == list(C.DEFAULT_HOST_LIST) else [("-i", str(value)) for value in inventories]
    options += [("-e", value) for value in context.CLIARGS.get("extra_vars") or () if str(value).startswith("@")]
    return shlex.join(word for pair in options for word in pair)


def terminal() -> Terminal:
    """Return what a new terminal needs to run a command as this run was started."""
    # A run that another one has started has no program of its own.
    candidates = (os.path.abspath(sys.argv[0]), sys.executable, shutil.which("ansible-playbook") or "")
    folders = [os.path.dirname(path) for path in candidates]
    return Terminal(
        host=platform.node().removesuffix(".local"),
        home=os.path.expanduser("~"),
        folder=os.getcwd(),
        programs=next((folder for folder in folders if os.path.isfile(f"{folder}/ansible-playbook")), ""),
        environment={name: os.environ[name] for name in LOCATING_VARIABLES if os.environ.get(name)},
        options=inventory_options(),
    )
