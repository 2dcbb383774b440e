# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what a task does on a Mac, which only a run on that Mac itself can change. Pure.

Every check of a task decides anew. The first decision is the preview, the one after the nodes' work is carried out,
and the last one shows whether the request is fulfilled.
"""

import shlex
import typing as t

from ....module_utils._cluster import guard
from ....module_utils._release import checksums
from ....module_utils._service import busy
from ..._base import _tasks, _text
from ..._base._command import NO_COMMAND, Command, PlaybookCommand, required_step, step_before_repeat
from ..._base._request import Playbook
from ..._diagnosis import _mac_commands
from ..._facts import _facts, _features, _version_text
from ..._findings import _catalogue
from ..._records._run_types import (
    HostsSource,
    MacObstacle,
    MacPlan,
    RunPlan,
    first_followed_by_mac,
    leader_before_mac,
    skipped_at_once,
    voters_needed,
)
from ..._report import _job_text, _request
from ..._topology._needed_voters import VOTERS_BESIDE_FIRST_LEADER
from ..plan import _commits, _job_risks, _run_plan, _work_limits
from ..plan._survey import Survey
from ..request import _inputs
from ._local_mac import DEFAULT_BRANCH, Checkout, LocalMac

# `setup` and `stabilize` restart the Mac for these causes, with the reason that the plan shows.
_REPAIRS: dict[_catalogue.Cause, str] = {
    "NO_WORK.refused": "so that it reads the hosts file again",
    "NO_WORK.mac_switch": "so that it follows orchestrator_autostart",
    "COORDINATOR_ENV.mac": "so that it keeps the lead",
    "LEADER_DOWN.exited": "so that the cluster has a leader",
    "LEADER_DOWN.follows": "so that the cluster has a leader",
    "LEADER_UNMANAGED.mac": "so that it no longer acts as a second leader",
}
_WORK_KEYS = ("role", "training_enabled", "selfplay_enabled")


class MacRequest(t.NamedTuple):
    """What the operator has asked for."""

    task: Playbook
    # The Macs in the limit, and those of them without which the request is not fulfilled on any controller.
    selected: t.Sequence[str]
    named: t.Container[str]
    # The limit has no managed node, and the `p2p_leader` for which the run may restart the Mac.
    is_alone: bool
    leader: str
    # The commit that the operator has typed, if it is known.
    typed_commit: str | None = None
    # The request is a plain repair. Nobody has asked for the Mac's restart, so that must not bring it other code.
    only_repairs: bool = False
    # The task is the rollback of an update, which the Mac follows like an update.
    rolls_back: bool = False

    @property
    def traits(self) -> _tasks.Traits:
        """What the task does."""
        return _tasks.TASKS[self.task]

    @property
    def only_moves_leader(self) -> bool:
        """Whether the Mac only restarts if the requested change of leader gives it another role."""
        return not (self.traits.changes_mac or self.only_repairs)


class Earlier(t.NamedTuple):
    """What has happened in the run so far."""

    plan: RunPlan
    # The nodes that wait for jobs, and those that wait for the trial of a commit.
    busy: t.Sequence[str]
    held: t.Sequence[str]
    # The run has given the leader a reason to read the hosts file again, and has not restarted it since.
    changes_workers: bool


def revision(survey: Survey, run_plan: RunPlan) -> str:
    """Return the nodes' branch if the Mac needs the same one, or else the revision that the operator has requested."""
    usual = _version_text.of_most_checkouts(survey.reached) if survey.leaders_version else None
    branch = run_plan.get("branch") or (usual.branch if usual else None)
    if branch and branch != _version_text.DETACHED:
        return branch
    return next(iter(survey.inputs.updates), DEFAULT_BRANCH)


def changes_workers(survey: Survey, run_plan: RunPlan) -> bool:
    """Return whether the run adds a machine or corrects which work a node gets."""
    adds_machine = not all(_facts.has_started(survey.observations[name]) for name in run_plan["configure"])
    # A preview has no second pass.
    adds_machine = adds_machine or (survey.inputs.check_mode and "installations" in run_plan)
    return adds_machine or any(key in edits for edits in run_plan["edits"].values() for key in _WORK_KEYS)


def may_need_repair(run_plan: RunPlan, first_plan: RunPlan) -> bool:
    """Return whether a repair may have to restart a Mac. `first_plan` is that of the run's first check."""
    has_cause = any(finding["cause_name"] in _REPAIRS for finding in run_plan["before"]["findings"])
    return has_cause or any(map(first_plan.get, ("configure", "edits", "macs", "installations")))


