# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recommend the one thing that the operator should do after a run. Pure."""

import typing as t

from ...module_utils._ringrift.layout import WEBHOOK_URL_FILE
from .._base import _command, _providers, _text
from .._base._command import NO_COMMAND, Command, PlaybookCommand
from .._base._request import Request, option
from .._base._settings import TASKS
from .._findings import _catalogue
from .._findings._catalogue import Trait
from . import _open_tasks, _request, _result, _verdict
from ._report import CLUSTER, FindingGroup, grouped, has_work
from ._snapshot import checked_none, missing_nodes, quorum_status
from ._types import ClusterSnapshot, Goal, Report, ReportedRun, SetupStep

# Repairs that need no node to be configured or restarted.
REPAIRS_WITHOUT_RESTART: tuple[_catalogue.Stage, ...] = ("hosts file", "overlay", "leader", "models")
_SPLIT: tuple[_catalogue.Code, ...] = ("LEADER_DISAGREEMENT", "LEADER_FORCED", "LEADER_UNMANAGED")
# These explain no missing node and block no repair, so they never displace the step for one.
_STANDING_RISKS: tuple[_catalogue.Code, ...] = ("LEADER_NOT_VOTER", "PORT_OPEN")
_OUTDATED_LEADER: tuple[_catalogue.Cause, ...] = ("REVISION_SKEW.leader_differs", "REVISION_SKEW.only_leader_is_old")
# Like the variables of Ansible's connection, these say where the cluster is.
_LOCATING_SETTINGS = ("p2p_hosts_file", "p2p_reports_directory")


class NextStep(t.NamedTuple):
    """A recommendation, and the full command for it. The command is empty if none helps."""

    why: str
    command: Command = NO_COMMAND
    # Time may change the result, so the command may be the one that has just run.
    waits: bool = False
    # The command repeats this run's options.
    continues: bool = False


SETUP_STEPS: dict[SetupStep, NextStep] = {
    "chat": NextStep(
        f"Create an incoming webhook in your chat, and save its URL in {WEBHOOK_URL_FILE}. Then schedule the check",
        PlaybookCommand(Request("schedule")),
        True,
    ),
    "schedule": NextStep(
        "Schedule the check, so that your chat hears of problems", PlaybookCommand(Request("schedule"))
    ),
}


def next_step(report: Report) -> NextStep:
    """Return the next step. Its command has this run's inventory and variables, so it targets the same cluster."""
    run, step = report["run"], _with_keep_trainings(_choose_step(report), report)
    if _is_repetition(step, report):
        step = NextStep(f"{step.why.rstrip('.:')}. Until that is done, another run has the same result.")
    elif step.continues:
        step = step._replace(why=_with_secrets(step.why, run.get("secret_options", ())))
    command = for_same_cluster(step.command, run) if step.command.startswith("ansible") else step.command
    return step._replace(why=_request.respelled(step.why, run.get("playbook_folder")), command=command)


def _with_secrets(why: str, names: t.Sequence[str]) -> str:
    return f"{why.rstrip('.:')}. Add your -e {', '.join(names)} again" if names else why


def step_for(group: FindingGroup, report: Report) -> NextStep:
    """Return the step for one group of findings, whether or not it is the most urgent one."""
    step = _with_keep_trainings(_manual_step(group), report)
    is_ansible = step.command.startswith("ansible")
    return step._replace(command=for_same_cluster(step.command, report["run"])) if is_ansible else step


def undo_command(run: ReportedRun) -> str | None:
    """Return the command that undoes a run and the earlier runs of the same update, if there is anything to undo."""
    has_changes = run.get("lasting") or run.get("hosts_file") or run.get("first_run") or run.get("previous_code")
    if not has_changes or run["check_mode"] or run["rollback"]:
        return None
    return for_same_cluster(PlaybookCommand(_request.undo(run)), run)


