# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes restart next, by what became of those before them. Pure.

`variables` are the variables of the nodes that the run works on, {node: {name: value}}. Among them is what earlier
tasks registered.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster import guard
from .._base import _changes
from .._base._outcome import NodeOutcome, Status
from .._base._results import failure_of
from .._base._settings import Settings
from .._plan import _wave_order
from .._report._run_shapes import Judgement, Restarted
from ._shapes import Registered, Wave, WavesSoFar

# If a restart fails at one of these steps, the node was not stopped.
BEFORE_STOP = ("parameters", "guard", "jobs", "leader", "startup")


def next_wave(
    judgement: Judgement,
    previous: Wave | None,
    variables: t.Mapping[str, Registered],
    held_since: float | None,
    now: float,
    settings: Settings,
    check_mode: bool = False,
) -> Wave:
    """The next wave of restarts, by the state of the cluster at this moment.

    `previous`: what this function returned for the wave before. `held_since`: when the leases were last renewed.
    """
    before: WavesSoFar = previous or _before_first_wave(judgement)
    if previous and previous["past"] == judgement.get("started_early"):
        # That wave was chosen before the run had listened. Who leads and who lives is known better now.
        known = _before_first_wave(judgement)
        before = {**before, "leader": known["leader"], "leader_agreed": known["leader_agreed"], "alive": known["alive"]}
    leader, agreed, alive = _after_wave(judgement, before, variables)
    chosen = _wave_order.first_left(judgement["waves"], before["past"], leader)
    stopped = stop_reason(judgement, before, variables)
    if check_mode and not stopped:
        stopped = _expected_refusal(judgement, chosen, alive)
    failed = [name for name in chosen if (own := variables.get(name, {})).get("p2p_failed") and not rolls_back(own)]
    nodes = [] if stopped else [name for name in chosen if name not in failed]
    busy_since = before["busy_since"]
    if busy_since is None and not judgement["jobs"].keys().isdisjoint(nodes):
        busy_since = now
    waited = 0.0 if busy_since is None else now - busy_since
    lease_age = 0.0 if held_since is None else now - held_since
    has_majority = len(alive) >= judgement["before"]["state"]["quorum"]["majority"]
    return {
        "nodes": nodes,
        "rolled": [*before["rolled"], nodes],
        "times": [*before["times"], now],
        "past": before["past"] + chosen,
        "stopped": stopped,
        "leader": leader,
        "leader_agreed": agreed,
        "alive": sorted(alive),
        "lease_due": bool(nodes) and lease_age > float(settings["p2p_lease_seconds"]) / 3,
        "leader_required": agreed and judgement["expects_leader"],
        "busy_since": busy_since,
        "busy_wait": max(0.0, float(settings["p2p_busy_wait"]) - waited),
        "foreseen": sorted(alive) if check_mode else [],
        # Without a majority, a node can't join yet.
        "join_timeout": {
            name: float(settings["p2p_join_timeout"]) if has_majority and _has_to_join(judgement, name) else 0.0
            for name in nodes
        },
    }


def _before_first_wave(judgement: Judgement) -> WavesSoFar:
    state = judgement["before"]["state"]
    # With a leader that answers too late, no node could prove that it joined.
    leader = judgement["before"]["nodes"].get(state["leader"] or "")
    slow = leader is not None and "SERVICE_SLOW" in leader["findings"]
    return {
        "nodes": [],
        "rolled": [],
        "times": [],
        "past": [],
        "stopped": "",
        "leader": state["leader"],
        "leader_agreed": state["leader_agreed"] and not slow,
        "alive": state["quorum"]["alive_ids"],
        "busy_since": None,
    }


def _after_wave(
    judgement: Judgement, wave: WavesSoFar, variables: t.Mapping[str, Registered]
) -> tuple[str | None, bool, set[str]]:
    """The leader, whether it is agreed on, and the living voters, after a wave."""
    leader, agreed, alive = wave["leader"], wave["leader_agreed"], set(wave["alive"])
    had_majority = judgement["before"]["state"]["quorum"]["ok"]
    for name in wave["nodes"]:
        own = variables.get(name, {})
        reported = (own.get("p2p_restarted") or {}).get("leader")
        # A leader that came with the majority has to stay. If voters with a majority disagreed before, agreement comes
        # and goes until all of them are repaired.
        agreed = agreed or bool(reported and not had_majority)
        leader = reported if reported and agreed else leader
        if _votes(judgement, name) and restart_failure(own) is None:
            alive.add(name)
    return leader, agreed, alive


def _has_to_join(judgement: Judgement, name: str) -> bool:
    """Whether a node has to join the cluster. After a rollback, it may stay out if it was out at that time."""
    work = judgement["nodes"].get(name)
    back = work["back"] if work else None
    return back is None or back["connected"]


def _expected_refusal(judgement: Judgement, names: t.Iterable[str], alive: t.Collection[str]) -> str:
    """In check mode: why the guard would refuse to stop one of these nodes. Empty if it would not."""
    lists = [judgement["voters"], *filter(None, [judgement["former_voters"]])]
    down = judgement["before"]["work"]["down"]
    for name in names:
        stops_voter = any(name in voters for voters in lists) and name not in down
        if stops_voter and not guard.enough(name, alive, lists, judgement["voters_needed"]):
            others = ", ".join(sorted(set(alive) - {name})) or "nobody"
            return f"{name} would not be stopped: too few voters would be alive without it ({others})"
    return ""


def rolls_back(own: Registered) -> bool:
    """Whether the node is down and can't get new files, but was connected before an earlier run changed it.

    A killed run leaves such a node behind.
    """
    preview = own.get("p2p_back_to") or {}
    refused = bool((own.get("orchestrator_configured") or {}).get("failed"))
    return refused and bool(preview.get("previous")) and (preview.get("situation") or {}).get("connected") is not False