def plan(
    request: MacRequest,
    states: t.Mapping[str, LocalMac | MacObstacle],
    survey: Survey,
    run_plan: RunPlan,
    earlier: Earlier | None = None,
) -> dict[str, MacPlan]:
    """Return the plan for each Mac in `states`, which has why a Mac could not be observed in place of its state."""
    plans = {}
    for name, state in states.items():
        decision = _Decision(name, request, survey, run_plan, earlier)
        mac = decision.for_mac(state) if isinstance(state, LocalMac) else decision.blocked(state)
        if mac:
            plans[name] = mac
    return plans


def elsewhere(name: str, reason: str) -> MacObstacle:
    """Return the obstacle for a Mac that is not the controller."""
    advice = f"Run this in a terminal on {name}. To install the collection there, see docs/setup.md"
    return obstacle(f"only a run on {name} itself can change it, and this machine is another one: {reason}", advice)


def without_agent(name: str, reason: str) -> MacObstacle:
    """Return the obstacle for the controller itself, if nothing starts its orchestrator."""
    advice = f"Run RingRift's installer for a Mac. If {name} is the preferred leader and nobody leads, run this instead"
    return obstacle(reason, advice, _catalogue.SETUP)


def obstacle(detail: str, advice: str, command: Command = NO_COMMAND) -> MacObstacle:
    """Return an obstacle. Without a command, the advice is about the run's own request."""
    step = required_step(advice, command) if command else step_before_repeat(advice)
    return {"reason": "skipped", "detail": detail, "step": step}


def job_obstacle(name: str, jobs: t.Iterable[busy.HarmedWork], policy: busy.BusyPolicy) -> MacObstacle | None:
    """Return the obstacle if a restart would kill jobs that the operator has not given up."""
    delaying = [job for job in jobs if busy.delays(job, policy)]
    advice = f"To give up the jobs on {name}, add -e p2p_busy=restart. Otherwise, run this when they have finished"
    return obstacle(f"a restart would kill its jobs ({_job_risks.describe(delaying)})", advice) if delaying else None


def checkout_obstacle(
    name: str, checkout: Checkout, commit: str, retry: Command | None = None, needs_branch: bool = False
) -> MacObstacle | None:
    """Return why a run must not bring the checkout to `commit`. The operator runs `retry` after his own step."""
    git, short = f"git -C {shlex.quote(checkout.folder)}", _request.short(commit)
    retry, head = retry or _mac_commands.update(name), _request.short(checkout.head)
    has_branch = checkout.branch == checkout.requested_branch
    if checkout.position == "same" and (has_branch or not needs_branch):
        return None
    where = f"its checkout is on {head}" + ("" if checkout.position == "same" else f", not on the nodes' {short}")
    is_ahead = checkout.position in ("ahead", "diverged")
    if is_ahead and has_branch and not checkout.is_pushed:
        advice = (
            f"To give the nodes its commits, push them and run `{_catalogue.UPDATE_ALL}`. Otherwise, move them from "
            f"{checkout.branch} to a branch of your own, and then run `{retry}`. This lists them"
        )
        command = Command(f"{git} log --oneline HEAD --not --remotes", "reads")
        return obstacle(f"{where}, and has commits that are not pushed", advice, command)
    if is_ahead and has_branch and not checkout.is_where_run_left_it:
        advice = (
            f"To give the nodes its commit, run `{_catalogue.UPDATE_ALL.with_variables(orchestrator_revision=head)}`. "
            f"To give {name} the nodes' code instead, run this, and then `{retry}`. The remote keeps its commits"
        )
        # Git does not touch a file whose entry in the index is already that of the commit.
        keep = f"{git} reset -q {short} -- '{checksums.ONLY}' && " if checkout.has_other_checksums else ""
        command = Command(f"{keep}{git} reset --keep {short}", "changes")
        return obstacle(f"{where}, and has commits that they lack", advice, command)
    if not has_branch:
        current = f"the branch {checkout.branch}" if checkout.branch else "no branch"
        advice = f"Switch the branch when your work allows it, and then run `{retry}`"
        command = Command(f"{git} switch {shlex.quote(checkout.requested_branch)}", "changes")
        return obstacle(f"{where}, and on {current} instead of {checkout.requested_branch}", advice, command)
    if checkout.has_edits:
        advice = f"Commit these edits or stash them with `{checksums.STASH}`, and then run `{retry}`"
        return obstacle(f"{where}, and has uncommitted edits", advice, Command(f"{git} status", "reads"))
    return None


