# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the operator has asked a run for, as one value. Every command that continues the run is built from it. Pure."""

from __future__ import annotations

import itertools
import posixpath
import re
import shlex
import typing as t

from .._base import _text
from .._base._command import Command
from ._types import PreviousCode, ReportedRun

# `next` offers a wait of this length. RingRift kills a training after four hours, but another one may overlap it.
LONG_WAIT = "6h"
READ_ONLY_PLAYBOOKS = ("bundle", "diagnose", "plan", "status")
_OPTION_NAME = re.compile(r'(?:\{")?(\w*)')
_PLAYBOOK = re.compile(r"(?<=ansible-playbook )ringrift\.p2p\.(\w+)")


def option_name(option: str) -> str:
    """Return the variable that an -e option sets. The option is `name=value` or JSON."""
    match = _OPTION_NAME.match(option)
    return match[1] if match else ""


class Request(t.NamedTuple):
    """A command line of `ansible-playbook`, without secrets and without the options that locate the cluster."""

    playbook: str
    limit: str = ""
    options: tuple[str, ...] = ()
    tag_options: tuple[str, ...] = ()

    def has(self, name: str) -> bool:
        """Return whether an option sets this variable."""
        return name in map(option_name, self.options)

    def value_of(self, name: str) -> str | None:
        """Return the value that a `name=value` option gives this variable."""
        return next((option.partition("=")[2] for option in self.options if option.startswith(f"{name}=")), None)

    def with_options(self, **values: str | None) -> Request:
        """Return the request with other values for these variables. An empty value removes the option."""
        kept = (option for option in self.options if option_name(option) not in values)
        return self._replace(options=(*kept, *(f"{name}={value}" for name, value in values.items() if value)))

    def without_restart(self) -> Request:
        """Return the request without a restart of healthy nodes."""
        playbook = "stabilize" if self.playbook == "restart" else self.playbook
        return self._replace(playbook=playbook).with_options(p2p_force_restart=None)

    @property
    def command(self) -> Command:
        """The command line, with the effect of its playbook."""
        words = ["ansible-playbook", f"ringrift.p2p.{self.playbook}", *(["-l", self.limit] if self.limit else [])]
        words += self.tag_options if self.playbook in ("stabilize", "plan") else ()
        words += [word for option in self.options for word in ("-e", option)]
        return Command(shlex.join(words), "reads" if self.playbook in READ_ONLY_PLAYBOOKS else "has_preview")


def of(run: ReportedRun) -> Request:
    """Return the whole request of a run, without check mode. After a preview, it follows the saved plan."""
    kinds = {
        "diagnose": run["diagnose_only"],
        run.get("task", ""): run.get("task"),
        "rollback": run["rollback"],
        "recover": run.get("recovers"),
        "protect": run.get("protects"),
        "rotate": run.get("rotates"),
    }
    playbook = next((playbook for playbook, applies in kinds.items() if applies), "stabilize")
    separate = Request(playbook).with_options(
        p2p_plan=None if run["diagnose_only"] else run.get("plan"),
        p2p_survivors=run.get("survivors"),
        p2p_gone=run.get("gone"),
        p2p_leader=run.get("leader"),
    )
    options = (*separate.options, *run.get("options", ()))
    return Request(playbook, run["limit"], options, tuple(run.get("tag_options", ())))


def of_command(command: str) -> Request | None:
    """Return the request in a command that `Request` or the catalogue has built. Any other command has none."""
    playbook = _PLAYBOOK.match(command, command.find(" ") + 1)
    if not playbook:
        return None
    pairs = list(itertools.pairwise(shlex.split(command)))
    limit = next((value for flag, value in pairs if flag == "-l"), "")
    return Request(playbook[1], limit, tuple(value for flag, value in pairs if flag == "-e"))


def remainder(run: ReportedRun) -> Request:
    """Return the request for what a run has left to do. Repeating it does nothing twice, and gives no other commit."""
    request, progress = of(run).with_options(p2p_plan=None), run.get("progress")
    if not progress or run["check_mode"]:
        return request
    if "restart" in progress["goals"]:
        names = sorted(progress["remaining"], key=_text.natural_key)
        request = request._replace(limit=",".join(names)) if names else request.without_restart()
    if "commit" in progress:
        request = request.with_options(orchestrator_revision=short(progress["commit"]))
    return (
        request.with_options(p2p_run=run["undoes"]) if request.playbook == "rollback" and run.get("undoes") else request
    )


def as_task(request: Request, run: ReportedRun) -> Request:
    """Return a request for `stabilize` as the playbook of a task, if one asks for the same."""
    goals = run["progress"]["goals"] if "progress" in run else []
    if request.playbook != "stabilize" or request.tag_options:
        return request
    if goals == ["update"] and request.has("orchestrator_update"):
        return request._replace(playbook="update").with_options(orchestrator_update=None)
    if goals == ["restart"] and request.limit:
        return request._replace(playbook="restart").with_options(p2p_force_restart=None)
    return request


def undo(run: ReportedRun) -> Request:
    """Return the request that undoes a run and the earlier runs of its update. It gives up only self-play."""
    busy = None if run.get("stored_busy", "keep_trainings") == "keep_trainings" else "keep_trainings"
    return reversal(run.get("first_run") or run["id"], run.get("previous_code")).with_options(p2p_busy=busy)


def reversal(first_run: str, previous_code: PreviousCode | None) -> Request:
    """Return the update to the previous code if that is given, or else the rollback of `first_run` and later runs."""
    if previous_code:
        request = Request("update", ",".join(previous_code["nodes"]))
        return request.with_options(orchestrator_revision=previous_code["commit"])
    return Request("rollback").with_options(p2p_run=first_run)


def short(commit: str) -> str:
    """Return a commit's ID as the table of nodes prints it."""
    return commit[:7]


def respelled(text: str, folder: str | None) -> str:
    """Return a text whose commands name each playbook by its path in `folder`, unless that is None."""
    if folder is None:
        return text
    return _PLAYBOOK.sub(lambda match: shlex.quote(posixpath.join(folder, f"{match[1]}.yml")), text)
