# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A made-up cluster and the runs that work on it, as a state machine over the functions that ship.

The guard (`may_stop`), the join (`joined`), the leases (`decide`, `decide_release`, `new_lease`, `lease_suffices`)
and the order (`waves`, `next_wave`) are the real ones; everything around them (processes, answers, clocks,
controllers) is this file's.

What can go wrong is paid from a budget of faults: a node dies, a voter is cut off from the others, a machine boots and
has lost the lease that lay there, an answer to the guard is lost, a process neither stops nor starts, a controller
dies. What happens by itself is free: a node that runs
joins, voters elect, a service manager or a healer starts what is down, the lease of a dead run expires, another run is
begun. The list of voters may be changing, as with the software in the field: who waits for a restart counts by the one
before. RingRift's orchestrator needs only two voters, and a planned restart a majority.
`explore.py` goes through every order of it.
"""

from __future__ import annotations

import functools
import typing as t

from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import guard, lease
from ansible_collections.ringrift.p2p.plugins.plugin_utils._facts import _facts
from ansible_collections.ringrift.p2p.plugins.plugin_utils._topology import _voter_change, _wave_order
from ansible_collections.ringrift.p2p.tests.support import partial

WINDOW = 6.0
TIME_TO_LIVE = 3600.0
# Where a run stands. From GUARDED to TAKING_BACK it has its hand on a node.
LEASING, CHOOSING, GUARDED, STOPPED, JOINING, TAKING_BACK, RELEASING, ENDED, DEAD = (
    "leasing",
    "choosing",
    "guarded",
    "stopped",
    "joining",
    "taking back",
    "releasing",
    "ended",
    "dead",
)
AT_WORK = (GUARDED, STOPPED, JOINING, TAKING_BACK)
TAKES = {"acquire": "takes", "renew": "renews", "take_over": "takes over"}


class Run(t.NamedTuple):
    """A run of the playbook: where it stands, what it has planned, whose leases it holds, and whom it works on."""

    number: int
    at: str
    # The waves, as they were planned when it observed the cluster, and the leader that it heard of last.
    plan: tuple[tuple[str, ...], ...] = ()
    knows: str | None = None
    asked: int = 0
    held: frozenset[str] = frozenset()
    # A refused lease, or a node that did not come back: no wave follows.
    failed: bool = False
    # Its controller has died: what it does on a node goes on to its end there, and nothing after that.
    orphaned: bool = False
    done: frozenset[str] = frozenset()
    # Those of this wave that it has yet to turn to.
    left: tuple[str, ...] = ()
    node: str | None = None
    # The node is being taken back to what ran before.
    back: bool = False
    # Faults that the guard could not see when it looked: within its window, or after it.
    since: int = 0
    # It has found that the list of voters is changing.
    changing: bool = False


class State(t.NamedTuple):
    """The whole world: who is `up`, who of them is `seen` by others, who is `wanted` to be started anew."""

    up: frozenset[str]
    seen: frozenset[str]
    leader: str | None
    wanted: frozenset[str]
    # voter -> number of the run that holds its lease; a dead run's may have expired.
    leases: tuple[tuple[str, int], ...]
    expired: frozenset[int]
    runs: tuple[Run, ...]
    faults: int
    # Who runs, and whose answers do not come.
    lost: frozenset[str] = frozenset()
    # Cut off less than a window ago: the others' records still look as if they moved.
    stale: frozenset[str] = frozenset()


class Violation(Exception):
    """The state machine has reached what must never be."""


class World(t.NamedTuple):
    """The constants: names, and how much may happen."""

    voters: tuple[str, ...]
    workers: tuple[str, ...]
    faults: int = 2
    runs: int = 2
    # The list before, where the hosts file names other voters now.
    former: tuple[str, ...] = ()
    # Whether the nodes run RingRift's orchestrator.
    upstream: bool = False

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys((*self.voters, *self.former, *self.workers)))

    def needed(self, voters: t.Collection[str]) -> int:
        """Return how many voters the software needs. The model counts for itself, to notice a wrong guard."""
        majority = len(voters) // 2 + 1
        return min(2, majority) if self.upstream else majority

    def has_enough(self, voters: t.Collection[str], seen: t.Collection[str], more: int = 0) -> bool:
        """Return whether enough of the voters are seen, if `more` of the others count too."""
        return len(set(voters).intersection(seen)) + more >= self.needed(voters)

    def lists(self, run: Run) -> tuple[tuple[str, ...], ...]:
        """The lists of voters that a run knows to be in force."""
        return (self.voters, self.former) if run.changing else (self.voters,)

    def leased(self, run: Run) -> tuple[str, ...]:
        """Whose leases it asks for, in this order."""
        return tuple(dict.fromkeys(name for voters in self.lists(run) for name in voters))

    def told(self, name: str, old: frozenset[str]) -> tuple[str, ...]:
        """The voters by which a node counts; `old`: those that run with what was there before."""
        return self.former if self.former and name in old else self.voters

    def begin(self) -> State:
        """A whole cluster on which everybody has something to be restarted for, and nobody has begun."""
        names = frozenset(self.names)
        return State(names, names, (self.former or self.voters)[0], names, (), frozenset(), (), self.faults)


def make(voters: int, workers: int, faults: int = 2, runs: int = 2, replaced: int = 0, upstream: bool = False) -> World:
    """A world of so many nodes; so many of the voters, whoever leads among them, are to give their places to others."""
    names = tuple(f"v{number}" for number in range(voters + replaced))
    return World(
        names[replaced:],
        tuple(f"w{number}" for number in range(workers)),
        faults,
        runs,
        names[:voters] if replaced else (),
        upstream,
    )


# --- what the nodes say ----------------------------------------------------------------------------------------------


class Said(t.NamedTuple):
    """What the nodes' answers follow from."""

    up: frozenset[str]
    seen: frozenset[str]
    leader: str | None
    lost: frozenset[str]
    old: frozenset[str]