class _Decision:
    """The decision about one Mac."""

    def __init__(
        self, name: str, request: MacRequest, survey: Survey, run_plan: RunPlan, earlier: Earlier | None
    ) -> None:
        self.name, self.request, self.survey, self.run_plan, self.earlier = name, request, survey, run_plan, earlier
        self.source, self.leader = _clusters_hosts_file(survey)
        self.others_lead = sorted(survey.leaders - {name})
        if earlier is None and not survey.mac_move:
            # The nodes' own repairs come first.
            repaired = {node for node, work in run_plan["nodes"].items() if work["reset_leader"]}
            successor = set(filter(None, [run_plan["successor"]]))
            self.others_lead = sorted((survey.leaders - repaired | successor) - {name})
        self.commit = (
            _commits.of_nodes(survey, earlier.plan if earlier else run_plan) if request.traits.updates else None
        )
        self.moves = survey.mac_move is not None and survey.mac_move.name == name
        self.hands_over = self._counterpart()

    def _counterpart(self) -> str | None:
        """Return the node that has to step down or take over if the Mac gets its role."""
        if self.leader == self.name:
            return next(iter(self.others_lead), None) if self.request.leader or not self._leads() else None
        is_needed = self.leader not in self.others_lead and (self.moves or self._leads())
        return self.leader if is_needed else None

    def _leads(self) -> bool:
        return self.name in self.survey.leaders

    def _has(self, cause: _catalogue.Cause) -> bool:
        findings = self.run_plan["before"]["findings"]
        return any(item["cause_name"] == cause and item["node"] == self.name for item in findings)

    def _plan(self, reason: str, mac: LocalMac | None, found: MacObstacle | None) -> MacPlan:
        return {
            "reason": reason,
            "obstacle": found,
            "pid": mac.pid if mac else None,
            "port": self.survey.cluster["hosts"][self.name]["port"],
            "endpoints": _inputs.endpoints([self.name], self.survey.cluster),
            "leader": self.leader,
            "led": self._leads(),
            "hands_over": self.hands_over,
            "commit": self.commit,
            "revision": revision(self.survey, self.earlier.plan if self.earlier else self.run_plan),
            "install": mac.install if mac else "",
            "head": mac.checkout.head if mac and mac.checkout else None,
            "hosts_source": self.source,
            "autostart": self.run_plan.get("autostart"),
            "needs_variable": self._has("COORDINATOR_ENV.mac")
            or _features.of_cluster(self.survey.observations).has_work_switches,
            "outdated_programs": list(mac.outdated_programs) if mac and self.commit else [],
        }

    def blocked(self, found: MacObstacle) -> MacPlan:
        """Return the plan for a Mac that could not be observed."""
        return self._plan("", None, found)

    def for_mac(self, mac: LocalMac) -> MacPlan | None:
        """Return the plan for the Mac that is the controller, or None if the request is not about it."""
        is_unused = mac.pid is None and self.leader != self.name and self.name not in self.request.named
        has_moved = self.earlier is not None and self.name in self.earlier.plan.get("macs", {})
        if is_unused and not self.request.traits.restarts and not self.moves:
            return None
        if self.request.only_repairs:
            # A run with an older hosts file never changes who leads.
            if not (has_moved or (mac.pid and self._leads() and not self.survey.older_file)):
                return None
        elif self.request.only_moves_leader and not (self.moves or has_moved):
            return None
        if self.request.rolls_back and not self._follows_rollback(mac):
            return None
        reason = self._reason(mac)
        needs_reason = self.request.traits.sets_up or self.request.only_repairs
        if needs_reason and not (reason or has_moved):
            return None
        return self._plan(reason, mac, self._obstacle(mac) if reason else None)

    def _follows_rollback(self, mac: LocalMac) -> bool:
        """Return whether a rollback is about the Mac: a run has updated it, or the workers need its version."""
        if self.earlier:
            return self.name in self.earlier.plan.get("macs", {})
        is_needed = self._leads() and self.survey.leaders_version is not None
        if mac.checkout is None or mac.checkout.position not in ("ahead", "diverged"):
            # The operator may have moved the checkout back himself.
            return is_needed and mac.checkout is not None and mac.checkout.position == "same" and not mac.runs_checkout
        return mac.checkout.may_go_back or is_needed

    def _reason(self, mac: LocalMac) -> str:
        """Return why the Mac has to restart, or an empty string."""
        if self.moves:
            return "so that it takes over" if self.leader == self.name else "so that it steps down"
        if self.request.traits.restarts or self.request.only_moves_leader:
            first = self.earlier.plan.get("macs", {}).get(self.name) if self.earlier else None
            return "" if first and mac.pid not in (None, first["pid"]) else "as requested"
        if self.request.traits.updates:
            has_commit = mac.checkout is not None and mac.checkout.position == "same"
            if not (has_commit and mac.runs_checkout):
                return "so that it runs the nodes' code"
            return _REPAIRS["NO_WORK.mac_switch"] if self._has("NO_WORK.mac_switch") else ""
        if mac.pid is None and self.leader == self.name:
            return _REPAIRS["LEADER_DOWN.exited"]
        for finding in self.run_plan["before"]["findings"]:
            if finding["cause_name"] in _REPAIRS and finding.get("first") == _mac_commands.restart(self.name):
                return next(text for cause, text in _REPAIRS.items() if cause == finding["cause_name"])
        # Without an earlier check, no finding knows what the leader has read.
        is_outdated = (
            self.earlier.changes_workers and (mac.has_newer_hosts_file or bool(self.earlier.plan["edits"]))
            if self.earlier
            else self.run_plan["changes_workers"]
        )
        return _REPAIRS["NO_WORK.refused"] if is_outdated and self._leads() else ""

    def _obstacle(self, mac: LocalMac) -> MacObstacle | None:
        survey, name = self.survey, self.name
        if name in survey.in_maintenance or survey.cluster["hosts"][name]["maintenance"]:
            return {**obstacle("it is in maintenance", f"End the maintenance of {name} first"), "reason": "maintenance"}
        if not survey.reached:
            return obstacle(
                "no node could be checked, so its role in the cluster is unknown",
                "Find out why the nodes don't respond",
                _catalogue.DIAGNOSE,
            )
        if mac.strays:
            pids = list(map(str, mac.strays))
            detail = f"an orchestrator that its agent has not started runs there (PID {', '.join(pids)})"
            advice = "Stop that orchestrator with this command, and then repeat the run"
            return obstacle(detail, advice, Command(shlex.join(["kill", *pids]), "changes"))
        return (
            self._unrequested_obstacle(mac)
            or self._code_obstacle(mac)
            or self._role_obstacle()
            or (self._voter_obstacle() if mac.pid else None)
            or job_obstacle(name, mac.jobs, survey.settings["p2p_busy"])
        )

    def _unrequested_obstacle(self, mac: LocalMac) -> MacObstacle | None:
        """Return why a plain repair leaves the restart to the operator."""
        if not self.request.only_repairs:
            return None
        if not (mac.pid and mac.checkout):
            detail = "its orchestrator does not run" if mac.checkout else "its checkout could not be read"
        elif mac.checkout.has_edits:
            detail = "its restart would load the uncommitted edits in its checkout"
        elif not mac.runs_checkout:
            detail = f"its restart would load {_request.short(mac.checkout.head)}, which it does not run yet"
        else:
            return None
        advice = f"The repair needs a restart of {self.name}. If it may run the code in its checkout, run this"
        return obstacle(detail, advice, _mac_commands.restart(self.name))

    def _code_obstacle(self, mac: LocalMac) -> MacObstacle | None:
        if not self.request.traits.updates:
            return None
        if not (self.commit and mac.checkout):
            return obstacle("the nodes' commit is unknown", "Update the nodes first", _catalogue.UPDATE_ALL)
        update = _catalogue.UPDATE_ALL.with_variables(orchestrator_revision=self.request.typed_commit)
        if self.request.is_alone and self.request.typed_commit not in (None, self.commit):
            return obstacle("it only gets the commit that the nodes run", "Update the nodes first", update)
        needs_version = self.survey.leaders_version is not None
        is_before_nodes = not (self.earlier or self.request.is_alone or self.request.rolls_back)
        retry = update if is_before_nodes and needs_version else None
        if self.request.rolls_back and needs_version and not self.earlier:
            retry = PlaybookCommand(self.survey.request)
        found = checkout_obstacle(self.name, mac.checkout, self.commit, retry, needs_version and self._leads())
        if mac.needs:
            details = ". ".join([*mac.needs, *([found["detail"]] if found else [])])
            if mac.install:
                found = obstacle(details, "Install the packages, then run this again", Command(mac.install, "changes"))
            else:
                found = obstacle(details, ". ".join(f"On {self.name}, {need}" for need in mac.needs))
        if found and needs_version:
            return found
        # The updated workers would be idle while the leader waits for those that are busy.
        waiting = self.earlier.held if self.earlier else list(self.run_plan.get("trial", {}).get("held", ()))
        if not needs_version:
            waiting = [*(self.earlier.busy if self.earlier else skipped_at_once(self.run_plan)), *waiting]
        if waiting:
            return {"reason": "held", "detail": f"it goes last, after {_text.join_names(waiting, 3)}", "step": None}
        is_tried = self.commit in _commits.running(self.survey).values() or not self.earlier and self.run_plan["waves"]
        if not is_tried:
            return {"reason": "skipped", "detail": "no node runs the commit yet", "step": None}
        return found

    def _role_obstacle(self) -> MacObstacle | None:
        """Return why the Mac's role would add a leader to another one, or leave none."""
        name, leader, survey = self.name, self.leader, self.survey
        if survey.older_file and self.source["node"] is None:
            detail = "the nodes have a newer hosts file (HOSTS_FILE_OLDER), so its role is unknown"
            return obstacle(
                detail, "Check the cluster, which prints the command that fetches that file", _catalogue.DIAGNOSE
            )
        if not (self.hands_over and leader):
            return None
        if leader != name and self.request.is_alone and not (leader in survey.changeable and leader in survey.working):
            detail = f"it would stop leading, but {leader} can't take over now"
            advice = f"Choose another leader, or repair {leader} with this command and then repeat the run"
            return obstacle(detail, advice, _catalogue.STABILIZE.limited_to(leader))
        if self.moves:
            return None
        effect = f"it would lead beside {self.hands_over}" if leader == name else "the cluster would have no leader"
        advice = f"To make {leader} the leader, run this"
        return obstacle(f"the hosts file prefers {leader}, so {effect}", advice, _mac_commands.set_leader(name, leader))

    def _voter_obstacle(self) -> MacObstacle | None:
        voters, alive = self.survey.voters, self.run_plan["before"]["state"]["quorum"]["alive_ids"]
        started = () if self.earlier else _started_before_mac(self.run_plan)
        is_first_leader = self.leader == self.name and not self.survey.leaders
        needed = VOTERS_BESIDE_FIRST_LEADER if is_first_leader else voters_needed(self.run_plan, self.name)
        if self.name not in voters or guard.has_enough_voters(self.name, [*alive, *started], [voters], needed):
            return None
        step = _work_limits.step_for_voters(self.survey, [self.name, *alive, *started])
        return {"reason": "skipped", "detail": "it is a voter, and too few other voters are up", "step": step}


