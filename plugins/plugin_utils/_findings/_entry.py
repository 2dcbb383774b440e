# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry of a cause in the catalogue, and the commands that several entries suggest."""

import typing as t

from .._base._command import Command, Effect, PlaybookCommand
from .._base._request import Request

# An `info` finding needs no repair, and never fails a run or a script.
Severity = t.Literal["critical", "high", "medium", "low", "info"]
SEVERITIES: tuple[Severity, ...] = t.get_args(Severity)
SEVERE: tuple[Severity, ...] = ("critical", "high")
# The stages of a run that can repair a finding. `overlay` starts Tailscale.
Stage = t.Literal["hosts file", "configure", "restart", "overlay", "leader", "models"]

STABILIZE = PlaybookCommand(Request("stabilize"))
STABILIZE_NODE = STABILIZE.limited_to("NODE")
RESTART_NODE = PlaybookCommand(Request("restart", ("NODE",)))
SETUP = PlaybookCommand(Request("setup"))
UNINSTALL = PlaybookCommand(Request("uninstall"))
DIAGNOSE = PlaybookCommand(Request("diagnose"))
PROTECT = PlaybookCommand(Request("protect"))
FETCH_HOSTS_FILE = PlaybookCommand(Request("fetch_hosts_file"))
RECOVER = PlaybookCommand(Request("recover"))
ROLLBACK = PlaybookCommand(Request("rollback"))
PING = Command("ansible NODE -m ping -vvv", "reads")
PREVIEW = STABILIZE.previewed()
PROTECT_BY_RESTART = SETUP.limited_to("NODE")
UPDATE_ALL = PlaybookCommand(Request("update"))
UPDATE = UPDATE_ALL.limited_to("NODE")
# These programs show why a disk is full or read-only, and what that has done. Only the module `raw` writes no file on
# the node first. It gives a program a terminal, so it does not suit those that would start a pager.
_DISK_TOOLS = ("df", "du", "dmesg", "tail")


class Entry(t.NamedTuple):
    """What the operator reads about one cause.

    In its texts, NODE stands for the affected nodes. A rule or the operator fills in placeholders such as <leader>.
    """

    severity: Severity
    summary: str
    remedy: str
    # What it means, or what to do next, if the finding remains.
    if_unresolved: str = ""
    # The stage that repairs it, or None if an operator has to.
    repair: Stage | None = None
    # The first command to run.
    first: Command = STABILIZE_NODE
    # The first line of a run, if this is its most severe finding.
    headline: str = ""
    # It makes a repair fail, although no run can repair it.
    fails_run: bool = False
    # Time may resolve it, so another check is a useful next step.
    waits: bool = False
    # It is a past event, so no action resolves it. A severe one is still shown, and is the next step while it is new.
    is_over: bool = False
    # A disconnected node stays so, however often it is restarted. Only a severe cause can have this.
    prevents_joining: bool = False
    # The advice may make the operator give up the machine, so the finding warns of a training that is not saved.
    ends_machine: bool = False


def module_for(program: str) -> str:
    """Return the Ansible module that runs a program on a node."""
    return "raw" if program in _DISK_TOOLS else "command"


def node_command(command_line: str, effect: Effect) -> Command:
    """Return the Ansible command that runs a command line on the node."""
    return Command(f"ansible NODE -b -m {module_for(command_line.split()[0])} -a '{command_line}'", effect)


SHOW_VOLUMES = node_command("df -h", "reads")
SHOW_LOG = node_command("journalctl -u ringrift-p2p -n 50", "reads")
