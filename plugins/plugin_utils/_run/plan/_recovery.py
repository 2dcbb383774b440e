# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build a new voter list from the survivors of a cluster that has permanently lost quorum. Pure.

The dropped voters together could elect their own leader. So each of them must be confirmed as gone, either by this run
and earlier reports, or by the operator.
"""

import difflib
import typing as t

from ....module_utils._cluster import view as _cluster_view
from ....module_utils._observation.schema import Observation
from ..._base import _providers
from ..._base._command import required_step
from ..._base._request import Request
from ..._base._settings import Settings
from ..._base._task_results import ObserveResult
from ..._diagnosis.cluster import _voters
from ..._diagnosis.node import _gone_machines
from ..._facts._facts import Views, has_heartbeat, reported_voters
from ..._findings import _catalogue
from ..._findings._advice import NEW_MACHINE
from ..._hosts_file import _hosts_edit, _yaml_tree
from ..._hosts_file._hosts_edit import Edits
from ..._hosts_file._types import Cluster
from ..._records._run_types import RunPlan
from ..._topology import _reachability, _voter_change
from ..request import _inputs

# An election needs this many voters.
MINIMUM_VOTERS = 3
REFUSAL_HEADING = "The recovery was refused:"
# The key in the hosts file that marks a lost voter.
_LOST_KEY: t.Final = "p2p_voter_lost"


class Recovery(t.NamedTuple):
    """The new voter list, and the changes to the hosts file that produce it."""

    # The hosts file with the new voter list, and the edits that were applied.
    content: bytes
    edits: Edits
    # The new value of `p2p_voters`, or None if each host has its own entry.
    listed: list[str] | None
    survivors: list[str]
    # For the operator: what the survivors know, and who votes from now on.
    lines: list[str]


def plan_recovery(
    text: bytes,
    source: str,
    settings: Settings,
    request: Request,
    scope: t.Collection[str],
    observed: t.Mapping[str, ObserveResult],
    long_unreachable: t.Collection[str],
) -> Recovery:
    """Return the new voter list. Raises RunError with all reasons against a recovery.

    `observed` has the result of checking each node. `long_unreachable` lists the nodes that have been unreachable for
    longer than `p2p_lost_after`.
    """
    cluster = _inputs.read_cluster(text, source, settings)
    hosts, survivors = cluster["hosts"], list(dict.fromkeys(request.survivors))
    observations = _inputs.observations(observed)
    views = {name: observation["view"] for name, observation in observations.items()}
    # The voter lists that the survivors use.
    voter_lists = [
        reported_voters(observations[name]) or cluster["voters"] for name in survivors if name in observations
    ]
    former = list(dict.fromkeys([*cluster["voters"], *(name for names in voter_lists for name in names)]))
    lost = [name for name in former if name not in survivors]
    # No run checks an unmanaged voter, so only its heartbeats show that it has survived.
    unmanaged = [name for name in former if name in hosts and hosts[name]["provider"] in _providers.UNMANAGED]
    alive = [name for name in unmanaged if any(has_heartbeat(view, name) for view in views.values())]
    errors = _validate_survivors(survivors, former, observed, [*observations, *alive], unmanaged)
    if errors:
        raise _inputs.RunError("\n".join([REFUSAL_HEADING, *errors]))

    errors = [
        f"p2p_gone: {name} is neither a voter nor a host in {source}{_suggestion(name, [*lost, *hosts])}"
        for name in request.gone
        if name not in hosts and name not in former
    ]
    outside = [name for name in former if _providers.is_managed(hosts.get(name)) and name not in scope]
    if outside:
        errors.append(f"{', '.join(outside)} must be checked too: run again without --limit")
    if _form_quorum(survivors, voter_lists):
        to_remove = ",".join(name for name in lost if name in hosts or name in cluster["voters"])
        advice = f"Run this instead: `{_catalogue.STABILIZE}`"
        if to_remove:
            advice = f"Run this instead: `{_catalogue.STABILIZE} -e p2p_gone={to_remove}`"
        if not _form_quorum([name for name in survivors if name not in unmanaged], voter_lists):
            # A change of voters needs leases on a quorum, and unmanaged voters hold none.
            advice = f"To replace a lost voter, {NEW_MACHINE}"
        errors.append(f"{', '.join(survivors)} still form a quorum, so no recovery is needed. {advice}")
    living = _signs_of_life(lost, observations, views)
    errors += [
        f"{name} is not lost: {evidence}. Add it to p2p_survivors, or repair it first"
        for name, evidence in living.items()
    ]
    marked = [name for name in lost if name in hosts and hosts[name]["entry"].get(_LOST_KEY)]
    unconfirmed = [name for name in lost if name not in {*request.gone, *long_unreachable, *marked, *outside}]
    errors += _unconfirmed_losses(unconfirmed, request, settings)
    if (leader := request.leader or cluster["preferred_leader"]) in lost:
        successor = next((name for name in survivors if name in observations), "<node>")
        command = request._replace(leader=successor).command_line()
        errors.append(f"the leader {leader} is a lost voter, so the cluster would have none. Choose one: `{command}`")
    elif cluster["preferred_leader"] in survivors and leader != cluster["preferred_leader"]:
        errors.append("the leader has survived, so leave out p2p_leader. Run `stabilize` with it afterwards")
    added = _new_voters(survivors, lost, cluster, observations, views)
    if len(survivors) + len(added) < MINIMUM_VOTERS:
        errors.append(
            f"an election needs {MINIMUM_VOTERS} voters, and too few other members are suitable. Add a machine to "
            f"{source} that is not a container and that the others can reach, and start its orchestrator"
        )
    if errors:
        raise _inputs.RunError("\n".join([REFUSAL_HEADING, *errors]))

    edits, listed = _hosts_file_edits(text, cluster, survivors, added, lost)
    try:
        content = _hosts_edit.edit(text, edits, source, listed).content
    except _hosts_edit.HostsEditError as exc:
        raise _inputs.RunError(str(exc)) from exc
    return Recovery(content, edits, listed, survivors, _summary(survivors, added, lost, views))


def with_new_voters(run_plan: RunPlan, recovery: Recovery) -> RunPlan:
    """Return the run plan with the recovery's changes to the hosts file added. Survivors restart first."""
    if run_plan.get("refusals"):
        return run_plan
    edits = {**run_plan["edits"]}
    for name, changes in recovery.edits.items():
        edits[name] = {**changes, **edits.get(name, {})}
    survivors, voters = set(recovery.survivors), set(run_plan["voters"])
    return {
        **run_plan,
        "edits": edits,
        "waves": sorted(run_plan["waves"], key=lambda wave: (survivors.isdisjoint(wave), voters.isdisjoint(wave))),
        "listed": recovery.listed,
        "listed_voters": run_plan["voters"] if voters <= set(run_plan["leased"]) else [],
        "recovering": True,
        "act": True,
        # The diagnosis describes the old list, whose lost quorum is what a recovery repairs.
        "unsolvable_problems": [],
    }