def _started_before_mac(run_plan: RunPlan) -> list[str]:
    """Return the stopped nodes that the run starts before the Mac's turn."""
    started: list[str] = []
    handover = run_plan.get("mac_handover")
    for wave in run_plan["waves"] if handover is None or handover["after"] else ():
        started += [name for name in wave if name in run_plan["before"]["work"]["down"]]
        if handover and handover["after"] in wave:
            break
    return started


def _clusters_hosts_file(survey: Survey) -> tuple[HostsSource, str | None]:
    """Return where the cluster's hosts file is, and its preferred leader. The voters may have a newer one."""
    copies = {name: node["hosts_file"] for name, node in survey.observations.items() if node["hosts_file"]["exists"]}
    digest, modified = survey.inputs.saved or ("", 0.0)
    node, preferred = None, survey.cluster["preferred_leader"]
    newer = [name for name in survey.voters if name in copies and copies[name]["sha256"] != digest]
    if survey.older_file and newer:
        node = max(newer, key=lambda name: copies[name]["modified"] or 0.0)
        digest, preferred = str(copies[node]["sha256"]), copies[node]["preferred_leader"]
    # With the date of the equal copies, gossip neither spreads the Mac's file nor replaces it.
    dates = [copy["modified"] or 0.0 for copy in copies.values() if copy["sha256"] == digest or survey.mac_move]
    path = copies[node]["path"] if node else survey.cluster["source"]
    return {"node": node, "path": str(path), "digest": digest, "modified": max([modified, *dates])}, preferred


