# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How far a training loop has come, and when it will end. Pure."""

import posixpath
import typing as t

from ...module_utils._node import training_services
from ...module_utils._observation.schema import Observation, TrainingService, WorkFolder
from ...module_utils._ringrift import layout, metrics
from . import _phases, _services
from ._phases import Phase
from ._training_record import TrainingRecord

# An iteration takes from minutes to a day, so fewer than these say nothing about the end.
MIN_ITERATIONS = 3
# A loop that nothing is going to start is shown for this long after its last iteration.
SHOWN_SECONDS = 86400.0
# What a loop does after it has reported a stage.
_STAGES = {
    "selfplay_started": "self-play",
    "selfplay_done": "training",
    "training_done": "evaluation",
    "evaluation_started": "evaluation",
}


class Results(t.TypedDict):
    """What a loop's metrics show. None is unknown."""

    finished: t.Annotated[int | None, "its last finished iteration"]
    rating: t.Annotated[float | None, "the loop's own estimate, in Elo"]
    promotions: int | None
    promoted_in: t.Annotated[int | None, "the iteration of the last promotion"]
    promoted_at: t.Annotated[float | None, "epoch seconds"]
    hours: t.Annotated[float | None, "the time that its finished iterations have taken"]


class LoopProgress(Results):
    """The figures of a training loop. None is unknown."""

    name: t.Annotated[str, "the name of a declared training, or else of the work folder"]
    path: str
    is_declared: bool
    phase: Phase
    iteration: t.Annotated[int | None, "the iteration that it works on, or else its last finished one"]
    target: t.Annotated[int | None, "the iteration after which it ends"]
    stage: t.Annotated[str | None, "only while it works on an iteration"]
    ends_at: t.Annotated[float | None, "a rough estimate in epoch seconds, from the mean of its iterations"]


def shown_loops(observation: Observation, record: TrainingRecord | None = None) -> list[LoopProgress]:
    """Return the figures of a node's loops, without those that have ended long ago. `record` is its training's."""
    now = observation["time"]
    loops = ((service, service["work"]) for service in observation["services"])
    return [of(service, work, now, record) for service, work in loops if work and is_current(service, work, now)]


def is_current(service: TrainingService, work: WorkFolder, now: float) -> bool:
    """Return whether a loop runs, is meant to run, or has just ended."""
    is_wanted = service["declared"] is not None or service["is_enabled"] or service["is_active"]
    has_new_row = work["metrics_at"] is not None and now - work["metrics_at"] < SHOWN_SECONDS
    return bool(service["pid"]) or is_wanted or has_new_row


def of(service: TrainingService, work: WorkFolder, now: float, record: TrainingRecord | None = None) -> LoopProgress:
    """Return the figures of a loop."""
    declared, phase, target = service["declared"], _phase(service), _target(service, work)
    if declared and record:
        phase, target = record["phase"], record["target"]
    is_working = bool(service["pid"]) and phase in ("running", "stopping") and work["iteration"] is not None
    return {
        **results(work["finished"], work["summary"]),
        "name": declared["entry"]["name"] if declared else posixpath.basename(work["path"]),
        "path": work["path"],
        "is_declared": declared is not None,
        "phase": phase,
        "iteration": work["iteration"] if is_working else work["finished"],
        "target": target,
        "stage": stage_of(work) if is_working else None,
        "ends_at": _end(service, work, target, now) if phase == "running" and target else None,
    }


def results(finished: int | None, summary: metrics.Summary | None) -> Results:
    """Return what metrics with this last iteration show."""
    summary = summary or metrics.summarize([])
    return {
        "finished": finished,
        "rating": summary["rating"],
        "promotions": summary["promotions"],
        "promoted_in": summary["promoted_in"],
        "promoted_at": summary["promoted_at"],
        "hours": round(summary["seconds"] / 3600, 2) if summary["timed_rows"] else None,
    }


def describe_results(results: Results) -> str:
    """Return a text such as `rating 1623, last promotion in iteration 9, 41 h of training`."""
    parts = []
    if results["rating"] is not None:
        parts.append(f"rating {results['rating']:.0f}")
    if results["promoted_in"] is not None:
        parts.append(f"last promotion in iteration {results['promoted_in']}")
    elif results["promotions"] == 0:
        parts.append("no promotion")
    if (hours := results["hours"]) is not None:
        parts.append(f"{_rough_duration(hours)} of training")
    return ", ".join(parts)


def _rough_duration(hours: float) -> str:
    if hours < 1:
        return f"{max(1, round(hours * 60))} min"
    return f"{round(hours, 1 if hours < 10 else 0):g} h"


def stage_of(work: WorkFolder) -> str | None:
    """Return what a running loop does at the moment."""
    return _STAGES.get(work["stage"] or "", work["stage"])


def _phase(service: TrainingService) -> Phase:
    if service["declared"]:
        return _phases.of(service)
    if _services.is_running(service):
        return "running"
    return "finished" if _services.has_finished(service) else "stopped"


def _target(service: TrainingService, work: WorkFolder) -> int | None:
    """Return a loop's last iteration. Its option counts from where its process has resumed."""
    if service["declared"]:
        return service["declared"]["entry"]["iterations"]
    count = training_services.options_of(work["command"]).get(layout.ITERATIONS_OPTION, str(layout.ITERATIONS))
    if work["resumed_after"] is None or not count.isdecimal() or len(count) > 9:
        return None
    target = work["resumed_after"] + int(count)
    # A loop also resumes after the iterations that it has given up, and these have no row.
    return target if target >= (work["iteration"] or 0) else None


def _end(service: TrainingService, work: WorkFolder, target: int, now: float) -> float | None:
    """Estimate the end from the mean of all iterations. Their median, and the latest ones, fit real runs worse."""
    summary, finished = work["summary"], work["finished"]
    if summary is None or summary["timed_rows"] < MIN_ITERATIONS or finished is None or finished >= target:
        return None
    mean = summary["elapsed_seconds"] / summary["timed_rows"]
    began_at = max(work["metrics_at"] or now, service["started_at"] or 0.0)
    rest_of_current = max(0.0, mean - max(0.0, now - began_at))
    following = target - max(finished + 1, work["iteration"] or 0)
    return round(now + rest_of_current + max(0, following) * mean)