def with_returned_voters(
    final_plan: RunPlan, former: t.Sequence[str], observed: t.Mapping[str, ObserveResult]
) -> RunPlan:
    """Return the final evaluation of a recovery, with a problem for each dropped voter that has come back.

    `former` has the voters from before the recovery. The diagnosis misses those that are no longer members.
    """
    dropped = [name for name in dict.fromkeys(former) if name not in final_plan["before"]["nodes"]]
    returned = _signs_of_life(dropped, _inputs.observations(observed), _inputs.views(observed))
    problems = [
        f"the lost voter {name} has come back: {evidence}. With the old voter list, it may elect a second leader"
        for name, evidence in returned.items()
    ]
    advice = f"Stop the orchestrator on {', '.join(returned)}, and reinstall or terminate the machine. Then check again"
    before = final_plan["before"]
    return {
        **final_plan,
        "before": {**before, "problems": [*problems, *before["problems"]]},
        "required_step": required_step(advice, _catalogue.DIAGNOSE) if returned else None,
    }


# --- reasons against a recovery ---


def _form_quorum(survivors: t.Collection[str], voter_lists: t.Iterable[t.Collection[str]]) -> bool:
    return all(2 * len(set(names) & set(survivors)) > len(set(names)) for names in voter_lists)


def _suggestion(name: str, known: t.Sequence[str]) -> str:
    close = difflib.get_close_matches(name, known, 1)
    return f"; did you mean {close[0]}?" if close else ""


def _validate_survivors(
    survivors: t.Sequence[str],
    former: t.Sequence[str],
    observed: t.Mapping[str, ObserveResult],
    alive: t.Container[str],
    unmanaged: t.Container[str],
) -> list[str]:
    """Return the validation errors of `p2p_survivors`, each with the names that would be valid."""
    reachable = [name for name in former if name in alive]
    valid_names = f"reachable voters: {', '.join(reachable) or 'none'}"
    if not survivors:
        lost = [name for name in former if name not in reachable]
        if not lost:
            return ["all voters are up, so there is nothing to recover"]
        command = _voters.removal_command(lost, reachable or ["LEFT"], former)
        return [f"list the surviving voters in p2p_survivors: `{command}`"]
    errors = []
    for name in survivors:
        if name not in former:
            suggestion = _suggestion(name, reachable or former)
            errors.append(f"p2p_survivors: {name} is not a voter{suggestion} ({valid_names})")
        elif name not in alive:
            reason = _inputs.observation_failure(observed.get(name) or {}).message
            reason = "no node receives its heartbeats" if name in unmanaged else reason
            errors.append(f"p2p_survivors: {name} can't be reached ({reason}); {valid_names}")
    if not errors and all(name in unmanaged for name in survivors):
        errors.append(f"p2p_survivors: at least one survivor must be a managed node; {valid_names}")
    return errors


