# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts workers that are down while the run still listens for other nodes. Pure.

Listening may take minutes, and teaches nothing about a node without a process. So the first look is judged by itself,
and the work on such nodes is done at once. The judgement after the listening takes that work over as its first wave.
"""

from __future__ import annotations

import typing as t

from .._base._results import ObserveResult
from .._diagnosis._shapes import Work
from .._plan._shapes import ClusterPlan
from .._report._run_shapes import Judgement, Setup
from . import _listening
from ._shapes import ClusterWatch


def is_worthwhile(setup: Setup, observed: t.Mapping[str, ObserveResult], watch: ClusterWatch | None) -> bool:
    """Whether workers are down, and the listening may take long."""
    settings = setup["settings"]
    # A run with one of these settings has to know all before its first act.
    all_first = settings["p2p_plan"] or settings["p2p_gone"] or settings["p2p_leader"] or settings["p2p_rotation"]
    if not watch or watch["patience"] <= _listening.SHORT_LOOK or all_first:
        return False
    return not set(_listening.down(observed)) <= set(setup["voters"])


def workers_to_start(judgement: Judgement, plan: ClusterPlan) -> list[str]:
    """The workers that are down and idle, and whose start depends on nothing that is still open."""
    diagnosis = judgement["before"]
    if not diagnosis["state"]["quorum"]["ok"] or judgement["former_voters"]:
        return []
    later = {*judgement["voters"], *judgement["jobs"], *plan["edits"], plan["coordinator"]}
    connected, relays = set(diagnosis["state"]["connected_ids"]), plan["relays"]["assignments"]
    restarted = {name for wave in judgement["waves"] for name in wave}
    return [
        name
        for name in diagnosis["work"]["down"]
        if name in restarted and name not in later and connected.issuperset(relays.get(name) or ())
    ]


def only_early(judgement: Judgement) -> Judgement:
    """The judgement of the first look, with no other work than that on its `early` nodes."""
    names = set(judgement["early"])
    return {**_with_work_on(judgement, lambda name: name in names), "act": bool(names), "misspelt": [], "edits": {}}


def without_early(judgement: Judgement, early: Judgement) -> Judgement:
    """The work that is left after that of the `early` judgement."""
    started = set(early["early"])
    return _with_work_on(judgement, lambda name: name not in started)


def merged(early: Judgement, rest: Judgement) -> Judgement:
    """The judgement of the whole run: the `early` work, which is done, and the `rest`."""
    touched = sorted({*early["touched"], *rest["touched"]})
    return {
        **rest,
        "act": True,
        "lease": True,
        "started_early": early["early"],
        "touched": touched,
        "at_work": touched,
        "nodes": {**rest["nodes"], **early["nodes"]},
        "configure": sorted({*early["configure"], *rest["configure"]}),
        "left_paused": sorted({*early["left_paused"], *rest["left_paused"]}),
        "waves": early["waves"] + rest["waves"],
    }


def _with_work_on(judgement: Judgement, kept: t.Callable[[str], bool]) -> Judgement:
    def of(names: t.Iterable[str]) -> list[str]:
        return list(filter(kept, names))

    diagnosis, planned = judgement["before"], judgement["before"]["work"]
    work: Work = {
        "configure": of(planned["configure"]),
        "restart": of(planned["restart"]),
        "down": of(planned["down"]),
        "forced": of(planned["forced"]),
    }
    return {
        **judgement,
        "before": {**diagnosis, "work": work},
        "touched": of(judgement["touched"]),
        "nodes": {name: work for name, work in judgement["nodes"].items() if kept(name)},
        "configure": of(judgement["configure"]),
        "left_paused": of(judgement["left_paused"]),
        "evidence": of(judgement["evidence"]),
        "waves": list(filter(None, map(of, judgement["waves"]))),
    }
