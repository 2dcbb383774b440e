# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sort the findings that remain after a run by whether a run or the operator can resolve them. Pure."""

import typing as t

from .._findings import _catalogue
from .._findings._catalogue import SEVERE, Cause, Code, Trait
from .._records._types import Report
from ._report import FindingGroup, grouped, has_work
from ._snapshot import quorum_status
from ._verdict import STANDING_RISKS

# Repairs that need no node to be configured or restarted.
_REPAIRS_WITHOUT_RESTART: tuple[_catalogue.Stage, ...] = ("hosts file", "overlay", "leader", "models")
_SPLIT: tuple[Code, ...] = ("LEADER_DISAGREEMENT", "LEADER_FORCED", "LEADER_UNMANAGED")
_RETURNED_MAC: tuple[Cause, ...] = ("LEADER_UNMANAGED.mac", "MAC_WAITING")


class OpenFindings:
    """The groups of findings that may be the next step, the most urgent first."""

    def __init__(self, report: Report) -> None:
        """Sort the findings of the run's last check."""
        groups, nodes = grouped(report["after"]), report["after"]["nodes"]
        # A mute silences the alert, but no repair can end this split.
        self.second_mac = next((group for group in groups if group["cause_name"] in _RETURNED_MAC), None)
        self.leaders = [name for name, node in nodes.items() if node.get("acts_as_leader")]
        self.is_split = len(self.leaders) > 1 or any(group["code"] in _SPLIT for group in groups)
        groups = [group for group in groups if not group["muted"] and _needs_step(group)]
        gone = {name for group in groups if group["code"] == "MACHINE_GONE" for name in group["nodes"]}
        # A machine that no longer exists does not need to be made reachable.
        self.groups = [
            group for group in groups if group["code"] != "UNREACHABLE" or not gone.issuperset(group["nodes"])
        ]
        self.repairable = [group for group in self.groups if group["repair"]]
        manual = [group for group in self.groups if not group["repair"] and not is_standing(group)]
        self.manual = [group for group in manual if group["severity"] not in ("low", "info")]
        self.severe = [group for group in self.manual if group["severity"] in SEVERE]
        self.risks = [group for group in self.groups if group["code"] in STANDING_RISKS]
        self.refused_work = next((group for group in self.manual if group["cause_name"] == "NO_WORK.refused"), None)
        self.protected_in_place = self.of_causes("UNPROTECTED.no_keeper")
        self.protected_by_run = [group for group in self.of_code("UNPROTECTED") if group not in self.protected_in_place]
        # The nodes that a run would have to repair may be unreachable.
        without_restart = any(group["repair"] in _REPAIRS_WITHOUT_RESTART for group in self.repairable)
        self.has_work = without_restart or has_work(report)
        # The finding in the headline. A change with which nodes keep crashing also explains a lost quorum or leader.
        outages = [group for group in self.manual if group["severity"] == "critical" and group["headline"]]
        crashes = [group for group in outages if group["code"] == "RESTART_LOOP"]
        self.outage = next(iter(crashes if crashes or quorum_status(report["after"]) == "failed" else outages), None)
        # What a controller without Tailscale sees of the leader and the voters follows from that.
        self.outage = next(iter(self.of_causes("OVERLAY_DOWN.controller")), self.outage)

    def of_code(self, code: Code) -> list[FindingGroup]:
        """Return the groups with this code."""
        return [group for group in self.groups if group["code"] == code]

    def of_causes(self, *causes: Cause) -> list[FindingGroup]:
        """Return the groups with one of these causes."""
        return [group for group in self.groups if group["cause_name"] in causes]

    def cause_behind(self, code: Code) -> FindingGroup | None:
        """Return the first group with this code, or the finding that causes it."""
        return self._first_cause(self.of_code(code))

    def severe_on(self, nodes: t.Collection[str]) -> FindingGroup | None:
        """Return the cause of the first severe finding on these nodes that needs the operator."""
        return self._first_cause(group for group in self.severe if set(nodes).intersection(group["nodes"]))

    def _first_cause(self, groups: t.Iterable[FindingGroup]) -> FindingGroup | None:
        """Return the finding that keeps the nodes of the first group disconnected, or else that group."""
        group = next(iter(groups), None)
        causes = (other for other in self.manual if _catalogue.prevents_joining(other["cause_name"]))
        return next((other for other in causes if group and set(group["nodes"]) & set(other["out"])), group)

    def blocking_repair(self, is_preview: bool) -> FindingGroup | None:
        """Return the findings that the operator has to resolve before a repair.

        They are more severe than everything that a run repairs, or keep all nodes that it would repair disconnected.
        After a preview, only the latter count, because the operator has chosen to repair.
        """
        most_severe = min(map(_severity_rank, self.repairable))
        # Quorum only returns with the nodes.
        repairs = [group for group in self.repairable if group["code"] not in Trait.QUORUM.codes] or self.repairable
        nodes = {name for group in repairs for name in group["nodes"]}

        def blocks(group: FindingGroup) -> bool:
            is_worse = _severity_rank(group) < most_severe and not is_preview
            return is_worse or (_catalogue.prevents_joining(group["cause_name"]) and nodes <= set(group["out"]))

        return self._first_cause(filter(blocks, self.manual))

    def worst(self, unrelated: t.Collection[str]) -> FindingGroup | None:
        """Return the most severe findings that are not only about `unrelated` nodes, if no run would change them.

        Minor findings on connected nodes can't be the reason why the run has not reached its goal.
        """
        first = next((group for group in self.groups if not set(group["nodes"]).issubset(unrelated)), None)
        if first is None:
            return None
        has_no_work = first["repair"] == "configure" and not self.has_work
        is_relevant = first in self.manual and (first["severity"] in SEVERE or first["out"])
        return self._first_cause([first]) if is_relevant or has_no_work else None


def is_standing(group: FindingGroup) -> bool:
    """Return whether a group only waits for the operator's decision, and so never displaces another step."""
    return group["code"] in STANDING_RISKS or group["cause_name"] == "NO_WORK.switched_off"


def _needs_step(group: FindingGroup) -> bool:
    """Return whether a group may be the next step. A past event outlasts its remedy, and would hide all later steps."""
    is_severe_news = group["severity"] in SEVERE and group["new"] > 0
    return is_severe_news or not _catalogue.CAUSES[group["cause_name"]].is_over


def _severity_rank(group: FindingGroup) -> int:
    return _catalogue.SEVERITIES.index(group["severity"])
