# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate pauses, which block all runs, and the maintenance mode of single nodes. Pure.

A pause is written to a quorum of the voters (`module_utils/_cluster/pause.py`). Every run sees a quorum, so a run is
refused if any voter has a pause. A voter that comes back with an old pause blocks runs too, until `resume` is run.
"""

import typing as t

from ....module_utils._cluster.pause import Pause
from ..._base import _booleans, _changes, _text
from ..._base._settings import Settings
from ..._base._task_results import PauseResult
from ..._hosts_file._types import Cluster
from ..._records._run_types import RunPlan
from . import _leases


def validate(settings: Settings) -> list[str]:
    """Return the validation errors of `p2p_paused`."""
    try:
        _booleans.enabled_reason("p2p_paused", settings["p2p_paused"])
    except ValueError as exc:
        return [str(exc)]
    return []


def in_maintenance(cluster: Cluster, variables: t.Mapping[str, object]) -> tuple[dict[str, str], list[str]]:
    """Return the reason for each node that is in maintenance, and the validation errors.

    `variables` has each node's `p2p_maintenance`, which overrides the hosts file.
    """
    reasons, errors = {}, []
    for name, host in cluster["hosts"].items():
        try:
            reason = (
                _booleans.enabled_reason("p2p_maintenance", variables[name])
                if name in variables
                else host["maintenance"]
            )
        except ValueError as exc:
            errors.append(f"{name}: {exc}")
            continue
        if reason is not None and host["belongs"]:
            reasons[name] = reason
    return reasons, errors


def pause_reasons(setting: object, pauses: t.Mapping[str, Pause | None]) -> list[str]:
    """Return who paused runs and why, one line for each pause.

    `setting` is the value of `p2p_paused`. `pauses` has each voter's pause, or None if it has none.
    """
    reason = _booleans.enabled_reason("p2p_paused", setting)
    lines = [] if reason is None else [f"p2p_paused on the controller: {reason}"]
    voters_by_pause: dict[str, list[str]] = {}
    for voter, pause in pauses.items():
        if pause:
            since = f" since {pause['since']}" if pause["since"] else ""
            voters_by_pause.setdefault(f"{pause['who']}{since}: {pause['why']}", []).append(voter)
    lines += [f"{description} (on {_text.join_names(voters)})" for description, voters in voters_by_pause.items()]
    return [_text.one_line(line) for line in lines]


def _reported_pauses(results: t.Iterable[PauseResult]) -> dict[str, Pause | None]:
    """Return the pause of each voter that responded. `results` comes from a loop over the voters."""
    return {
        str(result.get("item")): result.get("pause")
        for result in results
        if not (result.get("failed") or result.get("unreachable") or result.get("skipped"))
    }


def refusal_message(reasons: t.Iterable[str]) -> str:
    """Return the message for a run that a pause stops. `reasons` comes from `pause_reasons`."""
    advice = "To resume them: `ansible-playbook ringrift.p2p.resume`"
    return f"runs are paused by {'; by '.join(reasons)}. {advice}"


def refusal_reason(
    setting: object, results: t.Sequence[PauseResult], run_plan: RunPlan, holds_leases: bool
) -> str | None:
    """Return why the run may not continue, or None. `results` has the voters' responses about pauses.

    A run that `holds_leases` must see as many voters as it needs leases. Before that, acquiring the leases checks this.
    """
    pauses = _reported_pauses(results)
    reasons = pause_reasons(setting, pauses)
    if reasons:
        return refusal_message(reasons)
    if holds_leases and not _leases.has_enough(pauses, run_plan):
        voters, former = run_plan["voters"], run_plan["former_voters"]
        needed = "a quorum of both the former list and the new one is" if former else f"{len(voters) // 2 + 1} are"
        return (
            f"cannot verify that runs are not paused: {len(pauses)} of {len({*voters, *former})} voters responded, "
            f"{needed} needed."
        )
    return None


def summarize_change(
    state: t.Literal["paused", "resumed"], results: t.Mapping[str, PauseResult | None], setting: object = None
) -> tuple[bool, str]:
    """Return whether pausing or resuming succeeded on a quorum of voters, and a message about it.

    `results` has each voter's result of `run_pause`, or None if it was not queried.
    """
    pauses = _reported_pauses({"item": name, **result} for name, result in results.items() if result)
    succeeded = [name for name, pause in pauses.items() if bool(pause) == (state == "paused")]
    failures = [
        f"{name}: {_changes.failure_reason(result) if result else 'outside the limit of this run'}"
        for name, result in results.items()
        if name not in pauses
    ]
    count, needed = f"{len(succeeded)} of {len(results)} voters", len(results) // 2 + 1
    has_quorum = len(succeeded) >= needed or not results
    if state == "paused":
        reasons = "; by ".join(pause_reasons(None, {name: pauses[name] for name in succeeded}))
        message = (
            f"Runs are paused by {reasons}." if has_quorum else f"The pause is on {count} only, {needed} are needed."
        )
    else:
        done = f"No pause is left on {count}." if results else "No node has a pause."
        message = done if has_quorum else f"Only {count} responded, {needed} are needed."
        if pause_reasons(setting, {}):
            message += " p2p_paused is still set on the controller."
    if failures:
        message += f" Not reached: {_text.join_names(failures)}."
    if failures and not (has_quorum and state == "paused"):
        consequence = (
            "Runs that see the pause are still refused" if state == "paused" else "They may still have a pause"
        )
        message += f" {consequence}; run this again once they can be reached."
    return has_quorum, message