def stop_reason(judgement: Judgement, last: WavesSoFar, variables: t.Mapping[str, Registered]) -> str:
    """Why no wave may follow the `last` one. Empty if one may.

    The run ends if a voter does not come back, or another node that was connected. Nodes that were out before and stay
    out are reported, and the others are repaired.
    """
    reason = str(last["stopped"]) or "; ".join(
        why if why.startswith(name) else f"{name}: {why}"
        for name, why in failures(last, variables).items()
        if ends_run(judgement, last, name, variables.get(name) or {})
    )
    successor = judgement["successor"]
    if not reason and successor in {*skipped_for_jobs(judgement, variables), *failures(last, variables)}:
        # The former leader must not step down now, and Raft must stay on.
        return f"the new leader {successor} was not restarted"
    return reason


def restart_failure(variables: Registered) -> str | None:
    """Why a node did not come back from its restart. None if it did."""
    if variables.get("p2p_failed"):
        return _changes.reason(variables["p2p_failed"]["result"])
    results = [result for result in (variables.get("p2p_restarted"), variables.get("p2p_answering")) if result]
    if any(not item.get("unreachable") and not item.get("failed") and not item.get("skipped") for item in results):
        return None
    return "it became unreachable while it was being restarted"


def _rolled(last: WavesSoFar | None) -> list[list[str]]:
    return last["rolled"] if last else []


def failures(last: WavesSoFar | None, variables: t.Mapping[str, Registered]) -> dict[str, str]:
    """`{node: reason}` of the nodes that could not be repaired, or did not come back from a wave so far."""
    restarted = [name for nodes in _rolled(last) for name in nodes]
    unrepaired = [name for name, own in variables.items() if own.get("p2p_failed")]
    found = {name: restart_failure(variables.get(name) or {}) for name in dict.fromkeys([*restarted, *unrepaired])}
    return {name: why for name, why in found.items() if why}


def ends_run(judgement: Judgement, last: WavesSoFar | None, name: str, own: Registered) -> bool:
    """Whether no wave may follow because the restart of this node failed."""
    step = failure_of(own).get("failed_at")
    if not any(name in nodes for nodes in _rolled(last)):
        return False
    # If the lease is lost, another run is at work.
    if step == "lease":
        return True
    if _votes(judgement, name):
        # A voter whose startup method is in the way still runs, and says nothing about the others.
        return step != "startup"
    return step not in BEFORE_STOP and not _was_out(judgement, name)


def _votes(judgement: Judgement, name: str) -> bool:
    return name in judgement["voters"] or name in judgement["former_voters"]


def _was_out(judgement: Judgement, name: str) -> bool:
    """Whether the node is a worker that was not connected before the run."""
    return not _votes(judgement, name) and not judgement["before"]["nodes"][name]["connected"]


def not_started(judgement: Judgement, variables: t.Mapping[str, Registered]) -> dict[str, str]:
    """`{node: reason}` of the workers that were out of the cluster before, and that the run could not bring back."""
    last = last_wave(variables)
    return {
        name: why
        for name, why in failures(last, variables).items()
        if _was_out(judgement, name) and not ends_run(judgement, last, name, variables[name])
    }


def skipped_for_jobs(judgement: Judgement, variables: t.Mapping[str, Registered]) -> dict[str, str]:
    """`{node: its jobs}` of the nodes that were not restarted because that would have ended their jobs."""
    results = {name: own.get("p2p_restarted") or {} for name, own in variables.items()}
    return {
        name: str(result.get("left_reason")).partition(";")[0]
        for name, result in results.items()
        if result.get("left") and not result.get("recovered") and not judgement["nodes"][name]["back"]
    }


def of_run(variables: t.Mapping[str, Registered]) -> Registered:
    """Return the variables of any node. All of them have what the run has registered once for all hosts."""
    return next(iter(variables.values()), None) or {}


def _has_begun(own: Registered) -> bool:
    return own.get("p2p_restarted") is not None or own.get("p2p_failed") is not None


def last_wave(variables: t.Mapping[str, Registered]) -> Wave | None:
    """The last wave. If the run was stopped, without the nodes whose restart had not begun. None if there was none."""
    first = of_run(variables)
    last = first.get("p2p_wave")
    if not (last and first.get("p2p_stopped")):
        return last
    begun = [name for name in last["nodes"] if _has_begun(variables.get(name) or {})]
    return {**last, "nodes": begun, "rolled": [*last["rolled"][:-1], begun]}


def restarts(variables: t.Mapping[str, Registered]) -> list[Restarted]:
    """All restarts, in order."""
    last = last_wave(variables)
    found: list[Restarted] = []
    for number, (names, began) in enumerate(zip(last["rolled"], last["times"]) if last else (), 1):
        for name in names:
            own = variables.get(name) or {}
            failed = failure_of(own)
            result = failed or own.get("p2p_restarted") or {}
            if result.get("touched") is False and not (failed or result.get("left")):
                continue
            outcome = NodeOutcome.of_host(own)
            found.append(
                {
                    "node": name,
                    "wave": number,
                    "result": result,
                    "began": began + (result.get("waited") or 0.0),
                    "rolled_back": outcome is not None and outcome.status is Status.REVERTED,
                }
            )
    return found


def stayed_rolled_back(own: Registered) -> bool:
    """Whether the node's files were rolled back, and the new ones did not return afterwards."""
    rolled_back = (own.get("p2p_rolled_back") or {}).get("changed")
    returned = (own.get("p2p_gone_forward") or {}).get("changed")
    return bool(rolled_back and not returned)
