# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe the jobs that delay a run, and the results that it puts at risk. Pure."""

import collections
import typing as t

from .._base import _text
from .._records._job_types import HarmedJob, JobAtRisk, ReportedJobs, TrainingRisk
from . import _console

Jobs = t.Sequence[HarmedJob | JobAtRisk]
# The words for one job of each kind, and for several. The most valuable kinds come first.
_NOUNS = {
    "training": ("a training", "{} trainings"),
    "handover": ("the hand-over of a model", "the hand-over of {} models"),
    "gauntlet": ("a gauntlet", "{} gauntlets"),
    "export": ("an export", "{} exports"),
    "other": ("a job", "{} jobs"),
    "selfplay": ("self-play", "self-play"),
    "unknown": ("jobs that could not be checked", "jobs that could not be checked"),
}
_CONSEQUENCES = {
    "killed": "the restart may kill this work",
    "result_lost": "after the restart, nobody delivers the result",
    "new_leader": "the new leader has not assigned this work, and may not fetch the result",
    "leader_restart": "a result that is reported while the leader restarts is not fetched",
}
# The durations of up to this many nodes are listed one by one.
MAX_DURATIONS = 3


def describe(jobs: Jobs) -> str:
    """Return `a training and self-play`."""
    counts = collections.Counter(str(job["kind"]) for job in jobs)
    return " and ".join(nouns[counts[kind] > 1].format(counts[kind]) for kind, nouns in _NOUNS.items() if counts[kind])


def _age(jobs: Jobs) -> float | None:
    """Return how long the oldest job of the most valuable kind has run."""
    kind = min((job["kind"] for job in jobs), key=list(_NOUNS).index)
    return max((job["seconds"] for job in jobs if job["kind"] == kind and job["seconds"] is not None), default=None)


def _running_for(jobs_of_nodes: t.Iterable[Jobs]) -> str:
    """Return `, running for 3 h and 40 min` for two nodes, or nothing if an age is unknown."""
    ages = list(map(_age, jobs_of_nodes))
    known = [age for age in ages if age is not None]
    if len(known) < len(ages):
        return ""
    if len(known) > MAX_DURATIONS:
        return ", running for " + " to ".join(dict.fromkeys(map(_duration, (min(known), max(known)))))
    *others, last = map(_duration, known)
    return f", running for {', '.join(others)} and {last}" if set(others) - {last} else f", running for {last}"


def _duration(seconds: float) -> str:
    return _text.format_duration(seconds).replace(" h 0 min", " h")


def by_node(jobs: t.Mapping[str, Jobs]) -> list[str]:
    """Return `gpu-{2,5}: a training, running for 3 h and 40 min` for each set of nodes with the same kinds of jobs."""
    groups = _console.group_by_text((name, describe(jobs[name])) for name in sorted(jobs, key=_text.natural_key))
    return [
        f"{_text.compact_names(names)}: {text}{_running_for(jobs[name] for name in names)}" for names, text in groups
    ]


def waiting_for(node: str, jobs: Jobs) -> str:
    """Return `waiting for a training on gpu-2, running for 3 h`."""
    return f"waiting for {describe(jobs)} on {node}{_running_for([jobs])}"


def delays(later: t.Mapping[str, Jobs], wait_seconds: float) -> list[str]:
    """Describe the nodes whose jobs delay their restart, and what the run does about that."""
    texts = _console.shortened(by_node(later), "kinds of jobs")
    if later and wait_seconds:
        texts.append(f"The run waits up to {_duration(wait_seconds)}, and then skips the nodes that are still busy.")
    return texts


def risks(at_risk: t.Mapping[str, t.Sequence[JobAtRisk]]) -> list[str]:
    """Describe each result that is at risk, and why. The list is never shortened."""
    texts = []
    for harm, consequence in _CONSEQUENCES.items():
        harmed = {name: [job for job in jobs if job["harm"] == harm] for name, jobs in at_risk.items()}
        texts += [f"{text}; {consequence}" for text in by_node({name: jobs for name, jobs in harmed.items() if jobs})]
    return texts


def lines(
    later: t.Mapping[str, Jobs], wait_seconds: float, at_risk: t.Mapping[str, t.Sequence[JobAtRisk]]
) -> list[str]:
    """Return the lines `later` and `at risk` of a plan."""
    return [*_labelled("later", delays(later, wait_seconds)), *_labelled("at risk", risks(at_risk))]


def _labelled(label: str, texts: t.Iterable[str]) -> list[str]:
    return [f"{'' if number else label:<8} {text}" for number, text in enumerate(texts)]


def assurance(risk: TrainingRisk | None) -> str:
    """Return that no training is at risk, or an empty string unless that is known to be true."""
    if risk == "if_started":
        return "no training is at risk unless it starts during the run"
    return "no training is at risk" if risk == "none" else ""


def forecast(work: ReportedJobs) -> str:
    """Return in sentences what a repair would mean for jobs. Self-play is left to the next step, which gives it up."""
    delayed = work.get("delayed", {})
    busy = [name for name, node in delayed.items() if any(job["kind"] != "selfplay" for job in node["jobs"])]
    sentences = [f"Jobs delay it on {_text.compact_names(busy)}."] if busy else []
    if work.get("at_risk"):
        sentences.append(f"It may lose the results of jobs on {_text.compact_names(work['at_risk'])}.")
    if text := assurance(work.get("training_risk")):
        sentences.append(f"{text.capitalize()}.")
    return " ".join(sentences)
