# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pauses of all runs, and the maintenance of single nodes. Pure.

A pause is written to a majority of the voters (`module_utils/_cluster/pause.py`). A run is refused if a single voter
has it, because every run sees a majority. A voter that comes back with an old pause refuses runs, too, until `resume`.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.pause import Pause
from .._base import _changes, _switch, _text
from .._base._results import PauseResult
from .._base._settings import Settings
from .._hosts_file._shapes import Cluster
from .._report._run_shapes import Judgement
from . import _leases


def faults(settings: Settings) -> list[str]:
    """What is wrong with `p2p_paused`."""
    try:
        _switch.reason("p2p_paused", settings["p2p_paused"])
    except ValueError as exc:
        return [str(exc)]
    return []


def in_maintenance(cluster: Cluster, variables: t.Mapping[str, object]) -> tuple[dict[str, str], list[str]]:
    """`({node: reason}, faults)`. `variables`: {node: its `p2p_maintenance`}, which overrides the hosts file."""
    found, wrong = {}, []
    for name, host in cluster["hosts"].items():
        try:
            why = _switch.reason("p2p_maintenance", variables[name]) if name in variables else host["maintenance"]
        except ValueError as exc:
            wrong.append(f"{name}: {exc}")
            continue
        if why is not None and host["belongs"]:
            found[name] = why
    return found, wrong


def pause_reasons(setting: object, pauses: t.Mapping[str, Pause | None]) -> list[str]:
    """Who paused runs, and why, one line each.

    `setting`: the value of `p2p_paused`. `pauses`: {voter: its pause}, None if it has none.
    """
    why = _switch.reason("p2p_paused", setting)
    found = [] if why is None else [f"p2p_paused on the controller: {why}"]
    voters_of: dict[str, list[str]] = {}
    for voter, pause in pauses.items():
        if pause:
            since = f" since {pause['since']}" if pause["since"] else ""
            voters_of.setdefault(f"{pause['who']}{since}: {pause['why']}", []).append(voter)
    found += [f"{words} (on {_text.names(voters)})" for words, voters in voters_of.items()]
    return [_text.one_line(line) for line in found]


def _pauses_seen(results: t.Iterable[PauseResult]) -> dict[str, Pause | None]:
    """The pauses of the voters that answered. `results`: of a loop over the voters."""
    return {
        str(item.get("item")): item.get("pause")
        for item in results
        if not (item.get("failed") or item.get("unreachable") or item.get("skipped"))
    }


def refusal(setting: object, results: t.Sequence[PauseResult], judgement: Judgement, at_work: bool) -> str | None:
    """Why a run may not continue. None if it may. `results`: what the voters answered about pauses.

    A run that is `at_work` has to see as many voters as it needs leases. Before that, taking the leases checks this.
    """
    pauses = _pauses_seen(results)
    reasons = pause_reasons(setting, pauses)
    touched = "Nothing more is touched" if at_work else "Nothing was touched"
    if reasons:
        way_out = "To let runs act again: `ansible-playbook ringrift.p2p.resume`"
        return f"runs are paused by {'; by '.join(reasons)}. {touched}. {way_out}"
    if at_work and not _leases.enough(pauses, judgement):
        voters, former = judgement["voters"], judgement["former_voters"]
        needed = "a majority of the former list and of the new is" if former else f"{len(voters) // 2 + 1} are"
        return (
            f"whether runs are paused can't be seen: {len(pauses)} of {len({*voters, *former})} voters could be asked, "
            f"{needed} needed. {touched}."
        )
    return None


def outcome(state: str, answers: t.Mapping[str, PauseResult | None], setting: object = None) -> tuple[bool, str]:
    """`(whether it worked on a majority of the voters, in words)`, after runs were `paused` or `resumed` (the `state`).

    `answers`: {voter: what `run_pause` returned}, None if the voter was not asked.
    """
    pauses = _pauses_seen({"item": name, **item} for name, item in answers.items() if item)
    done = [name for name, pause in pauses.items() if bool(pause) == (state == "paused")]
    lost = [
        f"{name}: {_changes.reason(item) if item else 'outside the limit of this run'}"
        for name, item in answers.items()
        if name not in pauses
    ]
    count, needed = f"{len(done)} of {len(answers)} voters", len(answers) // 2 + 1
    enough = len(done) >= needed
    if state == "paused":
        by = "; by ".join(pause_reasons(None, {name: pauses[name] for name in done}))
        sentence = f"Runs are paused by {by}." if enough else f"The pause is on {count} only, {needed} are needed."
    else:
        sentence = f"No pause is left on {count}." if enough else f"Only {count} could be asked, {needed} are needed."
        if pause_reasons(setting, {}):
            sentence += " p2p_paused is still set on the controller."
    if lost:
        sentence += f" Not reached: {_text.names(lost)}."
    if lost and not (enough and state == "paused"):
        may = "Runs that see it are refused all the same" if state == "paused" else "A pause may be left there"
        sentence += f" {may}; run the same again once they can be reached."
    return enough, sentence
