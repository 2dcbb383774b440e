# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A recommendation, and the options that its command needs to do the right thing on the same cluster. Pure."""

import re
import typing as t

from .._base import _text
from .._base._command import NO_COMMAND, Command, PlaybookCommand
from .._base._request import Request, option
from .._records._types import Report, ReportedRun
from . import _request, _result
from ._report import CLUSTER, FindingGroup

# Like the variables of Ansible's connection, these say where the cluster is.
_LOCATING_SETTINGS = ("p2p_hosts_file", "p2p_reports_directory")
# Advice quotes the commands that come before or after its own, and the operator pastes those too.
_QUOTED_COMMAND = re.compile(r"(?<=`)ansible(?:-playbook)? [^`]+(?=`)")


class NextStep(t.NamedTuple):
    """A recommendation, and the full command for it. The command is empty if none helps."""

    why: str
    command: Command = NO_COMMAND
    # Time may change the result, so the command may be the one that has just run.
    waits: bool = False
    # The command repeats this run's options.
    continues: bool = False


def for_group(group: FindingGroup) -> NextStep:
    """Return the remedy of a group of findings."""
    where = "" if group["nodes"] == [CLUSTER] else f" on {_text.join_names(group['nodes'], 3)}"
    return NextStep(f"{group['cause_name']}{where}: {_text.one_line(group['remedy'])}", group["first"], group["waits"])


def for_standing_risk(group: FindingGroup) -> NextStep:
    """Return the remedy of a risk. A preview would show nothing before the operator's edit, so it is left out."""
    step = for_group(group)
    return step if step.command.changes_something else step._replace(command=NO_COMMAND)


def for_run(step: NextStep, report: Report) -> NextStep:
    """Return a step as the run prints it."""
    run, step = report["run"], _with_keep_trainings(step, report)
    if _is_repetition(step, report):
        step = NextStep(f"{step.why.rstrip('.:')}. Until that is done, another run has the same result.")
    elif step.continues:
        step = step._replace(why=with_secrets(step.why, run.get("secret_options", ())))
    return step._replace(why=spelled_for_run(step.why, run), command=for_same_cluster(step.command, run))


def spelled_for_run(text: str, run: ReportedRun) -> str:
    """Return a text whose quoted commands reach this run's nodes."""
    text = _QUOTED_COMMAND.sub(lambda quoted: _with_locating_options(quoted[0], run), text)
    return _request.respelled(text, run.get("playbook_folder"))


def command_for(group: FindingGroup, report: Report) -> Command:
    """Return the command for one group of findings, whether or not it is the most urgent one."""
    return for_same_cluster(_with_keep_trainings(for_group(group), report).command, report["run"])


def undo_command(run: ReportedRun, has_cluster: bool = True) -> str | None:
    """Return the command that undoes a run and the earlier runs of the same update, if there is anything to undo."""
    has_changes = any(map(run.get, ("lasting", "hosts_file", "first_run", "previous_code")))
    if not has_cluster:
        has_changes = any(not change["is_edit"] for change in run.get("training_changes", ()))
    if not has_changes or run["check_mode"] or _request.of(run).rolls_back:
        return None
    return for_same_cluster(PlaybookCommand(_request.undo(run)), run)


def with_secrets(why: str, names: t.Sequence[str]) -> str:
    """Return advice with a reminder of the secret options, which no command has."""
    return f"{why.rstrip('.:')}. Add your -e {', '.join(names)} again" if names else why


def for_same_cluster(command: Command, run: ReportedRun) -> Command:
    """Return a command with the options that it needs to reach this run's nodes and to find its reports."""
    if not command.uses_inventory:
        return command
    own = dict(command.request.variables) if isinstance(command, PlaybookCommand) else {}
    line = _request.respelled(command, run.get("playbook_folder"))
    return Command(" ".join([line, *_locating_options(run, own)]), command.effect)


def _locating_options(run: ReportedRun, own_variables: t.Container[str] = ()) -> list[str]:
    """Return the run's options that say where the cluster is, without the variables that a command has already."""
    options = [
        option(name, value)
        for name, value in _request.of(run).variables
        if (name.startswith("ansible_") or name in _LOCATING_SETTINGS) and name not in own_variables
    ]
    return list(filter(None, [*options, run.get("given")]))


def _with_locating_options(line: str, run: ReportedRun) -> str:
    return " ".join([line, *(text for text in _locating_options(run) if text not in line)])


def _with_keep_trainings(step: NextStep, report: Report) -> NextStep:
    """Return the step so that its run does not wait for self-play, which never ends on a GPU worker."""
    if not isinstance(step.command, PlaybookCommand):
        return step
    request = step.command.request
    if not request.traits.changes_nodes or request.traits.recovers or request.traits.only_protects:
        return step
    policy = request.busy or report["run"].get("stored_busy") or "keep_trainings"
    nodes = _selfplay_in_the_way(request, report) if policy != "restart" else []
    remaining = [] if report["run"]["check_mode"] or not step.continues else _result.remaining(report)
    nodes = [name for name in nodes if name in remaining or not remaining]
    if not nodes:
        return step
    if policy != "keep_trainings":
        # A saved plan only holds for one value of `p2p_busy`.
        request = request._replace(busy="keep_trainings", plan="")
    cost = f"A restart gives up the self-play games in progress on {_text.join_names(nodes, 3)}"
    return step._replace(why=f"{step.why.rstrip('.:')}. {cost}", command=PlaybookCommand(request))


def _selfplay_in_the_way(request: Request, report: Report) -> list[str]:
    """Return the nodes that a request would restart, and on which that would kill only self-play."""
    nodes = report["run"].get("selfplay", [])
    if request.nodes and report["after"]["nodes"].keys() >= set(request.nodes):
        nodes = [name for name in nodes if name in request.nodes]
    is_repair = request.traits.installs and request.traits.changes_nodes
    if not is_repair or "orchestrator_disable_rivals" in dict(request.variables):
        return nodes
    if request.traits.sets_up:
        states = report["after"]["nodes"]
        return [name for name in nodes if name in report["work"]["restart"] or not states[name].get("under_keeper")]
    return [name for name in nodes if name in report["work"]["restart"] or name == request.leader]


def _is_repetition(step: NextStep, report: Report) -> bool:
    """Return whether the step would only repeat this run, although the run has made no progress."""
    run = report["run"]
    has_progressed = (
        run.get("lasting")
        or run.get("training_changes")
        or report["after"]["connected"] > report["before"]["connected"]
    )
    # A training may end its iteration just after the run has asked it to stop.
    has_continued = ("waited" in run or ("subject" in run and not run.get("failed"))) and report["changes"]
    has_undone = _request.of(run).rolls_back and report["changes"] and not report["stopped"]
    if step.waits or run["check_mode"] or has_progressed or has_continued or has_undone:
        return False
    # A refused run has done no part of its request.
    remainder = _request.of(run) if run.get("refusal") else _request.remainder(run)
    same = (_request.of(run), remainder, remainder._replace(variables=(), busy="", busy_wait=""))
    return isinstance(step.command, PlaybookCommand) and step.command.request in same