def _with_keep_trainings(step: NextStep, report: Report) -> NextStep:
    """Return the step so that its run does not wait for self-play, which never ends on a GPU worker."""
    if not isinstance(step.command, PlaybookCommand):
        return step
    request = step.command.request
    if request.task not in (*TASKS, "stabilize", "rollback"):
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
    only_repairs = request.task == "stabilize" or (request.task == "setup" and not request.nodes)
    if not only_repairs or "orchestrator_disable_rivals" in dict(request.variables):
        return nodes
    return [name for name in nodes if name in report["work"]["restart"] or name == request.leader]


def for_same_cluster(command: Command, run: ReportedRun) -> Command:
    """Return an Ansible command with the options that it needs to reach this run's nodes and to find its reports."""
    own = dict(command.request.variables) if isinstance(command, PlaybookCommand) else {}
    missing = [option(name, value) for name, value in _locating_variables(run) if name not in own]
    line = _request.respelled(command, run.get("playbook_folder"))
    return Command(" ".join([line, *missing, run.get("given", "")]).strip(), command.effect)


def _locating_variables(run: ReportedRun) -> list[tuple[str, object]]:
    variables = _request.of(run).variables
    return [(name, value) for name, value in variables if name.startswith("ansible_") or name in _LOCATING_SETTINGS]


def _is_repetition(step: NextStep, report: Report) -> bool:
    """Return whether the step would only repeat this run, although the run has made no progress."""
    run = report["run"]
    has_progressed = run.get("lasting") or report["after"]["connected"] > report["before"]["connected"]
    has_continued = "waited" in run and report["changes"]
    has_undone = run["rollback"] and report["changes"] and not report["stopped"]
    if step.waits or run["check_mode"] or has_progressed or has_continued or has_undone:
        return False
    remainder = _request.remainder(run)
    same = (_request.of(run), remainder, remainder._replace(variables=(), busy="", busy_wait=""))
    return isinstance(step.command, PlaybookCommand) and step.command.request in same


def _after_success(report: Report, findings: _OpenFindings) -> NextStep:
    """Return the step after a run that has reached its goal."""
    run, missing = report["run"], missing_nodes(report["after"])
    request = _request.of(run)
    is_done = not (run["diagnose_only"] or run["check_mode"] or run["rollback"])
    # These finish what the run has begun.
    refused = next((group for group in findings.manual if group["cause_name"] == "NO_WORK.refused"), None)
    if is_done and refused:
        return _manual_step(refused)
    if is_done and _has_other_nodes(run):
        return _continuation("Update the other nodes", _unlimited(run))
    if is_done and request.leader and missing and _are_unmanaged(missing, report):
        returns = f"When {_text.compact_names(missing)} starts again, it will act as a second leader"
        return NextStep(
            f"{returns}. Check the cluster then, which prints the command for it", _catalogue.DIAGNOSE, True
        )
    if missing and (run["limit"] or not run["diagnose_only"]) and not _are_unmanaged(missing, report):
        return NextStep("Check the other nodes", _catalogue.DIAGNOSE)
    severe = [group for group in findings.manual if group["severity"] in _catalogue.SEVERE]
    if request.task == "uninstall" and not run["check_mode"]:
        return NextStep("nothing")
    has_moved_nodes = (run["rollback"] or "update" in _goals(run)) and not (run["check_mode"] or run["diagnose_only"])
    if has_moved_nodes and findings.outdated_leader and not severe:
        return _outdated_leader_step(findings.outdated_leader)
    # After a rollback, the operator has just chosen what to take away.
    if not severe and findings.has("UNPROTECTED") and not run["rollback"]:
        return findings.protection_step()
    # A node that is down is also a dead seed, although its address is right.
    manual = [group for group in findings.manual if not (missing and group["code"] == "SEED_DEAD")]
    # Minor findings can wait, unless they are all that explains why the cluster is degraded.
    if manual and (missing or _verdict.of_report(report) == "degraded"):
        return _manual_step(manual[0])
    if missing:
        start = _catalogue.RESTART_NODE.limited_to(missing[0])
        return NextStep(
            f"Only a run on {_text.compact_names(missing)} itself can start its orchestrator. Run `{start}` there, "
            "which gives it its present role, or set `status: offline` for it."
        )
    return SETUP_STEPS[run["setup_step"]] if is_done and "setup_step" in run else NextStep("nothing")