def _signs_of_life(lost: t.Sequence[str], observations: t.Mapping[str, Observation], views: Views) -> dict[str, str]:
    """Return the evidence for each supposedly lost voter that is alive."""
    living = {}
    for name in lost:
        evidence = ["its machine is reachable over SSH"] if name in observations else []
        evidence += [
            f"{observer} receives its heartbeats" for observer, view in views.items() if has_heartbeat(view, name)
        ][:1]
        addresses = [
            address
            for observation in observations.values()
            for address, candidate in observation["candidates"].items()
            if candidate["health"] and candidate["node_id"] == name
        ]
        evidence += [f"it responds at {address}" for address in addresses[:1]]
        if evidence:
            living[name] = ", ".join(evidence)
    return living


def _unconfirmed_losses(unconfirmed: t.Sequence[str], request: Request, settings: Settings) -> list[str]:
    """Return an error if it is not certain that these voters are permanently gone."""
    if not unconfirmed:
        return []
    hours = settings["p2p_lost_after"] / 3600
    confirmed = Request("recover", survivors=request.survivors, gone=(*request.gone, *unconfirmed))
    return [
        f"no report shows that {', '.join(unconfirmed)} stayed unreachable for {hours:g} hours (p2p_lost_after). Only "
        "if you are sure that these machines are permanently gone, run: "
        f"`{confirmed.command_line()}`"
    ]


# --- the new list ---


def _new_voters(
    survivors: t.Collection[str],
    lost: t.Sequence[str],
    cluster: Cluster,
    observations: t.Mapping[str, Observation],
    views: Views,
) -> list[str]:
    """Return the members to promote, so that the number of voters is odd and at least three."""
    hosts = cluster["hosts"]
    # If all survivors are on Tailscale, the election runs over Tailscale too.
    uses_tailscale = all(_reachability.tailscale_address(hosts[name]) for name in survivors if name in hosts)
    candidates = {
        name: observation
        for name, observation in observations.items()
        if _reachability.tailscale_address(hosts[name]) or not uses_tailscale
    }
    state = _cluster_view.evaluate_cluster(views, hosts, cluster["voters"])
    missing = max(MINIMUM_VOTERS, len(survivors) | 1) - len(survivors)
    # A list of two voters has fewer lost ones than places to fill.
    places = [*lost, *(f"new voter {number}" for number in range(missing))][:missing]
    return [member for member, _reason in _voter_change.replacements(cluster, state, candidates, places).values()]


def _hosts_file_edits(
    text: bytes, cluster: Cluster, survivors: t.Sequence[str], added: t.Sequence[str], lost: t.Sequence[str]
) -> tuple[Edits, list[str] | None]:
    """Return the edits of single hosts, and the new value of `p2p_voters` if the file has that list."""
    hosts = cluster["hosts"]
    edits: Edits = {}
    for name in lost:
        if name in hosts:
            edits[name] = {**_gone_machines.TERMINATED, _LOST_KEY: True}
            edits[name].update({"p2p_voter": None} if "p2p_voter" in hosts[name]["entry"] else {})
    edits.update({name: {_LOST_KEY: None} for name in [*survivors, *added] if _LOST_KEY in hosts[name]["entry"]})
    root = _yaml_tree.load(_yaml_tree.decode(text)[0]).root
    listed = [str(name) for name in root.get("p2p_voters") or ()]
    if listed:
        return edits, [name for name in listed if name not in lost] + list(added) or None
    for name in added:
        edits.setdefault(name, {})["p2p_voter"] = True
    return edits, None


def _summary(survivors: t.Sequence[str], added: t.Sequence[str], lost: t.Sequence[str], views: Views) -> list[str]:
    """Return what the operator should know before the new voter list takes effect."""
    lines = []
    for name in survivors:
        if name not in views:
            lines.append(f"survivor  {name}: not managed; restart its orchestrator with the new hosts file afterwards")
            continue
        view = views[name]
        if not (view and view["answers"]):
            lines.append(f"survivor  {name}: not running")
            continue
        lines.append(
            f"survivor  {name}: leader {view['leader_id'] or 'none'}, voters "
            f"{', '.join(view['voter_node_ids'] or ['not reported'])}"
        )
    lines.append(
        f"voters    {', '.join([*survivors, *added])} from now on" + (f"; new: {', '.join(added)}" if added else "")
    )
    lines.append(f"lost      {', '.join(lost)}: marked as terminated, and no longer counted")
    lines.append(
        "warning: lost machines that come back still use the old voter list and could elect a second leader; "
        "reinstall them before they start"
    )
    return lines