def due(run_plan: RunPlan) -> str | None:
    """Return the Mac that the run restarts."""
    return next((name for name, mac in run_plan.get("macs", {}).items() if mac["reason"] and not mac["obstacle"]), None)


def awaited_by_voters(run_plan: RunPlan) -> str | None:
    """Return the stopped Mac that has to go first instead of last, because it votes, and other voters are skipped.

    The Mac still goes last if it needs what the nodes get in this run: their code, or their hosts file.
    """
    name = due(run_plan)
    if name is None or "mac_handover" in run_plan or name not in run_plan["voters"]:
        return None
    mac = run_plan["macs"][name]
    follows_nodes = mac["commit"] or mac["hosts_source"]["node"] or run_plan["changes_workers"]
    skips_voters = not run_plan["refused"].keys().isdisjoint(run_plan["voters"])
    return name if mac["pid"] is None and skips_voters and not follows_nodes else None


def with_macs(run_plan: RunPlan, macs: dict[str, MacPlan], request: MacRequest, survey: Survey) -> RunPlan:
    """Add the Macs to the run plan, with the results that a restart of the leader puts at risk."""
    run_plan = {**run_plan, "macs": macs}
    if name := due(run_plan):
        mac = macs[name]
        if leader := leader_before_mac(run_plan):
            run_plan["mac_handover"] = {**run_plan["mac_handover"], "follows": leader, "is_stopped": not mac["pid"]}
        if mac["led"] or mac["hands_over"]:
            run_plan = _job_risks.with_leader_restart(run_plan, survey, changes_leader=bool(mac["hands_over"]))
        return run_plan
    obstacles = {name: mac["obstacle"] for name, mac in macs.items() if mac["obstacle"]}
    if not ((request.is_alone or survey.mac_move) and obstacles) or survey.inputs.final:
        return run_plan
    refusals = [f"{name} is not restarted: {found['detail']}." for name, found in obstacles.items()]
    step = next(iter(obstacles.values()))["step"]
    return {**_run_plan.without_work(run_plan), "refusals": refusals, "required_step": step}


