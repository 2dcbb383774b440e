# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one thing to do after a run. Pure."""

from __future__ import annotations

import shlex
import typing as t

from .._base import _text
from .._findings import _catalogue
from ._picture import checked_none, quorum_status
from ._report import CLUSTER, Group, grouped
from ._shapes import Report, Run

# With one of these, a node stays out of the cluster however often it is restarted.
KEEP_OUT = (
    "DISK_LOW",
    "IMPORTS_BROKEN",
    "OVERLAY_KEY_EXPIRED",
    "OVERLAY_NOT_APPROVED",
    "OVERLAY_OFFLINE",
    "OVERLAY_STOPPED",
    "PORT_TAKEN",
    "SEEDS_UNREACHABLE",
)
# Stages of a run that need no node to be configured or restarted.
WITHOUT_RESTART = (_catalogue.FILE, _catalogue.OVERLAY, _catalogue.LEADER)


class Step(t.NamedTuple):
    """Why, and the whole command; empty where none helps."""

    why: str
    command: str = ""


def next_step(report: Report) -> Step:
    """The one thing to do next. Its command goes to the same cluster as this run: with its inventory and variables."""
    step, given = _step(report), report["run"].get("given")
    return step._replace(command=f"{step.command} {given}") if given and step.command.startswith("ansible") else step


def _step(report: Report) -> Step:
    """The step of the first condition that holds; the most urgent ones come first."""
    run, after, now = report["run"], report["after"], _Situation(report)
    if run.get("plan_moved"):
        return Step("Make a new plan", "ansible-playbook ringrift.p2p.plan")
    if run.get("other_run"):
        return Step(f"Wait for {run['other_run']} to finish, then run this again", again(run))
    outage = now.outage()
    if outage:
        return _by_hand(outage)
    if report["reached"]:
        if not after["leader_agreed"] and not run["rollback"]:
            return Step("Repair the other workers, then the voters (see docs/operating.md)", _catalogue.STABILIZE)
        if now.has("NOT_STARTED"):
            return now.step_of("NOT_STARTED")
        if after["connected"] < after["expected"]:
            return Step("Check the other nodes", _catalogue.DIAGNOSE)
        if now.for_people:
            return _by_hand(now.for_people[0])
        # After a repair or a rollback, the operator has just chosen what to change.
        if now.has("UNPROTECTED") and run["diagnose_only"]:
            return Step("Let the nodes recover from crashes and hangs by themselves", _catalogue.PROTECT)
        return Step("nothing")
    # Something keeps every run from its aim.
    if now.has("PAUSED"):
        return now.step_of("PAUSED")
    # Only a person can bring the majority back. If no voter can be reached at all, that comes first.
    at_risk = any(group["code"] == "QUORUM_AT_RISK" for group in now.for_people)
    if at_risk and (after["connected"] > 0 or not now.has("UNREACHABLE")):
        return now.step_of("QUORUM_AT_RISK")
    if checked_none(after) and (now.has("UNREACHABLE") or now.has("CONTROLLER_OFFLINE")):
        return now.step_of("UNREACHABLE" if now.has("UNREACHABLE") else "CONTROLLER_OFFLINE")
    if run["check_mode"]:
        if run.get("refused") or (report["stopped"] and not report["changes"]):
            return Step("Fix the problems above, then check again", f"{again({**run, 'plan': ''})} --check --diff")
        if run.get("recovers"):
            return Step("If you accept what may be lost, run", again(run))
    if run.get("refused"):
        return Step("Fix the problems above, then run this again", again(run))
    if (run["diagnose_only"] or run["check_mode"]) and now.has_work and now.repaired:
        first = now.before_a_repair()
        return (
            _by_hand(now.cause_of(first))
            if first
            else Step("Repair the cluster", again({**run, "diagnose_only": False}))
        )
    # The run tried, or there was nothing that it could do.
    worst = now.worst()
    if worst:
        return _by_hand(now.cause_of(worst))
    if now.has("STARTING") and not now.has_work:
        return Step(
            "Some nodes are still starting. Check again in a few minutes", again({**run, "diagnose_only": True})
        )
    return Step("Fix the problems above, then run this again to finish the remaining work", again(run))


