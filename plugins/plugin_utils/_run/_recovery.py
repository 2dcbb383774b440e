# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new list of voters around survivors, for a cluster that has lost its majority for good. Pure.

A voter that is left out may know of votes and entries that no other has, and the lost voters together could elect a
leader of their own. So each of them has to be gone: by what this run and earlier reports saw, or because the operator
says so.
"""

from __future__ import annotations

import difflib
import typing as t

from ...module_utils._cluster import view as _cluster_view
from ...module_utils._observation.shapes import Observation
from .._base._results import ObserveResult
from .._base._settings import Settings
from .._diagnosis import _gone, _voters
from .._findings import _catalogue
from .._hosts_file import _hosts_edit, _yaml_lines
from .._hosts_file._hosts_edit import Edits
from .._hosts_file._shapes import Cluster
from .._observation._facts import Views, has_heard, reported_voters
from .._plan import _reach, _voter_change
from .._report._run_shapes import Judgement
from . import _inputs, _judgement

# An election needs this many voters.
MINIMUM_VOTERS = 3
REFUSED = "No new list of voters is made, and nothing was touched:"
# The key in the hosts file that marks a lost voter.
_LOST = "p2p_voter_lost"


class Recovery(t.NamedTuple):
    # The hosts file with the new list of voters, and how it was changed.
    content: bytes
    edits: Edits
    # The new content of `p2p_voters`. None: each host has its own entry.
    listed: list[str] | None
    survivors: list[str]
    # What the survivors know, who votes from now on, and what may be lost.
    lines: list[str]


def recover(
    text: bytes,
    source: str,
    settings: Settings,
    scope: t.Collection[str],
    observed: t.Mapping[str, ObserveResult],
    lost_long: t.Collection[str],
) -> Recovery:
    """The new list of voters. Raises RunError with all reasons against it.

    `observed`: what the task that observed each node registered. `lost_long`: nodes that could not be reached for
    longer than `p2p_lost_after`.
    """
    cluster = _inputs.read_cluster(text, source, settings)
    hosts, survivors = cluster["hosts"], list(dict.fromkeys(settings["p2p_survivors"]))
    observations = _inputs.observations(observed)
    views = {name: item["view"] for name, item in observations.items()}
    # The lists of voters that the survivors use.
    lists = [reported_voters(observations[name]) or cluster["voters"] for name in survivors if name in observations]
    former = list(dict.fromkeys([*cluster["voters"], *(name for names in lists for name in names)]))
    lost = [name for name in former if name not in survivors]
    faults = _survivor_faults(survivors, former, observed, observations)
    if faults:
        raise _inputs.RunError("\n".join([REFUSED, *faults]))

    faults = [f"p2p_gone: {name} is no host of {source}" for name in settings["p2p_gone"] if name not in hosts]
    outside = [name for name in former if name in hosts and hosts[name]["belongs"] and name not in scope]
    if outside:
        faults.append(f"{', '.join(outside)} can't be asked: run it without --limit")
    if all(2 * len(set(names) & set(survivors)) > len(set(names)) for names in lists):
        faults.append(
            f"{', '.join(survivors)} are a majority of the voters, so nothing has to be forced: "
            f"`{_catalogue.STABILIZE} -e p2p_gone={','.join(lost)}`"
        )
    # New machines under the names of lost voters. They live, but know nothing of what the lost ones knew.
    renewed = [name for name in lost if (view := views.get(name)) and view["state_lost"]]
    faults += _still_alive([name for name in lost if name not in renewed], observations, views)
    marked = [name for name in lost if name in hosts and hosts[name]["entry"].get(_LOST)]
    doubtful = [name for name in lost if name not in {*settings["p2p_gone"], *lost_long, *marked, *outside}]
    faults += _doubts(doubtful, survivors, settings)
    if cluster["preferred_leader"] in lost:
        faults.append(f"preferred_leader in {source} is {cluster['preferred_leader']}: name another, or nobody leads")
    added = _new_voters(survivors, lost, cluster, observations, views)
    if len(survivors) + len(added) < MINIMUM_VOTERS:
        faults.append(
            f"an election needs {MINIMUM_VOTERS} voters, and too few other members are fit to be one. Add a machine to "
            f"{source} that is no container and that the others can dial, and start its orchestrator"
        )
    if faults:
        raise _inputs.RunError("\n".join([REFUSED, *faults]))

    edits, listed = _changes_of_file(text, cluster, survivors, added, lost, renewed)
    try:
        content = _hosts_edit.edit(text, edits, source, listed).content
    except _hosts_edit.HostsEditError as exc:
        raise _inputs.RunError(str(exc)) from exc
    return Recovery(content, edits, listed, survivors, _summary(survivors, added, lost, views))


def with_new_voters(judgement: Judgement, recovery: Recovery) -> Judgement:
    """The judgement by the new hosts file, with the changes that led to it. Survivors restart first."""
    edits = {**judgement["edits"]}
    for name, changes in recovery.edits.items():
        edits[name] = {**changes, **edits.get(name, {})}
    survivors, voters = set(recovery.survivors), set(judgement["voters"])
    return {
        **judgement,
        "edits": edits,
        "waves": sorted(judgement["waves"], key=lambda wave: (survivors.isdisjoint(wave), voters.isdisjoint(wave))),
        "listed": recovery.listed,
        "listed_voters": judgement["voters"],
        "recovering": True,
        "act": True,
    }


# --- reasons against a recovery ---


def _survivor_faults(
    survivors: t.Sequence[str],
    former: t.Sequence[str],
    observed: t.Mapping[str, ObserveResult],
    observations: t.Mapping[str, Observation],
) -> list[str]:
    """What is wrong with `p2p_survivors`, with names that are right."""
    fit = [name for name in former if name in observations]
    answering = f"voters that answer: {', '.join(fit) or 'none'}"
    if not survivors:
        lost = [name for name in former if name not in fit]
        return [f"name the voters that are left: `{_voters.removal_command(lost, fit or ['LEFT'], former)}`"]
    faults = []
    for name in survivors:
        if name not in former:
            close = difflib.get_close_matches(name, fit or former, 1)
            meant = f"; did you mean {close[0]}?" if close else ""
            faults.append(f"p2p_survivors: {name} is no voter{meant} ({answering})")
        elif name not in observations:
            why = _judgement.why_unobserved(observed.get(name) or {}).message
            faults.append(f"p2p_survivors: {name} can't be reached ({why}); {answering}")
    return faults


def _still_alive(lost: t.Sequence[str], observations: t.Mapping[str, Observation], views: Views) -> list[str]:
    """The lost voters that are alive, with proof."""
    faults = []
    for name in lost:
        proofs = ["its machine answers over SSH"] if name in observations else []
        proofs += [f"its heartbeat moves for {by}" for by, view in views.items() if has_heard(view, name)][:1]
        addresses = [
            address
            for item in observations.values()
            for address, candidate in item["candidates"].items()
            if candidate["health"] and candidate["node_id"] == name
        ]
        proofs += [f"it answers at {address}" for address in addresses[:1]]
        if proofs:
            faults.append(f"{name} is not lost: {', '.join(proofs)}. Name it in p2p_survivors, or repair it first")
    return faults


def _doubts(doubtful: t.Sequence[str], survivors: t.Sequence[str], settings: Settings) -> list[str]:
    """Why it is not certain that these voters are gone for good."""
    if not doubtful:
        return []
    hours = settings["p2p_lost_after"] / 3600
    gone = [*settings["p2p_gone"], *doubtful]
    return [
        f"no report shows that {', '.join(doubtful)} can't be reached for {hours:g} hours (p2p_lost_after). Only "
        f"where these machines are gone for good, and you know it: "
        f"`{_catalogue.RECOVER} -e p2p_survivors={','.join(survivors)} -e p2p_gone={','.join(gone)}`"
    ]


# --- the new list ---


def _new_voters(
    survivors: t.Collection[str],
    lost: t.Sequence[str],
    cluster: Cluster,
    observations: t.Mapping[str, Observation],
    views: Views,
) -> list[str]:
    """Members that become voters, so that there is an odd number of voters, and at least three."""
    hosts = cluster["hosts"]
    # If all survivors are in the overlay, the election is, too.
    in_overlay = all(_reach.overlay_address(hosts[name]) for name in survivors if name in hosts)
    able = {name: item for name, item in observations.items() if _reach.overlay_address(hosts[name]) or not in_overlay}
    state = _cluster_view.judge(views, hosts, cluster["voters"])
    missing = max(MINIMUM_VOTERS, len(survivors) | 1) - len(survivors)
    return [member for member, _why in _voter_change.replacements(cluster, state, able, lost[:missing]).values()]


def _changes_of_file(
    text: bytes,
    cluster: Cluster,
    survivors: t.Sequence[str],
    added: t.Sequence[str],
    lost: t.Sequence[str],
    renewed: t.Container[str],
) -> tuple[Edits, list[str] | None]:
    """The edits of single hosts, and the new content of `p2p_voters` if the file has this list."""
    hosts = cluster["hosts"]
    edits: Edits = {}
    for name in lost:
        if name in hosts:
            edits[name] = {**({} if name in renewed else _gone.STATUS), _LOST: True}
            edits[name].update({"p2p_voter": None} if "p2p_voter" in hosts[name]["entry"] else {})
    edits.update({name: {_LOST: None} for name in [*survivors, *added] if _LOST in hosts[name]["entry"]})
    root = _yaml_lines.load(_yaml_lines.decode(text)[0]).root
    listed = [str(name) for name in root.get("p2p_voters") or ()]
    if listed:
        return edits, [name for name in listed if name not in lost] + list(added) or None
    for name in added:
        edits.setdefault(name, {})["p2p_voter"] = True
    return edits, None


def _summary(survivors: t.Sequence[str], added: t.Sequence[str], lost: t.Sequence[str], views: Views) -> list[str]:
    """What the operator should know before the new list takes effect."""
    lines = []
    for name in survivors:
        view = views[name]
        if not (view and view["answers"]):
            lines.append(f"survivor  {name}: does not run; what it knows is on its disk")
            continue
        lines.append(
            f"survivor  {name}: term {view['term'] if view['term'] is not None else 'not reported'}, last entry "
            f"{view['last_entry'] or 'not reported'}, leader {view['leader_id'] or 'none'}, counts the voters "
            f"{', '.join(view['voter_node_ids'] or ['not reported'])}"
        )
    lines.append(
        f"voters    {', '.join([*survivors, *added])} from now on" + (f"; new: {', '.join(added)}" if added else "")
    )
    lines.append(f"lost      {', '.join(lost)}: marked as ended, counted no more")
    lines.append("may be lost: whatever only those had agreed on after the survivors' last entry")
    if len(survivors) == 1:
        lines.append(f"may be wrong: {survivors[0]} is the only source, and nobody can confirm or complete it")
    lines.append(
        "take care: lost machines that come back still vote by the old list and could elect a second leader; reinstall "
        "them before they start"
    )
    return lines