def _said(world: World, state: State, lost: frozenset[str] = frozenset(), seen: frozenset[str] = frozenset()) -> Said:
    """`seen`: those who are heard of beside those who really are."""
    return Said(state.up, state.seen | seen, state.leader, lost, state.wanted if world.former else frozenset())


@functools.cache
def _views(world: World, said: Said) -> dict[str, t.Any]:
    """What each node that runs says: it hears of those who are heard of, and names the leader if it is heard itself."""
    up, seen, leader, lost, old = said
    views: dict[str, t.Any] = {}
    for name in world.names:
        if name not in up:
            views[name] = None
            continue
        names = leader if name in seen else None
        views[name] = {
            "observer": name,
            "answers": name not in lost,
            "error": None,
            "samples": 7,
            "failures": int(name in lost),
            "window": WINDOW,
            "role": "leader" if names == name else "follower",
            "leader_id": names,
            "leaders_seen": [names] if names else [],
            "voter_node_ids": list(world.told(name, old)),
            "peers": {other: {"moved": True} for other in seen if other != name and name in seen},
        }
    return views


@functools.cache
def _allowed(world: World, node: str, said: Said, lists: tuple[tuple[str, ...], ...]) -> bool:
    views = _views(world, said)
    active, minimum = guard.active_voter_lists(lists, views), _facts.UPSTREAM_MIN_VOTERS if world.upstream else None
    return guard.may_stop_jointly(node, views, active, WINDOW, minimum_voters=minimum)["allowed"]


@functools.cache
def _joined(world: World, node: str, said: Said, changing: bool) -> bool:
    new = set(world.voters) - set(world.former) if changing else ()
    return bool(guard.check_joined(node, _views(world, said), world.voters, newly_listed=new)["joined"])


@functools.cache
def _cluster(world: World) -> t.Any:
    """The hosts file."""
    return partial.cluster({"hosts": {name: {"belongs": True} for name in world.names}, "voters": world.voters})


@functools.cache
def _change(world: World, said: Said) -> tuple[bool, bool]:
    """(whether a run that observes this finds that the list of voters changes, whether it may go on then)."""
    views: t.Any = _views(world, said)
    change = _voter_change.requested_change(_cluster(world), views, {})
    return bool(change), not (change and _voter_change.refusals(change, world.names, world.names, said.up))


@functools.cache
def _waves(
    world: World, wanted: frozenset[str], down: frozenset[str], leader: str | None, changing: bool
) -> tuple[tuple[str, ...], ...]:
    nodes = {name: {"answers": name not in down, "connected": name not in down} for name in world.names}
    order = {"batch_percent": 30, "former": world.former if changing else ()}
    planned = partial.waves(wanted, _cluster(world), {}, {"leader": leader, "nodes": nodes}, order)
    return tuple(tuple(wave) for wave in planned)