def _has_other_nodes(run: ReportedRun) -> bool:
    """Return whether an update has been tried on some nodes, and others lack its commit."""
    return bool(run["limit"] and "update" in _goals(run) and run["progress"].get("others", True))


def _outdated_leader_step(group: FindingGroup) -> NextStep:
    if not isinstance(group["first"], PlaybookCommand):
        return _manual_step(group)
    name = _text.join_names(group["nodes"])
    return NextStep(f"The leader {name} is not on the nodes' commit. Run this on {name}", group["first"])


def _continuation(why: str, request: Request, waits: bool = False) -> NextStep:
    return NextStep(why, PlaybookCommand(request), waits, continues=True)


def _goals(run: ReportedRun) -> list[Goal]:
    return run["progress"]["goals"] if "progress" in run else []


def _waiting_step(report: Report, names: list[str]) -> NextStep:
    """Return the step that finishes a request on the nodes that it has skipped for their jobs."""
    run, nodes = report["run"], _text.join_names(_result.remaining(report, "jobs") or names, 3)
    request = _request.remainder(run)
    if run.get("busy") != "keep_trainings" and set(names).intersection(run.get("selfplay", ())):
        return _continuation("Finish the run on the skipped nodes", request)
    if not _result.remaining(report, "jobs") and "progress" in run:
        return _held_step(run, request)
    kept = [name for name in _result.remaining(report, "jobs") if report["after"]["nodes"][name].get("keeps_jobs")]
    if "waited" in run and not run["wait_stopped"] and kept and request.task != "uninstall":
        why = (
            f"The wait has reached its limit. To restart {_text.join_names(kept, 3)} anyway, run this. The keeper "
            "holds the trainings, but their models stay on these nodes, and a gauntlet ends"
        )
        request = request._replace(nodes=tuple(kept), busy="restart", busy_wait="")
        return _continuation(why, request, True)
    if request.task not in TASKS:
        return _continuation(f"Run this again when the jobs on {nodes} have finished", request, True)
    why = f"Continue as the jobs on {nodes} finish. This can take hours"
    why = f"If you still want it after that: {why[0].lower()}{why[1:]}" if run.get("wait_stopped") else why
    return _continuation(why, request._replace(busy_wait=_request.LONG_WAIT), True)


def _held_step(run: ReportedRun, request: Request) -> NextStep:
    """Return the step for voters that wait until other nodes have tried the commit."""
    if run["limit"] and run["progress"].get("others"):
        return _continuation("Update all nodes, so that a worker goes first", request._replace(nodes=()), True)
    return _continuation("Run this again when the commit has had its trial", request, True)


def _are_unmanaged(names: t.Iterable[str], report: Report) -> bool:
    mapped = report["cluster"]["nodes"]
    return all(name in mapped and mapped[name]["provider"] in _providers.UNMANAGED for name in names)


def _has_two_leaders(snapshot: ClusterSnapshot) -> bool:
    return sum(bool(node.get("acts_as_leader")) for node in snapshot["nodes"].values()) > 1


def _split_step(report: Report, findings: _OpenFindings) -> NextStep:
    """Return the step that leaves one of several leaders."""
    if findings.second_mac:
        return _manual_step(findings.second_mac)
    leaders = [name for name, node in report["after"]["nodes"].items() if node.get("acts_as_leader")]
    return NextStep(f"{_text.join_names(leaders, 3)} lead side by side. Make one step down", _catalogue.STABILIZE)


def _choose_step(report: Report) -> NextStep:
    """Return the step of the first rule that applies."""
    findings = _OpenFindings(report)
    steps = (rule(report, findings) for rule in _RULES)
    return next(filter(None, steps), None) or _remaining_work(report)


def _is_preview(run: ReportedRun) -> bool:
    return run["check_mode"] and not (run["diagnose_only"] or _request.of(run).task == "recover" or run.get("refused"))


