# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Defines when a node is busy. The diagnosis, the plan, check mode and the gate all use these rules. Pure.

A restart harms a job in one of two ways. It kills the job, unless the keeper holds it. Or the job's result is lost,
because only the orchestrator that has started a training or a gauntlet delivers the result.
"""

from __future__ import annotations

import typing as t

# `handover` is the time between a training's end and the report of its model.
JobKind = t.Literal["selfplay", "gauntlet", "export", "training", "handover", "other"]
# A job is the child of an `orchestrator`, or is `internal` to it. After its orchestrator has exited, the `keeper` or
# `init` holds it. A `user` has started it in a session, such as one of tmux. `nobody` waits for a training that the
# orchestrator has abandoned or the leader has pushed, although it is still the orchestrator's child.
Holder = t.Literal["orchestrator", "internal", "keeper", "init", "user", "nobody"]
Harm = t.Literal["killed", "result_lost"]
BusyPolicy = t.Literal["wait", "keep_trainings", "leave", "restart"]
# These wait for the jobs that they don't give up.
WAITING_POLICIES: tuple[BusyPolicy, ...] = ("wait", "keep_trainings")
_DELIVERED_KINDS: tuple[JobKind, ...] = ("training", "gauntlet", "handover")


class Work(t.TypedDict):
    """One job on a node."""

    kind: JobKind
    holder: Holder
    # It has run for this long, if that is known.
    seconds: float | None
    # Its command line mentions self-play, but its name does not rule out a training.
    may_train: bool


class HarmedWork(t.TypedDict):
    """A job, and what a restart does to it."""

    kind: JobKind
    seconds: float | None
    harm: Harm


def needs_orchestrator(work: Work) -> bool:
    """Return whether only the running orchestrator can deliver the job's result."""
    return work["holder"] == "internal" or (work["holder"] == "orchestrator" and work["kind"] in _DELIVERED_KINDS)


def harm_to(work: Work, by_keeper: bool) -> Harm | None:
    """Return what a restart does to a job. `by_keeper` is set if a keeper that can stay runs all orchestrators."""
    if work["holder"] == "user":
        return None
    # After a restart, RingRift's software forgets its self-play, and kills what is older than 15 minutes.
    survives = by_keeper and work["kind"] != "selfplay" and work["holder"] != "init"
    if not survives and work["holder"] != "internal":
        return "killed"
    return "result_lost" if needs_orchestrator(work) else None


def harmed(running: t.Iterable[Work], by_keeper: bool) -> list[HarmedWork]:
    """Return the jobs that a restart harms. One that may train does not count as self-play."""
    result: list[HarmedWork] = []
    for work in running:
        harm = harm_to(work, by_keeper)
        kind: JobKind = "other" if work["kind"] == "selfplay" and work["may_train"] else work["kind"]
        if harm:
            result.append({"kind": kind, "seconds": work["seconds"], "harm": harm})
    return result


def delays(work: HarmedWork, policy: BusyPolicy, is_urgent: bool = False) -> bool:
    """Return whether a job delays a restart. An urgent restart gives up results, but kills no more than any other."""
    if policy == "restart" or (policy == "keep_trainings" and work["kind"] == "selfplay"):
        return False
    return work["harm"] == "killed" or not is_urgent


def waits(policy: BusyPolicy, seconds: float) -> bool:
    """Return whether a run waits for a busy node. Otherwise, it skips the node at once."""
    return policy in WAITING_POLICIES and seconds > 0


def count(jobs: t.Iterable[HarmedWork]) -> dict[str, int]:
    """Return the number of jobs of each kind, trainings first."""
    kinds = sorted((work["kind"] for work in jobs), reverse=True)
    return {kind: kinds.count(kind) for kind in kinds}