def holder(number: int) -> dict[str, t.Any]:
    """The run as a lease names it: each on a controller of its own, so that no process can prove another one dead."""
    return {
        "run_id": f"run-{number}",
        "user": "operator",
        "controller": f"controller-{number}",
        "machine_id": f"machine-{number}",
        "boot_id": f"boot-{number}",
        "pid_namespace": "pid",
        "pid": 100 + number,
        "pid_start": number,
    }


@functools.cache
def lease_decision(held_by: int | None, expired: bool, number: int) -> str:
    current = None
    if held_by is not None:
        clock: lease.Clock = {"time": 0.0, "uptime": 0.0, "boot_id": "node"}
        current = lease.new_lease(None, "acquire", holder(held_by), clock, TIME_TO_LIVE)
    now = TIME_TO_LIVE + 1.0 if expired else 10.0
    return lease.decide(current, holder(number), {"time": now, "uptime": now, "boot_id": "node"})["decision"]


@functools.cache
def keeps_lease(held_by: int | None, number: int) -> bool:
    """Whether a release by the run leaves the lease where it is."""
    current = None if held_by is None else {"holder": holder(held_by)}
    return lease.decide_release(current, f"run-{number}")["decision"] == "keep"


# --- steps -----------------------------------------------------------------------------------------------------------

Step = tuple[str, State]


def steps(world: World, state: State) -> t.Iterator[Step]:
    """Everything that may happen next, in words, with the state after it. Raises Violation."""
    yield from surroundings(world, state)
    for index, run in enumerate(state.runs):
        for words, after, changed in acts(world, state, run):
            runs = (*after.runs[:index], changed, *after.runs[index + 1 :])
            yield f"run {run.number}: {words}", after._replace(runs=runs)


def surroundings(world: World, state: State) -> t.Iterator[Step]:
    """What happens without a run's doing, faults among it."""
    names = world.names
    voting = dict.fromkeys((*world.voters, *world.former))
    if len(state.runs) < world.runs:
        yield "another run is begun", begun(world, state, len(state.runs))
    for name in names:
        worked_on = any(run.node == name and run.at == STOPPED for run in state.runs)
        if name not in state.up and not worked_on:
            yield f"{name} is started by its service manager or a healer", state._replace(up=state.up | {name})
        if name in state.up and name not in state.seen:
            yield f"{name} is heard of by others", state._replace(seen=state.seen | {name})
    if state.leader is None or state.leader not in state.seen:
        for name in voting:
            # By the list that it knows itself.
            listed = world.told(name, state.wanted)
            if name in state.seen.intersection(listed) and world.has_enough(listed, state.seen):
                yield f"{name} is elected", state._replace(leader=name)
    for run in state.runs:
        if (
            run.at == DEAD
            and run.number not in state.expired
            and any(number == run.number for _voter, number in state.leases)
        ):
            yield f"the leases of run {run.number} expire", state._replace(expired=state.expired | {run.number})
    if state.stale:
        yield "a window passes", state._replace(stale=frozenset())
    for name in state.lost:
        yield f"{name} answers again", state._replace(lost=state.lost - {name})
    if not state.faults:
        return
    fewer = _fault(state)
    for name in names:
        if name in state.up:
            gone = {name}
            leader = None if state.leader == name else state.leader
            yield f"FAULT {name} dies", fewer._replace(up=state.up - gone, seen=state.seen - gone, leader=leader)
        if name in state.seen:
            leader = None if state.leader == name else state.leader
            yield (
                f"FAULT {name} is cut off",
                fewer._replace(seen=state.seen - {name}, leader=leader, stale=state.stale | {name}),
            )
    for name in voting:
        if any(voter == name for voter, _number in state.leases):
            gone = {name}
            leases = tuple((voter, number) for voter, number in state.leases if voter != name)
            yield (
                f"FAULT the machine of {name} boots",
                fewer._replace(
                    up=state.up - gone,
                    seen=state.seen - gone,
                    leader=None if state.leader == name else state.leader,
                    leases=leases,
                ),
            )
    for name in voting:
        if name in state.up and name not in state.lost:
            yield f"FAULT an answer of {name} is lost", fewer._replace(lost=state.lost | {name})
    for index, run in enumerate(state.runs):
        if run.at not in (ENDED, DEAD) and not run.orphaned:
            runs = (*fewer.runs[:index], orphan(fewer.runs[index]), *fewer.runs[index + 1 :])
            yield f"FAULT the controller of run {run.number} dies", fewer._replace(runs=runs)