def _blocked_run(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Handle an outdated plan, another run and a pause."""
    run = report["run"]
    if run.get("plan_moved"):
        return _new_plan_step(run)
    if run.get("other_run"):
        return _rerun(f"Wait for {run['other_run']} to finish, then run this again", run, True)
    if findings.has("PAUSED"):
        # This blocks every run, and only the person who has set it may end it.
        why = "Runs are paused. Ask whoever paused them to end the pause, then check again"
        return NextStep(why, _catalogue.DIAGNOSE, True)
    return None


def _older_hosts_file(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Fetch the nodes' newer hosts file. A run that must edit the hosts file is refused until then."""
    run, request = report["run"], _request.of(report["run"])
    needs_edit = findings.outage() or findings.is_split or request.leader or request.gone or run.get("refusal")
    # The Mac's restart brings the voters' file with it.
    is_mac_restart = findings.second_mac and request.task == "restart" and not request.leader
    if not (findings.has("HOSTS_FILE_OLDER") and needs_edit) or is_mac_restart:
        return None
    return _split_step(report, findings) if findings.second_mac else findings.step_of("HOSTS_FILE_OLDER")


def _required_step(report: Report, _findings: _OpenFindings) -> NextStep | None:
    """Pass on the step that the run itself has found."""
    run = report["run"]
    if not run.get("required_step"):
        return None
    why, *command = run["required_step"]
    if command:
        return NextStep(why, _command.of_required_step(run["required_step"]))
    # Advice without a command is about this request.
    return _once_resolved(why, run)


def _once_resolved(why: str, run: ReportedRun) -> NextStep:
    """Return the step that repeats the run. After a refusal, the next step is the operator's, and has no command."""
    step = (_preview_again if run["check_mode"] else _rerun)(why, run, True)
    if not run.get("refusal"):
        return step
    why = _with_secrets(why, run.get("secret_options", ()))
    return NextStep(f"{why.rstrip('.:')}. Until then, this command is refused: `{for_same_cluster(step.command, run)}`")


def _previewed_changes(report: Report, _findings: _OpenFindings) -> NextStep | None:
    """Make the changes of a preview, unless it was a plain repair that would not reach its goal."""
    run = report["run"]
    is_plain = _request.of(run)._replace(nodes=(), gone=(), plan="", tag_options=()) == Request()
    is_request = _goals(run) or not is_plain or run.get("kind") == "update"
    has_plan = report["changes"] and not (report["stopped"] or checked_none(report["after"]))
    if _is_preview(run) and (is_request or report["reached"]) and has_plan:
        return _continuation("Make these changes", _request.after_preview(run))
    return None


def _lost_leadership(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Restore quorum and a single leader, without which no task can finish."""
    run, after, leader = report["run"], report["after"], _request.of(report["run"]).leader
    if leader in _result.remaining(report, "jobs") and not after["leader_agreed"]:
        why = f"{leader} can't take over without losing its jobs. To give them up, run this"
        return _continuation(why, _request.remainder(run)._replace(busy="restart"))
    if outage := findings.outage():
        return _manual_step(outage)
    if findings.second_mac or (_has_two_leaders(after) and report["reached"] and not run["check_mode"]):
        return _split_step(report, findings)
    return None


def _running_jobs(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Finish the request on the nodes that only need time."""
    if _result.remaining(report, "skipped", "unknown", "maintenance") and not _result.remaining(report, "jobs"):
        # The voters wait for workers that need the operator.
        return None
    busy = [name for group in findings.groups if group["code"] == "BUSY" for name in group["nodes"]]
    waiting = _result.remaining(report, *_result.WAITING) if "progress" in report["run"] else busy
    return _waiting_step(report, waiting) if waiting else None


def _own_obstacle(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Resolve what has kept a task from its remaining nodes, before any advice about other nodes."""
    run, remaining = report["run"], _result.remaining(report)
    if not remaining or _goals(run) in ([], ["protect"]) or run.get("refusal"):
        return None
    troubled = set(_result.remaining(report, "unknown", "failed"))
    if not (troubled or run.get("failed")):
        names = _result.remaining(report, "skipped", "maintenance")
        action = (
            "End the maintenance of" if names == _result.remaining(report, "maintenance") else "Resolve the reason for"
        )
        return _rerun(f"{action} {_text.join_names(names, 3)}, then finish the request", run, True)
    if findings.has("QUORUM_AT_RISK") or checked_none(report["after"]) or run["check_mode"]:
        return None
    for group in findings.manual:
        if group["severity"] in _catalogue.SEVERE and troubled.intersection(group["nodes"]):
            return _manual_step(findings.cause_of(group))
    return _rerun("Fix the problems above, then run this again to finish the remaining work", run)


def _repair_before_protection(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Repair the nodes that a protection has skipped, because repeating it would skip them again."""
    request = _request.of(report["run"])
    repairable = {name for group in findings.repairable if group["code"] != "UNPROTECTED" for name in group["nodes"]}
    names = [name for name in _result.remaining(report, "skipped") if name in repairable]
    if request.task != "protect" or not names:
        return None
    if blocker := findings.blocking_repair(is_preview=True):
        return _manual_step(findings.cause_of(blocker))
    why = f"Only healthy nodes are protected. Repair {_text.join_names(names, 3)} first"
    return _continuation(why, Request("stabilize", request.nodes, variables=request.variables))


def _earlier_task(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Finish a task of an earlier run, once this run's own request and all severe findings are dealt with."""
    run = report["run"]
    is_busy = _result.status(report) in ("refused", "failed") or _result.remaining(report) or _has_other_nodes(run)
    has_severe = any(
        group["severity"] in _catalogue.SEVERE and group["code"] not in _STANDING_RISKS for group in findings.groups
    )
    if is_busy or has_severe or run.get("refused") or not report["after"]["leader_agreed"]:
        return None
    unchecked = _verdict.coverage_of(report)["unchecked"]
    for task in _open_tasks.of_earlier_runs(run):
        # A run could do nothing for a node in maintenance, or for one whose outage is muted.
        if any(unchecked.get(name, "limit") == "limit" for name in task["nodes"]):
            why, request = f"{_open_tasks.sentence(task)}. Finish it", Request.from_stored(task["request"])
            if _are_unmanaged(task["nodes"], report):
                mac = task["nodes"][0]
                why, request = f"{why}. Run this on {mac}", request._replace(nodes=(mac,))
            return NextStep(_with_secrets(why, task["secret_options"]), PlaybookCommand(request))
    return None


def _reached_goal(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Go on after a run without problems."""
    if not report["reached"]:
        return None
    if not report["after"]["leader_agreed"] and not report["run"]["rollback"]:
        return _continuation("Repair the other workers, then the voters", _unlimited(report["run"]))
    for code in ("NOT_STARTED", "NO_ORCHESTRATOR"):
        if findings.has(code):
            return findings.step_of(code)
    return _after_success(report, findings)


def _missing_voters(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Restore quorum, which only the operator can. If no voter can be reached at all, that comes first."""
    after = report["after"]
    at_risk = any(group["code"] == "QUORUM_AT_RISK" for group in findings.manual)
    if at_risk and (after["connected"] > 0 or not findings.has("UNREACHABLE")):
        return findings.step_of("QUORUM_AT_RISK")
    if checked_none(after) and (findings.has("UNREACHABLE") or findings.has("CONTROLLER_OFFLINE")):
        return findings.step_of("UNREACHABLE" if findings.has("UNREACHABLE") else "CONTROLLER_OFFLINE")
    # A voter that can't be reached may keep the others from restarting.
    if report["run"].get("refused") and findings.has("QUORUM_UNKNOWN") and findings.has("UNREACHABLE"):
        return findings.step_of("UNREACHABLE")
    return None


def _same_request(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Follow up on a preview, and on a run that could work on none of its nodes."""
    run, task = report["run"], _request.of(report["run"]).task
    # Repeating `protect` would skip the same nodes again.
    if task == "protect" and findings.protected_by_run and not findings.protected_in_place:
        return findings.protection_step()
    if run.get("refusal"):
        return _once_resolved("Fix the problems above, then run this again", run)
    if run["check_mode"] and (run.get("refused") or (report["stopped"] and not report["changes"])):
        return _preview_again("Fix the problems above, then check again", run)
    if run["check_mode"] and task == "recover":
        return _continuation("If you accept what may be lost, run", _request.after_preview(run))
    if run.get("refused"):
        return _rerun("Fix the problems above, then run this again", run)
    return None


def _open_findings(report: Report, findings: _OpenFindings) -> NextStep | None:
    """Repair what a check has found, or name what no run repairs."""
    run, request = report["run"], _request.of(report["run"])
    if (run["diagnose_only"] or run["check_mode"]) and findings.has_work and findings.repairable:
        if blocker := findings.blocking_repair(_is_preview(run)):
            return _manual_step(findings.cause_of(blocker))
        return _continuation("Repair the cluster", _request.after_preview(run))
    # Either the run has tried a repair, or there was nothing that it could do.
    if worst := findings.worst():
        return _manual_step(findings.cause_of(worst))
    if findings.has("STARTING") and not findings.has_work:
        why = "Some nodes are still starting. Check again in a few minutes"
        if run["check_mode"]:
            return _preview_again(why, run, True)
        return _continuation(why, Request("diagnose", request.nodes, variables=request.variables), True)
    return None


def _remaining_work(report: Report) -> NextStep:
    run = report["run"]
    # A repeat with the same tags would leave the same work undone.
    if _request.of(run).tag_options and not report["stopped"]:
        why = "To finish the remaining work, run without the tags"
        return _continuation(why, _request.remainder(run)._replace(tag_options=()))
    if _result.status(report) == "done":
        return NextStep("Repair the cluster", _catalogue.STABILIZE)
    return _rerun("Fix the problems above, then run this again to finish the remaining work", run)


# The most urgent rule comes first.
_RULES = (
    _blocked_run,
    _older_hosts_file,
    _required_step,
    _previewed_changes,
    _lost_leadership,
    _running_jobs,
    _own_obstacle,
    _repair_before_protection,
    _earlier_task,
    _reached_goal,
    _missing_voters,
    _same_request,
    _open_findings,
)


class _OpenFindings:
    """The findings that remain after a run, split by whether a run or the operator can resolve them."""

    def __init__(self, report: Report) -> None:
        groups = grouped(report["after"])
        # A mute silences the alert, but no repair can end this split.
        self.second_mac = next((group for group in groups if group["cause_name"] == "LEADER_UNMANAGED.mac"), None)
        self.is_split = _has_two_leaders(report["after"]) or any(group["code"] in _SPLIT for group in groups)
        groups = [group for group in groups if not group["muted"]]
        groups = [group for group in groups if _needs_step(group)]
        gone = {name for group in groups if group["code"] == "MACHINE_GONE" for name in group["nodes"]}
        # A machine that no longer exists does not need to be made reachable.
        self.groups = [
            group for group in groups if group["code"] != "UNREACHABLE" or not gone.issuperset(group["nodes"])
        ]
        self.quorum_lost = quorum_status(report["after"]) == "failed"
        self.repairable = [group for group in self.groups if group["repair"]]
        manual = [group for group in self.groups if not group["repair"] and group["code"] not in _STANDING_RISKS]
        self.manual = [group for group in manual if group["severity"] not in ("low", "info")]
        self.outdated_leader = next((group for group in self.groups if group["cause_name"] in _OUTDATED_LEADER), None)
        unprotected = [group for group in self.groups if group["code"] == "UNPROTECTED"]
        self.protected_in_place = [group for group in unprotected if group["cause_name"] == "UNPROTECTED.no_keeper"]
        self.protected_by_run = [group for group in unprotected if group not in self.protected_in_place]
        # The nodes that a run would have to repair may be unreachable.
        without_restart = any(group["repair"] in REPAIRS_WITHOUT_RESTART for group in self.repairable)
        self.has_work = without_restart or has_work(report)

    def has(self, code: _catalogue.Code) -> bool:
        return any(group["code"] == code for group in self.groups)

    def protection_step(self) -> NextStep:
        """Return the step that protects nodes. Those that need no restart come first."""
        goal = "Let the nodes recover from crashes and hangs by themselves"
        if self.protected_in_place:
            return NextStep(goal, _catalogue.PROTECT)
        group = self.protected_by_run[0]
        restarts = group["cause_name"] == "UNPROTECTED.needs_restart"
        return NextStep(f"{goal}. This restarts them, voters one at a time" if restarts else goal, group["first"])

    def outage(self) -> FindingGroup | None:
        """Return the finding in the headline, if it has its own command."""
        outages = [group for group in self.manual if group["severity"] == "critical" and group["headline"]]
        # A change with which nodes keep crashing also explains a lost quorum or leader.
        caused_by_run = [group for group in outages if group["code"] == "RESTART_LOOP"]
        return next(iter(caused_by_run if caused_by_run or self.quorum_lost else outages), None)

    def step_of(self, code: _catalogue.Code) -> NextStep:
        """Return the step that resolves the first group with this code, or the finding that causes it."""
        return _manual_step(self.cause_of(next(group for group in self.groups if group["code"] == code)))

    def cause_of(self, group: FindingGroup) -> FindingGroup:
        """Return the finding that keeps the nodes of this group disconnected, or else the group itself."""
        causes = (other for other in self.manual if _catalogue.prevents_joining(other["cause_name"]))
        return next((other for other in causes if set(group["nodes"]) & set(other["out"])), group)

    def blocking_repair(self, is_preview: bool) -> FindingGroup | None:
        """Return the findings that the operator has to resolve before a repair.

        They are more severe than everything that a run repairs, or keep all nodes that it would repair disconnected.
        After a preview, only the latter count, because the operator has chosen to repair.
        """
        most_severe = min(_severity_rank(group) for group in self.repairable)
        # Quorum only returns with the nodes.
        repairs = [group for group in self.repairable if group["code"] not in Trait.QUORUM.codes] or self.repairable
        nodes = {name for group in repairs for name in group["nodes"]}
        for group in self.manual:
            prevents_connection = _catalogue.prevents_joining(group["cause_name"])
            is_worse = _severity_rank(group) < most_severe and not is_preview
            if is_worse or (prevents_connection and nodes <= set(group["out"])):
                return group
        return None

    def worst(self) -> FindingGroup | None:
        """Return the most severe findings, if another run would not change them.

        Minor findings on connected nodes can't be the reason why the run has not reached its goal.
        """
        first = next(iter(self.groups), None)
        has_no_work = first and first["repair"] == "configure" and not self.has_work
        is_relevant = first in self.manual and (first["severity"] in _catalogue.SEVERE or first["out"])
        return first if is_relevant or has_no_work else None


def _needs_step(group: FindingGroup) -> bool:
    """Return whether a group may be the next step. A past event outlasts its remedy, and would hide all later steps."""
    is_severe_news = group["severity"] in _catalogue.SEVERE and group["new"] > 0
    return is_severe_news or not _catalogue.CAUSES[group["cause_name"]].is_over


def _severity_rank(group: FindingGroup) -> int:
    return _catalogue.SEVERITIES.index(group["severity"])


def _manual_step(group: FindingGroup) -> NextStep:
    where = "" if group["nodes"] == [CLUSTER] else f" on {_text.join_names(group['nodes'], 3)}"
    return NextStep(f"{group['cause_name']}{where}: {_text.one_line(group['remedy'])}", group["first"], group["waits"])


def _rerun(why: str, run: ReportedRun, waits: bool = False) -> NextStep:
    """Return the step that does what a run has left to do, without check mode."""
    return _continuation(why, _request.remainder(run), waits)


def _preview_again(why: str, run: ReportedRun, waits: bool = False) -> NextStep:
    return NextStep(why, PlaybookCommand(_request.remainder(run)).previewed(), waits, continues=True)


def _new_plan_step(run: ReportedRun) -> NextStep:
    request = _request.remainder(run)
    if request.task == "stabilize" or request.only_diagnoses:
        return _continuation("Make a new plan", request._replace(task="plan"))
    return _preview_again("Make a new plan", run)


def _unlimited(run: ReportedRun) -> Request:
    request = _request.without_restart(_request.remainder(run))._replace(nodes=())
    return request if request.task in TASKS else request._replace(task="stabilize", survivors=())
