# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Estimate the seconds that the parts of a run take, for its plan and for its progress. Pure."""

import typing as t

from .._base._settings import Settings
from .._records._run_types import RunPlan, canaries, first_followed_by_mac

# The interval between voters' heartbeats. The guard and a check usually take this long, unless `p2p_window` is shorter.
GUARD_SECONDS = 15.0
# How long a restart takes a node out of the cluster, measured with RingRift's orchestrator.
DEFAULT_RESTART_SECONDS = 30.0
# Rough times of an installation, and of the download of a PyTorch with CUDA. All machines work side by side.
INSTALLATION_SECONDS, PYTORCH_SECONDS = 60.0, 120.0
# Rough times of handing a running training its next version, and of the trial of one that starts.
TRAINING_CHANGE_SECONDS, TRAINING_TRIAL_SECONDS = 15.0, 60.0


def guard_seconds(settings: Settings) -> float:
    """Estimate the guard, or one check of the nodes."""
    return min(float(settings["p2p_window"]), GUARD_SECONDS)


def verification_seconds(settings: Settings) -> float:
    """Estimate the wait for a stable cluster, and the check that follows it."""
    return 2 * guard_seconds(settings) + float(settings["p2p_stable_for"])


def mac_seconds(run_plan: RunPlan, settings: Settings) -> float:
    """Estimate the Mac's restart, its soak, and their verification."""
    for mac in run_plan.get("macs", {}).values():
        if mac["reason"] and not mac["obstacle"]:
            watched = max(settings["p2p_stable_for"], settings["p2p_soak"] if mac["commit"] else 0.0)
            starts = 2 if first_followed_by_mac(run_plan) else 1
            # A restart among the waves shares their verification.
            verification = 0.0 if "mac_handover" in run_plan else verification_seconds(settings)
            return starts * DEFAULT_RESTART_SECONDS + watched + verification
    return 0.0


def training_seconds(run_plan: RunPlan, settings: Settings) -> float:
    """Estimate the work on declared trainings and the check after it, without the wait for an iteration's end."""
    trainings = run_plan.get("trainings")
    if not (trainings and (trainings["starts"] or trainings["stops"])):
        return 0.0
    has_trial = not all(start["is_running"] for start in trainings["starts"].values())
    work = INSTALLATION_SECONDS + TRAINING_TRIAL_SECONDS if has_trial else TRAINING_CHANGE_SECONDS
    return work + guard_seconds(settings)


def closing_seconds(run_plan: RunPlan, settings: Settings) -> float:
    """Estimate all that follows the last wave and its soak."""
    verification = verification_seconds(settings) if run_plan["act"] else 0.0
    return verification + mac_seconds(run_plan, settings) + training_seconds(run_plan, settings)


class Wave(t.NamedTuple):
    """Nodes that restart together, and what they wait for."""

    nodes: int
    guard_seconds: float = 0.0
    # Nobody knows when a job ends, so there is no estimate until such a wave has finished.
    waits_for_jobs: bool = False
    # The soak that begins with this wave. All later waves wait for the first soak, and only voters for a later one.
    soak_seconds: float = 0.0
    has_voter: bool = False


def waves(run_plan: RunPlan, order: t.Iterable[t.Sequence[str]]) -> list[Wave]:
    """Describe the waves of a run plan, in this order."""
    guarded, soaking = set(run_plan["voters"]) - set(run_plan["before"]["work"]["down"]), set(canaries(run_plan))
    voters = {*run_plan["voters"], run_plan["before"]["state"]["leader"]}
    return [
        Wave(
            nodes=len(names),
            guard_seconds=0.0 if guarded.isdisjoint(names) else GUARD_SECONDS,
            waits_for_jobs=bool(run_plan["job_wait"]) and not run_plan["later"].keys().isdisjoint(names),
            soak_seconds=0.0 if soaking.isdisjoint(names) else run_plan["soak_seconds"],
            has_voter=not voters.isdisjoint(names),
        )
        for names in order
    ]


def next_start(planned: t.Sequence[Wave], ends: t.Sequence[float], since: float) -> float:
    """Return when the next wave may begin, if the earlier ones have these `ends`. The verification follows the last."""
    soaks = [end + wave.soak_seconds for wave, end in zip(planned, ends) if wave.soak_seconds]
    is_worker_wave = len(ends) < len(planned) and not planned[len(ends)].has_voter
    return max([since, *ends, *(soaks[:1] if is_worker_wave else soaks)])