def steps(mac: MacPlan) -> list[str]:
    """Return what the run would do, in the words of a report."""
    role = "" if mac["leader"] is None else f", with {mac['leader']} as the leader"
    moves = mac["commit"] and mac["head"] and mac["head"] != mac["commit"]
    code = [f"moved its checkout from {str(mac['head'])[:7]} to {str(mac['commit'])[:7]}"] if moves else []
    return [*code, f"{'restarted' if mac['pid'] else 'started'} the orchestrator{role}"]


def lines(run_plan: RunPlan) -> list[str]:
    """Return the plan's lines about the Macs."""
    texts = []
    for name, mac in run_plan.get("macs", {}).items() if not run_plan.get("refusals") else ():
        if mac["obstacle"]:
            texts.append(f"skipped  {name}: {_text.one_line(mac['obstacle']['detail'])}")
        elif mac["reason"]:
            role = {name: " as the leader", None: ""}.get(mac["leader"], f" as a follower of {mac['leader']}")
            verb = "restart" if mac["pid"] else "start"
            label, when = _place(run_plan)
            if followed := first_followed_by_mac(run_plan):
                texts.append(f"first    start {name} as a follower of {followed}")
                verb = "restart"
            texts.append(f"{label:<8} {verb} {name}{role}{when}, {mac['reason']}")
            if mac["commit"] and mac["head"] and mac["head"] != mac["commit"]:
                texts.append(f"code     {name}: from {_request.short(mac['head'])} to {_request.short(mac['commit'])}")
            if mac["hosts_source"]["node"]:
                texts.append(f"hosts    {name} gets the newer hosts file of {mac['hosts_source']['node']}")
            if not run_plan["act"]:
                texts += _job_text.lines({}, 0.0, run_plan["at_risk"])
    return texts


def _place(run_plan: RunPlan) -> tuple[str, str]:
    """Return the label of the Mac's line in the plan, and the words about its place among the waves."""
    if "mac_handover" not in run_plan:
        return "last" if run_plan["act"] else "plan", ""
    after = run_plan["mac_handover"]["after"]
    return ("then", f" right after {after}") if after else ("first", "")