def begun(world: World, state: State, number: int) -> State:
    """After one more run has observed the cluster and planned its waves. Raises Violation where it forgets a node."""
    down = frozenset(world.names) - state.up
    changing, may = _change(world, _said(world, state))
    if not may:
        return state._replace(runs=(*state.runs, Run(number, ENDED)))
    plan = _waves(world, state.wanted, down, state.leader, changing)
    forgotten = state.wanted - {name for wave in plan for name in wave}
    if forgotten:
        raise Violation(f"run {number} plans without {', '.join(sorted(forgotten))}, which waits for a restart")
    return state._replace(runs=(*state.runs, Run(number, LEASING, plan, state.leader, changing=changing)))


def orphan(run: Run) -> Run:
    """The run after the death of its controller. A node is not left stopped by that."""
    if run.at in (GUARDED, STOPPED, JOINING):
        return run._replace(orphaned=True, plan=(), left=(), done=frozenset())
    return Run(run.number, DEAD)


def _fault(state: State) -> State:
    """One fault less is left, and no guard that has looked already knows of it."""
    return state._replace(
        faults=state.faults - 1,
        runs=tuple(run._replace(since=run.since + 1) if run.at in AT_WORK else run for run in state.runs),
    )


def acts(world: World, state: State, run: Run) -> t.Iterator[tuple[str, State, Run]]:
    """What a run may do next: (words, the state after it, the run after it). Raises Violation."""
    node = run.node
    if run.at == LEASING:
        yield from _lease(world, state, run)
    elif run.at == CHOOSING:
        yield from _choose(world, state, run)
    elif run.at == TAKING_BACK:
        assert node is not None
        yield from _turn_to(world, state, run, node)
    elif run.at == GUARDED:
        assert node is not None
        after = state._replace(up=state.up - {node}, seen=state.seen - {node})
        if state.leader == node:
            after = after._replace(leader=None)
        _check_stop(world, state, after, run)
        yield f"stops {node}", after, run._replace(at=STOPPED)
        if state.faults:
            yield f"FAULT {node} does not stop", state._replace(faults=state.faults - 1), _let_go(run, failed=True)
    elif run.at == STOPPED:
        assert node is not None
        wanted = state.wanted | {node} if run.back else state.wanted - {node}
        yield f"starts {node}", state._replace(up=state.up | {node}, wanted=wanted), run._replace(at=JOINING)
        if state.faults:
            yield f"FAULT {node} does not start", state._replace(faults=state.faults - 1), run._replace(at=JOINING)
    elif run.at == JOINING:
        assert node is not None
        if _joined(world, node, _said(world, state), run.changing):
            yield f"sees {node} back", state, _let_go(run._replace(knows=state.leader), failed=run.failed or run.back)
        elif run.back or run.orphaned:
            yield f"gives up waiting for {node}", state, _let_go(run, failed=True)
        else:
            # The files of what ran before are put back; then it is restarted with them, under the same guard.
            changed = run._replace(at=TAKING_BACK, back=True, since=0)
            yield f"gives up waiting for {node}", state._replace(wanted=state.wanted | {node}), changed
    elif run.at == RELEASING:
        kept = tuple((voter, number) for voter, number in state.leases if keeps_lease(number, run.number))
        yield "gives its leases back", state._replace(leases=kept), Run(run.number, ENDED)


def _let_go(run: Run, failed: bool) -> Run:
    """The run without its hand on a node."""
    if run.orphaned:
        return Run(run.number, DEAD)
    run = run._replace(at=CHOOSING, left=tuple(name for name in run.left if name != run.node), node=None)
    # What a run knows that goes no further is forgotten, so that equal states are equal.
    if failed:
        run = run._replace(plan=(), knows=None, done=frozenset())
    return run._replace(failed=failed, back=False, since=0)


def _lease(world: World, state: State, run: Run) -> t.Iterator[tuple[str, State, Run]]:
    """One voter's lease is taken, or all are counted."""
    leased = world.leased(run)
    if run.asked < len(leased):
        voter = leased[run.asked]
        following = run._replace(asked=run.asked + 1)
        # Whom a run has its hand on is down as a process, not as a machine.
        if voter not in state.up and all(other.node != voter for other in state.runs):
            yield f"can't reach {voter}", state, following
        leases = dict(state.leases)
        other = leases.get(voter)
        decision = lease_decision(other, other in state.expired, run.number)
        if decision == "refuse":
            yield f"is refused the lease of {voter}", state, following._replace(failed=True, plan=(), knows=None)
            return
        leases[voter] = run.number
        after = state._replace(leases=tuple(sorted(leases.items())))
        yield f"{TAKES[decision]} the lease of {voter}", after, following._replace(held=run.held | {voter})
        return
    # Who refused was reachable.
    reachable = leased if run.failed else run.held
    if all(lease.lease_suffices(run.held, reachable, voters, True) for voters in world.lists(run)):
        yield "holds a majority of the leases", state, run._replace(at=CHOOSING)
    else:
        yield "lacks a majority of the leases", state, Run(run.number, RELEASING)


