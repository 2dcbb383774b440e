# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What all parts of the trainings' plan read, and the plan that they write. Pure."""

from ...._base import _text
from ...._desired._types import NodeSettings
from ...._diagnosis import _activity
from ...._diagnosis.work import _free_machines
from ...._findings import _findings
from ...._findings._advice import ObstacleName
from ...._findings._catalogue import Cause
from ...._findings._findings import Finding
from ...._records._training_types import TrainingPlan
from ...._records._types import RemainingReason
from .._desired_cluster import DesiredCluster
from .._survey import Survey


class Planning:
    """The planning of all declared trainings in one check."""

    def __init__(self, survey: Survey, desired: DesiredCluster, unrestarted: frozenset[str]) -> None:
        self.survey, self.desired, self.saved = survey, desired, survey.inputs.trainings
        self.roster, self._unrestarted = survey.roster, unrestarted
        self.checked, self.holders, self.declared = (
            self.roster.machines.checked,
            self.roster.holders,
            self.roster.declared,
        )
        self.gives_up_iterations = survey.settings["p2p_busy"] == "restart"
        # A run may stop a machine that has lost its training, put a training on a machine, or give one a new entry.
        self.may_act = not (survey.repairs.is_partial or survey.inputs.only_macs)
        self.may_place = self.may_act and (survey.traits.installs or survey.traits.only_diagnoses)
        self.may_change = self.may_place or (self.may_act and survey.traits.changes_trainings)
        # Without a cluster, an update or its undo has no other purpose, so each training has to get its commit.
        self.must_change = self.may_place or (self.may_change and not survey.has_cluster)
        self.plan = TrainingPlan(
            stops={},
            starts={},
            schedule=None,
            commits={},
            tasks={},
            variables={},
            lines=[],
            effects=[],
            remaining={},
            refusals=[],
            has_edited_loop=survey.inputs.has_edited_loop,
        )
        self.findings: list[Finding] = []

    # --- the nodes ---

    def is_named(self, node: str) -> bool:
        """Return whether the operator has asked for a repair of this very node."""
        return node in self.roster.machines.named

    def is_managed(self, node: str) -> bool:
        """Return whether a name is that of a member which runs can change."""
        return node in self.roster.machines.managed

    def was_unused(self, node: str) -> bool:
        """Return whether a machine that can't be checked had no work when a check last reached it."""
        survey = self.survey
        earlier = survey.inputs.activity or _activity.empty()
        is_unused = _free_machines.was_unused(survey.cluster["hosts"][node], self.roster.summary, earlier)
        return is_unused and not survey.has_cluster

    def why_untouchable(self, node: str) -> str | None:
        """Return why this run can't change a managed member."""
        if node not in self.survey.scope:
            return f"{node} is outside the limit"
        if node in self.survey.in_maintenance:
            return f"{node} is in maintenance"
        return None if self.roster.is_known(node) and node in self.survey.changeable else f"{node} can't be checked"

    def restarts_first(self, node: str) -> bool:
        """Return whether the run restarts a node's orchestrator before a training starts. Its last check decides."""
        return self.may_place and not self.survey.inputs.final and node not in self._unrestarted

    def settings_of(self, node: str) -> NodeSettings | None:
        """Return the settings of a node that can run a training now."""
        if node in self.desired.not_installed:
            return self.desired.not_installed[node].only_trains
        return self.desired.nodes[node].settings if node in self.desired.nodes else None

    # --- the output ---

    def add_line(self, name: str, text: str) -> None:
        """Add a line about a training to the printed plan."""
        self.plan["lines"].append(_text.printable(f"train    {name}: {text}", lines=False))

    def add_remaining(self, node: str, reason: RemainingReason, detail: str) -> None:
        """Record that the request is not fulfilled on a node. Its first reason counts."""
        self.plan["remaining"].setdefault(node, {"reason": reason, "detail": _text.one_line(detail)})

    def report(
        self, node: str | None, text: str, obstacle: ObstacleName, is_down: bool = False, name: str = ""
    ) -> None:
        """Add a finding within the limit. `is_down` means that the training `name` should run, and runs nowhere."""
        cause: Cause = "TRAINING_LOOP.stopped" if is_down else "TRAINING_LOOP.differs"
        if node is None or node in self.survey.scope:
            self.findings.append(_findings.with_obstacle(_findings.make(cause, node, [text]), obstacle, {"name": name}))
