# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The types with which plans and reports describe jobs."""

import typing as t

from ...module_utils._service.busy import Harm, JobKind

# No training is at risk; only one that starts after the plan is; or some are, or may be.
TrainingRisk = t.Literal["none", "if_started", "possible"]
# `unknown` stands for jobs that could not be checked, and `new` for any job that starts during the run.
ResultKind = t.Literal["training", "gauntlet", "export", "other", "selfplay", "unknown", "new"]


class HarmedJob(t.TypedDict):
    """A job that a restart of its node harms."""

    kind: t.Annotated[JobKind, "handover: a training has ended, and its model is being delivered"]
    seconds: t.Annotated[float | None, "how long it has run; null: unknown"]
    harm: t.Annotated[Harm, "what the restart does to it"]


class JobAtRisk(t.TypedDict):
    """A job other than self-play whose result a run may lose."""

    kind: t.Annotated[t.Literal[JobKind, "unknown"], "unknown: the node's jobs could not be checked"]
    seconds: t.Annotated[float | None, "how long it has run; null: unknown"]
    harm: t.Annotated[t.Literal[Harm, "new_leader", "leader_restart"], "the last two: its report may not arrive"]


class DelayedNode(t.TypedDict):
    """A node whose jobs delay its restart."""

    jobs: list[HarmedJob]
    outcome: t.Annotated[t.Literal["planned", "waited", "skipped"], "planned: a forecast; waited: the jobs have ended"]
    waited: t.Annotated[float, "seconds that the run has waited for it"]


class ReportedJobs(t.TypedDict):
    """What the run's restarts mean for jobs."""

    delayed: t.NotRequired[t.Annotated[dict[str, DelayedNode], "the nodes that it waits for or skips, for their jobs"]]
    at_risk: t.NotRequired[t.Annotated[dict[str, list[JobAtRisk]], "node: the results that the plan has put at risk"]]
    lost: t.NotRequired[t.Annotated[dict[str, list[HarmedJob]], "node: the jobs given up, other than self-play"]]
    training_risk: t.NotRequired[t.Annotated[TrainingRisk, "if_started: only for a training that starts later"]]