def _choose(world: World, state: State, run: Run) -> t.Iterator[tuple[str, State, Run]]:
    for node in run.left:
        yield from _turn_to(world, state, run, node)
    if run.left:
        return
    if run.failed:
        yield "goes no further", state, Run(run.number, RELEASING)
        return
    wave = tuple(_wave_order.next_wave(run.plan, run.done, run.knows))
    if wave:
        yield f"comes to {', '.join(wave)}", state, run._replace(left=wave, done=run.done.union(wave))
        return
    left = sorted({name for planned in run.plan for name in planned} - run.done)
    if left:
        raise Violation(f"run {run.number} ends without {', '.join(left)}, which waits for a restart")
    yield "has nothing left to do", state, Run(run.number, RELEASING)


def _turn_to(world: World, state: State, run: Run, node: str) -> t.Iterator[tuple[str, State, Run]]:
    """The beginning of the act on a node, up to the guard's answer."""
    run = run._replace(node=node)
    allowed = run._replace(at=GUARDED, since=0)
    if node in state.up and node not in state.wanted and not run.back:
        yield f"finds {node} as wanted", state, _let_go(run, failed=run.failed)
    elif node not in world.leased(run):
        yield f"turns to the worker {node}", state, allowed
    elif node not in run.held or dict(state.leases).get(node) != run.number:
        yield f"finds no lease of its own on {node}", state, _let_go(run, failed=True)
    elif node not in state.up:
        yield f"turns to {node}, which is down", state, run._replace(at=STOPPED, since=0)
    elif _allowed(world, node, _said(world, state, state.lost, state.stale & state.up), world.lists(run)):
        unseen = len(state.stale.intersection(world.leased(run)))
        yield f"is allowed to stop {node}", state, allowed._replace(since=unseen)
        if node == state.leader:
            for other in world.told(node, state.wanted):
                if other != node and other in state.seen:
                    # The guard is asked again, with the other one in the lead.
                    again = run if run.at == TAKING_BACK else run._replace(node=None)
                    yield f"hands over from {node} to {other}", state._replace(leader=other), again
    else:
        yield f"is refused to stop {node}", state, _let_go(run, failed=True)


# --- what must never be ----------------------------------------------------------------------------------------------


def _check_stop(world: World, before: State, after: State, run: Run) -> None:
    """Check that the stop of a voter leaves enough others, except for faults that the guard could not have seen.

    While the list of voters changes, that holds for each list by which some node counts.
    """
    if run.node not in world.leased(run):
        return
    for voters in world.lists(run):
        alive = [name for name in voters if name in after.seen]
        counts = voters == world.voters or any(world.told(name, after.wanted) == voters for name in alive)
        if counts and not world.has_enough(voters, alive, run.since):
            raise Violation(
                f"run {run.number} stops {run.node}: "
                f"{len(alive)} of {len(voters)} voters are left, {world.needed(voters)} needed"
            )
    others = [
        item
        for item in before.runs
        if item.at in AT_WORK and item.number != run.number and item.node in world.leased(item)
    ]
    if others:
        raise Violation(f"run {run.number} stops {run.node} while run {others[0].number} works on {others[0].node}")


def check(world: World, state: State) -> None:
    """What holds in every state. Raises Violation."""
    for run in state.runs:
        if run.at in (ENDED, DEAD) and run.node is not None:
            raise Violation(f"run {run.number} has ended with its hand on {run.node}")
        if run.at == ENDED and any(number == run.number for _voter, number in state.leases):
            raise Violation(f"run {run.number} has ended and holds leases")


def check_end(world: World, state: State) -> None:
    """What holds where nothing happens any more: every run has ended, and everybody runs. Raises Violation."""
    going = [run for run in state.runs if run.at not in (ENDED, DEAD)]
    if going:
        raise Violation(f"run {going[0].number} never ends: it is {going[0].at}")
    down = {*world.names} - state.up
    if down:
        raise Violation(f"{', '.join(sorted(down))} is left down")


def converged(world: World, state: State) -> bool:
    """Whether everybody runs what is wanted, and is heard of."""
    return not state.wanted and state.seen == frozenset(world.names)
