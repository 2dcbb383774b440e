# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is left to do at the end of a run, and what went wrong. Pure. `variables`: see `_waves`."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.view import StateSummary
from .._base import _changes
from .._base._results import HealthResult
from .._report._run_shapes import Judgement
from . import _waves
from ._shapes import Registered


def waits_for_cluster(judgement: Judgement, variables: t.Mapping[str, Registered]) -> bool:
    """Return whether the run waits at its end until the cluster is healthy.

    It only waits for what its own work can bring about. So it does not wait if:

    - it was stopped;
    - it has no step against a problem with quorum or the leader, or skipped such a step;
    - voters outside its limit may be the cause;
    - it restored a state without a leader.
    """
    first = _waves.of_run(variables)
    last = first.get("p2p_wave")
    stays_weak = judgement["weak"] and not judgement["waves"] and not judgement.get("recovering")
    beyond_limit = judgement["leader_beyond"] and not judgement["moves_leader"]
    if first.get("p2p_stopped") or beyond_limit or stays_weak or leader_unsolved(judgement, variables):
        return False
    expects_leader = judgement["expects_leader"] or judgement["moves_leader"]
    return not (last and _waves.stop_reason(judgement, last, variables)) and bool(expects_leader)


def leader_unsolved(judgement: Judgement, variables: t.Mapping[str, Registered]) -> bool:
    """Return whether the run has not done what quorum and a single leader need. A recovery brings quorum back."""
    if judgement.get("recovering"):
        return False
    missed = {*_waves.skipped_for_jobs(judgement, variables), *_waves.failures(_waves.last_wave(variables), variables)}
    return bool(judgement["unsolved"]) or not missed.isdisjoint(judgement["leader_needs"])


def restarted(judgement: Judgement) -> set[str]:
    """The nodes that the run restarts."""
    return {name for wave in judgement["waves"] for name in wave}


def awaited(
    judgement: Judgement, variables: t.Mapping[str, Registered], expected: list[str], rolls_back: bool
) -> list[str]:
    """Those of the `expected` nodes that the run waits for: voters, and what it has restarted and not seen join yet.

    The last observation finds out about the others. If there are none, it waits for a majority and a leader alone. A
    rollback waits until any of them is connected, as a node may go back to a state in which it was not.
    """
    results = {name: own.get("p2p_restarted") or {} for name, own in variables.items()}
    joined = {name for name, result in results.items() if result.get("joined_after") is not None}
    found = {*judgement["voters"], *(restarted(judgement) - joined)}
    return expected if rolls_back else [name for name in expected if name in found]


def needs_another_look(state: StateSummary, waited: HealthResult) -> bool:
    """Whether the last observation lacks something that the wait for a whole cluster, `waited`, saw just before."""
    whole = state["quorum"]["ok"] and state["leader_agreed"]
    return waited.get("reached") is True and not (whole and {*waited["connected_ids"]} <= {*state["connected_ids"]})


def rivals_to_restore(
    judgement: Judgement, variables: t.Mapping[str, Registered], lease_held: bool
) -> dict[str, t.Literal["restored", "resumed"]]:
    """`{node: state}` for `rival_managers` at the end: paused managers are resumed.

    If a node was rolled back, or has no files of ours any more, disabled managers are restored, too. Without the lease
    nothing is resumed, because another run may have paused it.
    """
    found: dict[str, t.Literal["restored", "resumed"]] = {}
    first = _waves.of_run(variables)
    # This run only pauses managers after it has the lease.
    if not lease_held and (judgement["lease"] or first.get("p2p_stopped")):
        return found
    for name in judgement["touched"]:
        own = variables.get(name) or {}
        preview = own.get("p2p_rollback_foreseen") or {}
        rolls_back = name in judgement["nodes"] and judgement["nodes"][name]["back"]
        if "previous" in preview and (not rolls_back or _waves.stayed_rolled_back(own)):
            found[name] = "restored"
        elif name in judgement["left_paused"] or _may_have_paused_watchdogs(own):
            found[name] = "resumed"
    return found


