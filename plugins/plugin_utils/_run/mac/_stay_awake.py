# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the Mac from sleeping by itself on mains power. `caffeinate` does that, and changes no system setting.

A leader could wake as a second one, so it stays awake until its orchestrator exits. Each change of role is a restart.
A Mac that sleeps also saves no training, so each check keeps it awake until after the next one.
"""

import contextlib
import os
import shutil
import subprocess
import sys

from ....module_utils._node import hosts_digest
from ....module_utils._ringrift.launch import COORDINATOR_VARIABLE
from ....module_utils._starts.environment_files import is_true
from ..._base import _regular_file
from ..._base._settings import Settings
from ..._monitoring import _schedule
from . import _local_agents, _local_mac, _local_processes
from ._local_agents import Agent

# A set-up gives the agent this variable, unless the operator has declined that.
VARIABLE = "ORCHESTRATOR_STAYS_AWAKE"
# This outlasts the longest interval, and the time that the next check takes.
AWAKE_SECONDS = 60 * (max(_schedule.MINUTES) + 15)


def missing_command(agent: Agent, pid: int | None) -> list[str] | None:
    """Return the command that keeps the Mac awake while `pid` runs, unless it runs already or the Mac does not lead.

    Raises OSError.
    """
    program = _program()
    if not (program and pid and _leads(agent)):
        return None
    # With -s, a Mac on battery still sleeps.
    options = ["-s", "-w", str(pid)]
    line = " ".join(["caffeinate", *options])
    is_running = any(process.line.endswith(line) for process in _local_processes.listing())
    return None if is_running else [program, *options]


def for_trainings(settings: Settings) -> None:
    """Keep a Mac awake until the next check renews that. No run fails for it."""
    if sys.platform == "darwin" and settings["p2p_mac_stays_awake"] and (program := _program()):
        with contextlib.suppress(OSError):
            start([program, "-s", "-t", str(AWAKE_SECONDS)])


def _program() -> str | None:
    return shutil.which("caffeinate", path=os.pathsep.join([*os.get_exec_path(), _local_agents.LAUNCHD_PATH]))


def start(argv: list[str]) -> None:
    """Start the command so that it outlives this process. Raises OSError."""
    null = subprocess.DEVNULL
    # pylint: disable-next=consider-using-with
    subprocess.Popen(argv, cwd="/", stdin=null, stdout=null, stderr=null, start_new_session=True)


def _leads(agent: Agent) -> bool:
    if is_true(agent.environment.get(COORDINATOR_VARIABLE)):
        return True
    hosts_file = _regular_file.read(_local_mac.hosts_file_of(agent)).decode(errors="replace")
    return hosts_digest.preferred_leader(hosts_file) == agent.node
