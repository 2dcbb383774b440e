# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The facts at the end of a run that choose its next step, and the steps that continue its request. Pure."""

import typing as t

from .._base import _command, _providers
from .._base._command import PlaybookCommand
from .._base._request import Playbook, Request
from .._facts._facts import UPSTREAM_MIN_VOTERS
from .._findings._catalogue import SEVERE, STABILIZE, prevents_joining
from .._records._types import OpenTask, RemainingReason, Report
from . import _advice, _causes, _open_tasks, _request, _result, _verdict
from ._advice import NextStep
from ._open_findings import OpenFindings, is_standing
from ._report import FindingGroup
from ._snapshot import checked_none, missing_nodes


class RunEnd:
    """A run's request, what remains of it, and the open findings."""

    def __init__(self, report: Report) -> None:
        """Collect the facts that most steps need."""
        run = self.run = report["run"]
        self.report, self.after, self.request = report, report["after"], _request.of(run)
        self.findings, self.status = OpenFindings(report), _result.status(report)
        self.goals = run["progress"]["goals"] if "progress" in run else []
        # Reports before 3.0.0 have a list, and their next step is stored.
        step = run.get("required_step")
        self.required = step if isinstance(step, dict) else _command.required_step("")
        self.only_looks = self.request.only_diagnoses or run["check_mode"]
        self.has_worked = not (self.only_looks or self.request.rolls_back)
        self.is_preview = run["check_mode"] and not (
            self.request.only_diagnoses or self.request.traits.recovers or run.get("refused")
        )
        self.has_stopped_without_changes = bool(report["stopped"]) and not report["changes"]
        self.has_found_repairs = self.only_looks and self.findings.has_work and bool(self.findings.repairable)
        self.is_starting = bool(self.findings.of_code("STARTING")) and not self.findings.has_work
        causes = {group["cause_name"] for group in _causes.causes_and_symptoms(self.after)[0]}
        severe = [group for group in self.findings.groups if group["severity"] in SEVERE]
        self.severe_finding = min(severe, key=lambda group: group["cause_name"] not in causes, default=None)
        # The protection replaces a watchdog, and so also resolves that finding.
        has_other_fault = self.findings.severe or any(group["code"] != "RIVAL_MANAGER" for group in severe)
        # After a rollback, the operator has just chosen what to take away.
        self.may_protect = not (has_other_fault or self.findings.risks or self.request.rolls_back)
        self.missing = missing_nodes(self.after)
        self.missing_macs = bool(self.missing) and self._are_unmanaged(self.missing)
        self.has_replaced_mac = self.has_worked and bool(self.request.leader) and self.missing_macs
        self.busy = self.remaining("jobs")

    # --- the request ---

    def remaining(self, *reasons: RemainingReason) -> list[str]:
        """Return the nodes on which the request is not fulfilled, for any reason or for one of these."""
        return _result.remaining(self.report, *reasons)

    @property
    def has_previewed_changes(self) -> bool:
        """Whether a preview has changes to make. Those of a plain repair only count if it would reach its goal."""
        report = self.report
        is_plain = self.request._replace(nodes=(), gone=(), plan="", tag_options=()) == Request()
        is_request = self.goals or not is_plain or self.run.get("kind") == "update"
        has_plan = report["changes"] and not (report["stopped"] or checked_none(self.after))
        return bool(self.is_preview and has_plan and (is_request or report["reached"]))

    @property
    def waiting(self) -> list[str]:
        """The nodes that only need time. Voters that wait for workers which need the operator don't count."""
        if self.remaining("skipped", "unknown", "maintenance", "failed") and not self.busy:
            return []
        busy = [name for group in self.findings.of_code("BUSY") for name in group["nodes"]]
        return self.remaining(*_result.WAITING) if "progress" in self.run else busy

    @property
    def waits_for_selfplay(self) -> bool:
        """Whether a node was skipped for self-play, which never ends."""
        is_skipped = not set(self.waiting).isdisjoint(self.run.get("selfplay", ()))
        return is_skipped and self.run.get("busy") != "keep_trainings"

    @property
    def waits_for_trial(self) -> bool:
        """Whether only nodes remain that wait until others have tried the commit."""
        return bool(self.waiting) and not self.busy and "progress" in self.run

    @property
    def busy_beyond_wait(self) -> tuple[str, ...]:
        """The nodes that are still busy after a whole long wait, and whose keeper holds their jobs."""
        has_waited = "waited" in self.run and not self.run["wait_stopped"] and not self.request.traits.uninstalls
        return tuple(name for name in self.busy if has_waited and self.after["nodes"][name].get("keeps_jobs"))

    @property
    def _has_open_task(self) -> bool:
        # The findings show what a repair or a protection has left.
        return bool(self.remaining()) and self.goals not in ([], ["protect"]) and not self.run.get("refusal")

    @property
    def _has_failures(self) -> bool:
        return bool(self.remaining("unknown", "failed") or self.run.get("failed"))

    @property
    def skipped(self) -> list[str]:
        """The nodes that a task has skipped, if nothing has failed."""
        return self.remaining("skipped", "maintenance") if self._has_open_task and not self._has_failures else []

    @property
    def has_failed_task(self) -> bool:
        """Whether a task has failed on some nodes, while the cluster would allow another attempt."""
        is_blocked = self.findings.of_code("QUORUM_AT_RISK") or checked_none(self.after) or self.run["check_mode"]
        return self._has_open_task and self._has_failures and not is_blocked

    @property
    def too_broken_to_protect(self) -> list[str]:
        """The nodes that a protection has skipped, and that a run can repair."""
        broken = {
            name for group in self.findings.repairable if group["code"] != "UNPROTECTED" for name in group["nodes"]
        }
        return [name for name in self.remaining("skipped") if name in broken and self.request.traits.only_protects]

    @property
    def _has_other_nodes(self) -> bool:
        return bool(self.request.nodes and "update" in self.goals and self.run["progress"].get("others", True))

    @property
    def has_passed_trial(self) -> bool:
        """Whether an update has worked on the nodes of its limit, and others lack its commit."""
        if not (self.has_worked and self._has_other_nodes):
            return False
        severe = {name for group in self.findings.groups if group["severity"] in SEVERE for name in group["nodes"]}
        is_sound = self.status == "done" and self.after["leader_agreed"]
        return self.report["reached"] or (is_sound and severe.isdisjoint(self.run["progress"]["nodes"]))

    @property
    def earlier_tasks(self) -> list[OpenTask]:
        """The tasks of earlier runs, once this run's own request and all severe findings are dealt with."""
        is_busy = self.status in ("refused", "failed") or self.remaining() or self._has_other_nodes
        has_severe = any(group["severity"] in SEVERE and not is_standing(group) for group in self.findings.groups)
        if is_busy or has_severe or self.run.get("refused") or not self.after["leader_agreed"]:
            return []
        return list(
            filter(None, (_open_tasks.to_offer(task, self.report) for task in _open_tasks.of_earlier_runs(self.run)))
        )

    # --- the findings that matter for this request ---

    def outranks(self, group: FindingGroup) -> bool:
        """Return whether a severe finding must come before this group. The cause of a missing node never waits."""
        is_minor = group["severity"] not in SEVERE and not (group["out"] and prevents_joining(group["cause_name"]))
        return is_minor and self.severe_finding is not None

    @property
    def older_hosts_file(self) -> FindingGroup | None:
        """The finding that keeps the hosts file from being edited, if the request or an outage needs an edit."""
        findings, request = self.findings, self.request
        needs_edit = findings.outage or findings.is_split or request.leader or request.gone or self.run.get("refusal")
        # The Mac's restart brings the voters' file with it.
        is_mac_restart = findings.second_mac and request.traits.restarts and not request.leader
        older = findings.cause_behind("HOSTS_FILE_OLDER") if needs_edit and not is_mac_restart else None
        return older and (findings.second_mac or older)

    @property
    def unsaved_loops(self) -> FindingGroup | None:
        """The finding about the loops whose copies are due, unless a scheduled check will make them."""
        groups = [] if self.run.get("has_schedule") else self.findings.of_causes("MODEL_UNSAVED.due")
        return next(iter(groups), None)

    @property
    def unchecked_machine(self) -> FindingGroup | None:
        """The finding about a machine that is needed, and can't be checked."""
        groups = self.findings.severe
        return next((group for group in groups if group["code"] in ("CONTROLLER_OFFLINE", "UNREACHABLE")), None)

    @property
    def unfinished_training(self) -> FindingGroup | None:
        """The finding that explains why this run has left a training unfinished, unless that only asks for a run."""
        groups = (group for group in self.findings.of_code("TRAINING_LOOP") if group["severity"] != "info")
        own = (group for group in groups if set(group["nodes"]).intersection(self.remaining()))
        return next((group for group in own if group["first"] != STABILIZE or group["waits"]), None)

    @property
    def differing_training(self) -> FindingGroup | None:
        """The minor finding about a training that a run would bring in line with its entry."""
        groups = self.findings.of_causes("TRAINING_LOOP.differs", "TRAINING_LOOP.stopped")
        return next((group for group in groups if group["first"].changes_something), None)

    @property
    def free_machine(self) -> FindingGroup | None:
        """The finding about a finished training whose machine the operator can give up."""
        free = {item["node"] for item in self.after["findings"] if item.get("obstacle") == "machine_is_free"}
        return next(
            (group for group in self.findings.of_causes("TRAINING_LOOP.finished") if free & {*group["nodes"]}), None
        )

    @property
    def outdated_leader(self) -> list[FindingGroup]:
        """The findings about a leader that has stayed behind when this run changed the nodes' code."""
        has_moved_nodes = (self.request.rolls_back or "update" in self.goals) and not self.only_looks
        groups = self.findings.of_causes("REVISION_SKEW.leader_differs", "REVISION_SKEW.only_leader_is_old")
        return groups if has_moved_nodes and not self.findings.severe else []

    @property
    def degrading_finding(self) -> FindingGroup | None:
        """The first finding that needs the operator. Minor ones wait, unless only they explain the verdict."""
        if not (self.missing or _verdict.has_faults(self.report)):
            return None
        # A node that is down is also a dead seed, although its address is right.
        return next(
            (group for group in self.findings.manual if not (self.missing and group["code"] == "SEED_DEAD")), None
        )

    @property
    def missing_voters(self) -> FindingGroup | None:
        """The finding with which the operator restores quorum. If no voter can be reached at all, that comes first."""
        findings, unreachable = self.findings, self.findings.cause_behind("UNREACHABLE")
        is_at_risk = any(group["code"] == "QUORUM_AT_RISK" for group in findings.manual)
        if is_at_risk and (self.after["connected"] > 0 or not unreachable):
            return findings.cause_behind("QUORUM_AT_RISK")
        if checked_none(self.after):
            return unreachable or findings.cause_behind("CONTROLLER_OFFLINE")
        # A voter that can't be reached may keep the others from restarting.
        return unreachable if self.run.get("refused") and findings.of_code("QUORUM_UNKNOWN") else None

    @property
    def awaited_voters(self) -> FindingGroup | None:
        """The finding about the absent voters, if a task has skipped another voter, which can't stop without them."""
        skips_voter = any(self.after["nodes"][name].get("voter") for name in self.skipped)
        return self.findings.cause_behind("QUORUM_AT_RISK") if skips_voter else None

    def voters_before(self, step: NextStep) -> FindingGroup | None:
        """Return the finding about the absent voters, if the guard would refuse the restarts that a step asks for."""
        if not (isinstance(step.command, PlaybookCommand) and step.command.request.traits.renews_processes):
            return None
        nodes = [self.after["nodes"].get(name) for name in step.command.request.nodes]
        only_stops_voters = bool(nodes) and all(node and node.get("voter") and node["connected"] for node in nodes)
        # Without a leader, the restart of the new one needs only one other voter.
        has_no_spare = self.after["quorum"]["alive"] <= UPSTREAM_MIN_VOTERS and bool(self.findings.leaders)
        return self.findings.cause_behind("QUORUM_AT_RISK") if only_stops_voters and has_no_spare else None

    @property
    def worst_finding(self) -> FindingGroup | None:
        """The finding that explains a missed goal. While nodes remain, one about another worker does not."""
        remaining = [] if self.only_looks else self.remaining()
        workers = {name for name, node in self.after["nodes"].items() if not node.get("voter")}
        return self.findings.worst(workers.difference(remaining, [self.after["leader"]]) if remaining else ())

    def _are_unmanaged(self, names: t.Iterable[str]) -> bool:
        mapped = self.report["cluster"]["nodes"]
        return all(name in mapped and mapped[name]["provider"] in _providers.UNMANAGED for name in names)

    # --- steps ---

    def again(self, why: str, waits: bool = False, **changes: t.Any) -> NextStep:
        """Return the step that does what the run has left to do, without check mode. `changes` alter the request."""
        return NextStep(why, PlaybookCommand(_request.remainder(self.run)._replace(**changes)), waits, continues=True)

    def preview_again(self, why: str, waits: bool = False) -> NextStep:
        """Return the step that previews what the run has left to do."""
        return NextStep(why, self.again(why).command.previewed(), waits, continues=True)

    def once_resolved(self, why: str) -> NextStep:
        """Return the step that repeats the run. After a refusal, the step is the operator's, and has no command."""
        step = (self.preview_again if self.run["check_mode"] else self.again)(why, True)
        if not self.run.get("refusal"):
            return step
        why = _advice.with_secrets(why, self.run.get("secret_options", ())).rstrip(".:")
        return NextStep(
            f"{why}. Until then, this command is refused: `{_advice.for_same_cluster(step.command, self.run)}`"
        )

    def after_preview(self, why: str) -> NextStep:
        """Return the step that makes the changes which the run has shown."""
        return NextStep(why, PlaybookCommand(_request.after_preview(self.run)), continues=True)

    def with_task(self, why: str, task: Playbook, waits: bool = False) -> NextStep:
        """Return the step that runs another playbook on the same nodes."""
        request = Request(task, self.request.nodes, variables=self.request.variables)
        return NextStep(why, PlaybookCommand(request), waits, continues=True)

    def on_all_nodes(self, why: str) -> NextStep:
        """Return the step that repeats the run without its limit, and restarts no healthy node."""
        request = _request.without_restart(_request.remainder(self.run))._replace(nodes=())
        request = request if request.traits.has_long_wait else request._replace(task="stabilize", survivors=())
        return NextStep(why, PlaybookCommand(request), continues=True)

    def protect(self, why: str) -> NextStep:
        """Return the step for the nodes that `protect` would skip."""
        group = self.findings.protected_by_run[0]
        restarts = group["cause_name"] == "UNPROTECTED.needs_restart"
        return NextStep(f"{why}. This restarts them, voters one at a time" if restarts else why, group["first"])

    def finish(self, task: OpenTask) -> NextStep:
        """Return the step that finishes the task of an earlier run."""
        why, request = f"{_open_tasks.sentence(task)}. Finish it", Request.from_stored(task["request"])
        if self._are_unmanaged(task["nodes"]):
            why, request = f"{why}. Run this on {task['nodes'][0]}", request._replace(nodes=request.nodes[:1])
        return NextStep(_advice.with_secrets(why, task["secret_options"]), PlaybookCommand(request))