def _may_have_paused_watchdogs(own: Registered) -> bool:
    """Return whether this run has paused a watchdog on the node, or may have because a step there failed."""
    paused, restarted = own.get("p2p_rivals_paused") or {}, own.get("p2p_restarted") or {}
    if paused.get("rivals") or restarted.get("watchdogs"):
        return True
    return bool(paused and own.get("p2p_failed"))


def files_to_roll_back(judgement: Judgement, variables: t.Mapping[str, Registered]) -> list[str]:
    """The nodes that got new files and were not started with them. These files are rolled back at the end.

    If a node was skipped because of its jobs, its files stay where that is safe, and take effect at its next start.
    They also stay if the connection was lost during the restart, which may still be in progress.
    """
    to_restart = {name for wave in judgement["waves"] for name in wave}
    found = []
    for name in judgement["configure"]:
        own = variables.get(name) or {}
        configured = own.get("orchestrator_configured") or {}
        written = configured.get("changed") and not configured.get("failed")
        restarted = own.get("p2p_restarted") or {}
        stay = restarted.get("left") and judgement["nodes"][name]["keeps_files"]
        not_started = restarted.get("left") or (restarted.get("failed") and restarted.get("failed_at"))
        may_have_started = restarted and not not_started
        if name in to_restart and written and not (may_have_started or stay or own.get("p2p_rolled_back")):
            found.append(name)
    return found


def judging_error(judgement: Judgement) -> list[str]:
    """Why judging failed, in one sentence. Empty if it did not."""
    return [f"the run was stopped: {' '.join(str(judgement.get('msg')).split())}"] if judgement.get("failed") else []


def left_as_they_are(judgement: Judgement) -> list[str]:
    """Which nodes the run refuses to change, and why."""
    return [f"{name} is left as it is: {sentence}" for name, why in judgement["refused"].items() for sentence in why]


def problems(judgement: Judgement, variables: t.Mapping[str, Registered]) -> list[str]:
    """What went wrong besides the findings, one sentence each."""
    found = judging_error(judgement) + list(judgement.get("moved") or ())
    found += judgement.get("held") or ()
    found += left_as_they_are(judgement)
    first = _waves.of_run(variables)
    if first.get("p2p_stopped"):
        found.append(f"the run was stopped: {_changes.reason(first['p2p_stopped'])}")
    last = _waves.last_wave(variables)
    stopped = _waves.stop_reason(judgement, last, variables) if last else ""
    found += [f"restarts stopped: {stopped}"] if stopped else []
    out = _waves.not_started(judgement, variables)
    found += [
        f"{name}: {why}"
        for name, why in _waves.failures(last, variables).items()
        if name not in out and not _waves.ends_run(judgement, last, name, variables[name])
    ]
    for name, own in variables.items():
        found += _problems_of_node(judgement, name, own, name in out)
    waited = first.get("p2p_waited") or {}
    if waited.get("reached") is False:
        found.append(f"the cluster did not become whole in time: {waited.get('reason')}")
    return list(dict.fromkeys(found))


def _problems_of_node(judgement: Judgement, name: str, own: Registered, out: bool) -> list[str]:
    """`out`: the node was out of the cluster before, and could not be started. This is a finding of its own."""
    found = []
    # Without a rollback, this is a finding.
    if (own.get("p2p_restarted") or {}).get("left") and judgement["nodes"][name]["back"]:
        found.append(f"{name} was not restarted: {own['p2p_restarted'].get('left_reason')}")
    if own.get("p2p_not_taken_back") and not out:
        found.append(f"{name} could not be taken back either: {_changes.reason(own['p2p_not_taken_back'])}")
    if _waves.rolls_back(own) and not own.get("p2p_restarted"):
        back = f"`ansible-playbook ringrift.p2p.rollback -l {name}`"
        found.append(f"{name}: an earlier run has changed how it starts. To start it as before: {back}")
    endings = {
        "what was written and not started could not be taken back": own.get("p2p_withdrawn"),
        "what was paused could not be put back": own.get("p2p_rivals_put_back"),
    }
    for what, ended in endings.items():
        if ended and (ended.get("failed") or ended.get("unreachable")):
            found.append(f"{name}: {what}: {_changes.reason(ended)}")
    return found
