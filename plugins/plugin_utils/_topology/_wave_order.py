# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide which nodes may restart together, and in which order.

All functions are pure.
"""

import typing as t

from ...module_utils._cluster import guard
from ...module_utils._cluster.view import ClusterState
from .._hosts_file._types import Cluster
from ._types import ClusterPlan

DEFAULT_BATCH_PERCENT = 30


class WaveOptions(t.NamedTuple):
    """The inputs that decide the order, in addition to the cluster, its plan and its state."""

    # The percentage of workers that restart together.
    batch_percent: int = DEFAULT_BATCH_PERCENT
    # Nodes with jobs.
    busy: t.Collection[str] = ()
    # The previous voter list, while the list is changing.
    former: t.Collection[str] = ()
    # Nodes that did not respond, but may run an orchestrator.
    unresponsive: t.Collection[str] = ()
    # Code or settings change, so no voter should be the first to try them.
    workers_first: bool = False
    # Stopping Raft's leader early would make it elect another one, which leads on for 30 s after Raft has lost quorum.
    raft_leaders: t.Collection[str] = ()


def _relay_partners(plan: ClusterPlan) -> dict[str, set[str]]:
    """Return `{relay: the relays that must not restart with it}`, because some node has only these two."""
    partners: dict[str, set[str]] = {}
    relays = plan["relays"]
    for assigned in (relays["previous"], relays["assignments"]):
        for pair in assigned.values():
            for name in pair[:2]:
                partners.setdefault(name, set()).update(pair[:2])
    return partners


def waves(
    names: t.Iterable[str], cluster: Cluster, plan: ClusterPlan, state: ClusterState, options: WaveOptions
) -> list[list[str]]:
    """Group the nodes in `names` into waves. A wave starts when the previous one has rejoined.

    1. Nodes that neither respond nor are connected, all at once. A voter is only included if it is proven to run no
       orchestrator, because a late response proves nothing.
    2. Idle workers in batches, disconnected ones first. A batch never has both relays of a node, or all seeds of a
       class.
    3. Voters one by one, unresponsive ones first and busy ones last. While the voter list is changing, new voters go
       first and former ones last. Among equals, Raft's leader goes last.
    4. Workers with jobs, in batches. The run waits for their jobs, and other nodes should not have to wait too. With
       `workers_first`, they go before the voters.
    5. The current leader.
    """
    hosts, leader = cluster["hosts"], state["leader"]
    if not state["leader_agreed"]:
        # If there are several leaders, the coordinator stays.
        leader = plan["coordinator"] or leader
    selected = sorted({name for name in names if name in hosts})
    listed, former, busy = set(cluster["voters"]), set(options.former), set(options.busy)
    # Nodes that were queried and did not respond. If other nodes receive its heartbeats, such a node is only slow.
    not_responding = {name for name, node in state["nodes"].items() if node["answers"] is False and name != leader}
    connected = {name: node["connected"] for name, node in state["nodes"].items()}
    voters = listed | former
    never_in_first_wave = busy | (voters & set(options.unresponsive))
    first_wave = [
        name for name in selected if name in not_responding and not connected[name] and name not in never_in_first_wave
    ]
    remaining = sorted(set(selected).difference(first_wave))
    workers = [name for name in remaining if name not in voters and name != leader]
    workers.sort(key=lambda name: connected.get(name) is not False)
    size = max(1, len(workers) * options.batch_percent // 100)
    partners = _relay_partners(plan)
    # A node that does not respond can't serve as a seed, even if this run starts it.
    seeds = [
        {owner for owner in group["owners"].values() if owner} - not_responding for group in plan["seeds"].values()
    ]
    idle = _batches([name for name in workers if name not in busy], size, partners, seeds)
    waiting = _batches([name for name in workers if name in busy], size, partners, seeds)
    voting = [[name] for name in remaining if name in voters and name != leader]
    voting.sort(key=lambda wave: wave[0] in options.raft_leaders)
    voting.sort(
        key=lambda wave: (wave[0] in former, wave[0] not in listed, wave[0] in busy, wave[0] not in not_responding)
    )
    last = [[leader]] if leader and leader in remaining else []
    middle = waiting + voting if options.workers_first else voting + waiting
    return ([first_wave] if first_wave else []) + idle + middle + last


def _batches(
    workers: t.Sequence[str], size: int, partners: t.Mapping[str, set[str]], seeds: t.Sequence[set[str]]
) -> list[list[str]]:
    """Split workers into batches of at most `size`. Each worker goes into the first batch that it may join."""
    batches: list[set[str]] = []
    first_open = 0
    for name in workers:
        batch = next((other for other in batches[first_open:] if _may_join(name, other, size, partners, seeds)), None)
        if batch is None:
            batch = set()
            batches.append(batch)
        batch.add(name)
        # Skipping full batches keeps large clusters fast.
        while first_open < len(batches) and len(batches[first_open]) >= size:
            first_open += 1
    position = {name: number for number, name in enumerate(workers)}
    return [sorted(batch, key=position.__getitem__) for batch in batches]


def _may_join(
    name: str, batch: set[str], size: int, partners: t.Mapping[str, set[str]], seeds: t.Sequence[set[str]]
) -> bool:
    if len(batch) >= size or not partners.get(name, set()).isdisjoint(batch):
        return False
    return not any(name in nodes and nodes <= {*batch, name} for nodes in seeds)


def with_canary(
    planned: t.Sequence[list[str]], down: t.AbstractSet[str], busy: t.Container[str] = ()
) -> list[list[str]]:
    """Give the first node that runs a wave of its own, so that a faulty change stops only that one.

    A `busy` node may be skipped, so the node after it restarts alone, too.
    """
    result: list[list[str]] = []
    has_canary = False
    for wave in map(list, planned):
        while wave and not (has_canary or set(wave) <= down):
            result.append([wave.pop(0)])
            has_canary = result[-1][0] not in busy
        if wave:
            result.append(wave)
    return result


def with_early_voter(
    planned: t.Sequence[list[str]],
    changes: t.Mapping[str, t.AbstractSet[str]],
    voters: t.Sequence[str],
    state: ClusterState,
    options: WaveOptions,
) -> list[list[str]]:
    """Restart the first voter right after the canary, so that the other workers restart during that voter's soak.

    `changes` has the untested changes of each node. The voter only passes connected workers, so no repair waits for it,
    and only if nothing is expected to hold it up.
    """
    result, connected = list(planned), set(state["connected_ids"])
    position = next((number for number, wave in enumerate(result) if not set(wave).isdisjoint(voters)), 0)
    if not position:
        return result
    voter, earlier = result[position][0], list(enumerate(result[:position]))
    is_ready = voter in connected and voter not in (state["leader"], *options.busy, *options.raft_leaders)
    may_stop = state["leader_agreed"] and guard.has_enough_voters(voter, state["quorum"]["alive_ids"], [voters], None)
    suitable = {name for name in connected.difference(options.busy) if changes[voter] <= changes.get(name, set())}
    canary = next((number for number, wave in earlier if not suitable.isdisjoint(wave)), None)
    if changes[voter] and is_ready and may_stop and canary is not None:
        repairs = [number for number, wave in earlier if not connected.issuperset(wave)]
        result.insert(max([canary, *repairs]) + 1, result.pop(position))
    return result


def with_needed_voters_first(
    planned: t.Sequence[list[str]], voters: t.Sequence[str], alive: t.Iterable[str], minimum: int | None
) -> list[list[str]]:
    """Bring missing voters back before each restart of a live voter that the guard would otherwise refuse."""
    remaining, up = list(planned), set(alive)
    ordered = []
    while remaining:
        wave = remaining[0]
        if any(name in up and not guard.has_enough_voters(name, up, [voters], minimum) for name in wave):
            missing = set(voters) - up
            wave = next((later for later in remaining if not missing.isdisjoint(later)), wave)
        remaining.remove(wave)
        ordered.append(wave)
        up.update(name for name in wave if name in voters)
    return ordered


def leader_last(planned: t.Sequence[t.Sequence[str]], leader: str | None) -> list[list[str]]:
    """Return the `planned` waves in the order in which they run. If `leader` restarts alone, it goes last."""
    return sorted(map(list, planned), key=lambda wave: wave == [leader])


def next_wave(planned: t.Sequence[t.Sequence[str]], done: t.Container[str], leader: str | None) -> list[str]:
    """Return the next of the `planned` waves that is not `done`, or an empty list if there is none.

    The leader may have changed since the waves were planned. If the current `leader` would restart alone, other waves
    go first. Every wave still runs exactly once.
    """
    return next((wave for wave in leader_last(planned, leader) if not any(name in done for name in wave)), [])
