# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a run may work with the leases that it could take. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster import lease
from .._base import _changes
from .._base._results import LeaseResult, ModuleResult
from .._diagnosis import _voters
from .._report._run_shapes import Judgement


def enough(held: t.Collection[str], judgement: Judgement) -> bool:
    """Whether a run with the leases of the voters `held` may do its work.

    While the list of voters changes, it needs a majority of each list. So two runs with different lists can't both act.
    """
    touched = {*judgement["configure"], *(name for wave in judgement["waves"] for name in wave)}
    alive = bool(judgement["serving"] or judgement["before"]["state"]["quorum"]["ok"])
    return all(
        lease.lease_suffices(held, held, voters, not touched.isdisjoint(voters), alive)
        for voters in (judgement["voters"], *filter(None, [judgement["former_voters"]]))
    )


def refusal(results: t.Sequence[ModuleResult], judgement: Judgement) -> str | None:
    """Why a run may not continue. None if it may. `results`: what taking the lease of each voter returned.

    If one voter refuses, another run is at work. A voter that can't be asked only counts as not held. In check mode no
    lease is taken, and each voter reports whether it could have been.
    """
    refused = [item for item in results if item.get("decision") == "refuse"]
    if refused:
        return _changes.reason({"results": [{**item, "failed": True} for item in refused]})
    held = [str(item.get("item")) for item in results if item.get("held") and not item.get("unreachable")]
    if enough(held, judgement):
        return None
    lost = [item for item in results if item.get("unreachable") or item.get("failed")]
    others = "; ".join(f"{item.get('item')}: {_changes.reason(item)}" for item in lost)
    voters, former = judgement["voters"], judgement["former_voters"]
    needed = f"{len(voters) // 2 + 1} of {len(voters)} voters"
    if former:
        needed += f", and of {len(former) // 2 + 1} of the {len(former)} before them,"
    names = [str(item.get("item")) for item in lost]
    left = [name for name in dict.fromkeys([*voters, *former]) if name not in names]
    gone = f" If they are gone for good: `{_voters.removal_command(names, left, voters)}`" if names and left else ""
    why = f" ({others})" if others else ""
    return (
        f"the leases of {needed} are needed, {len(held)} could be taken. "
        f"Nothing was touched. Bring the voters back that can't be reached first{why}.{gone}"
    )


def other_run(results: t.Iterable[LeaseResult]) -> str:
    """Which other run holds a lease, and until when. Empty if none does."""
    refused = (str(item.get("reason")) for item in results if item.get("decision") == "refuse")
    return next(refused, "").replace("held by ", "", 1)