class _Situation:
    """What is left after a run, and who can end it."""

    def __init__(self, report: Report) -> None:
        groups = [group for group in grouped(report["after"]) if not group["muted"]]
        ended = {name for group in groups if group["code"] == "MACHINE_GONE" for name in group["nodes"]}
        # Nobody looks for the way to a machine that has ended.
        self.groups = [
            group for group in groups if group["code"] != "UNREACHABLE" or not ended.issuperset(group["nodes"])
        ]
        self.quorum_lost = quorum_status(report["after"]) == "failed"
        self.repaired = [group for group in self.groups if group["repair"]]
        self.for_people = [
            group for group in self.groups if not group["repair"] and group["severity"] not in ("low", "info")
        ]
        # What a run would have to work on may be out of reach.
        without_restart = any(group["repair"] in WITHOUT_RESTART for group in self.repaired)
        self.has_work = without_restart or any(report["work"].values())

    def has(self, code: str) -> bool:
        return any(group["code"] == code for group in self.groups)

    def outage(self) -> Group | None:
        """Return the finding in the headline, if it has its own command and nothing must be resolved before it."""
        if self.quorum_lost or self.has("PAUSED"):
            return None
        return next((group for group in self.for_people if group["severity"] == "critical" and group["headline"]), None)

    def step_of(self, code: str) -> Step:
        """The step that ends the first findings with this code. If something else keeps their nodes out, that of it."""
        return _by_hand(self.cause_of(next(group for group in self.groups if group["code"] == code)))

    def cause_of(self, group: Group) -> Group:
        """Return the finding that keeps the nodes of this group disconnected, or else the group itself."""
        causes = (other for other in self.for_people if other["code"] in KEEP_OUT)
        return next((other for other in causes if set(group["nodes"]) & set(other["out"])), group)

    def before_a_repair(self) -> Group | None:
        """What a person has to end first: it is graver than all that a run repairs, or keeps all of those nodes out."""
        gravest = min(_severity(group) for group in self.repaired)
        nodes = {name for group in self.repaired for name in group["nodes"]}
        for group in self.for_people:
            keeps_out = group["code"] in KEEP_OUT and group["severity"] in ("critical", "high")
            if _severity(group) < gravest or (keeps_out and nodes <= set(group["out"])):
                return group
        return None

    def worst(self) -> Group | None:
        """The worst findings, if running again would change nothing about them.

        Light ones on connected nodes can't be the reason why the run has not reached its aim.
        """
        first = next(iter(self.groups), None)
        idle = first and first["repair"] == _catalogue.CONFIGURE and not self.has_work
        counts = first in self.for_people and (first["severity"] in ("critical", "high") or first["out"])
        return first if counts or idle else None


def _severity(group: Group) -> int:
    return _catalogue.SEVERITIES.index(group["severity"])


def _by_hand(group: Group) -> Step:
    where = "" if group["nodes"] == [CLUSTER] else f" on {_text.names(group['nodes'], 3)}"
    return Step(f"{group['code']}{where}: {_text.one_line(group['remedy'])}", group["first"])


def again(run: Run) -> str:
    """The command of a run, without check mode."""
    kinds = {
        "diagnose": run["diagnose_only"],
        "rollback": run["rollback"],
        "recover": run.get("recovers"),
        "protect": run.get("protects"),
    }
    playbook = next((playbook for playbook, applies in kinds.items() if applies), "stabilize")
    words = ["ansible-playbook", f"ringrift.p2p.{playbook}"]
    words += ["-l", run["limit"]] if run["limit"] else []
    options = {
        "p2p_plan": run.get("plan"),
        "p2p_survivors": run.get("survivors"),
        "p2p_gone": run.get("gone"),
        "p2p_leader": run.get("leader"),
    }
    for name, value in options.items():
        words += ["-e", f"{name}={value}"] if value else []
    return shlex.join(words)
