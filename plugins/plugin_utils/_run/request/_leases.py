# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run has acquired enough leases to do its work. Pure."""

import typing as t

from ....module_utils._cluster import lease
from ..._base import _changes
from ..._base._task_results import LeaseResult
from ..._diagnosis.cluster import _voters
from ..._records._run_types import RunPlan


def has_enough(held: t.Collection[str], run_plan: RunPlan) -> bool:
    """Return whether a run may do its work with leases on the voters in `held`.

    During a change of voters, it needs a quorum of each list. So two runs with different lists can't both proceed.
    """
    # The controller's own lease is that of a Mac which the run restarts, because the run is on that Mac.
    held = {*held, *(name for name, mac in run_plan.get("macs", {}).items() if mac["reason"] and not mac["obstacle"])}
    touched = {*run_plan["configure"], *(name for wave in run_plan["waves"] for name in wave)}
    has_quorum = bool(run_plan["has_quorum"] or run_plan["before"]["state"]["quorum"]["ok"])
    return all(
        lease.lease_suffices(held, held, voters, not touched.isdisjoint(voters), has_quorum)
        for voters in (run_plan["voters"], *filter(None, [run_plan["former_voters"]]))
    )


def refusal_reason(results: t.Sequence[LeaseResult], run_plan: RunPlan) -> str | None:
    """Return why the run may not continue, or None. `results` has the result of acquiring each voter's lease.

    If any voter refuses, another run is active. An unreachable voter only counts as a lease that is not held. In check
    mode no lease is acquired, and each voter reports whether it could have been.
    """
    refused = [result for result in results if result.get("decision") == "refuse"]
    if refused:
        return _changes.failure_reason({"results": [LeaseResult({**result, "failed": True}) for result in refused]})
    held = [str(result.get("item")) for result in results if result.get("held") and not result.get("unreachable")]
    if has_enough(held, run_plan):
        return None
    failures = [result for result in results if result.get("unreachable") or result.get("failed")]
    failure_reasons = "; ".join(f"{result.get('item')}: {_changes.failure_reason(result)}" for result in failures)
    voters, former = run_plan["voters"], run_plan["former_voters"]
    needed = f"{len(voters) // 2 + 1} of {len(voters)} voters"
    if former:
        needed += f", and of {len(former) // 2 + 1} of the {len(former)} former voters,"
    failed_voters = [str(result.get("item")) for result in failures]
    remaining = [name for name in dict.fromkeys([*voters, *former]) if name not in failed_voters]
    removal_hint = (
        f" If they are gone for good: `{_voters.removal_command(failed_voters, remaining, voters)}`"
        if failed_voters and remaining
        else ""
    )
    details = f" ({failure_reasons})" if failure_reasons else ""
    return (
        f"the leases of {needed} are needed, but only {len(held)} could be acquired. Bring the "
        f"unreachable voters back first{details}.{removal_hint}"
    )


def describe_other_run(results: t.Iterable[LeaseResult]) -> str:
    """Describe which other run holds a lease, and until when. Return an empty string if none does."""
    return next((result.get("other_run", "") for result in results if result.get("decision") == "refuse"), "")
