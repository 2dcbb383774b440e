# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explores every order of events of `world.py`, breadth first, and tells the shortest story that breaks a promise.

python tests/simulation/model/explore.py [--voters 5] [--workers 1] [--faults 2] [--runs 2] [--replaced 0] [--upstream]
"""

from __future__ import annotations

import argparse
import re
import sys
import time
import typing as t
from collections import deque
from pathlib import Path

sys.path[:0] = [
    str(Path(__file__).resolve().parents[3] / "playbooks" / "collections"),
    str(Path(__file__).resolve().parent),
]

import world as model

# What must be reached, or the exploration would prove nothing.
PROBES = {
    "the guard refuses": r"is refused to stop v",
    "a lease is refused": r"is refused the lease",
    "the leases of a dead run are taken over": r"takes over the lease",
    "a node does not come back": r"gives up waiting",
    "a process does not stop": r"does not stop",
    "a machine that boots has lost its lease": r"machine of v\d+ boots",
    "a majority of the leases is missing": r"lacks a majority",
    "a run does its whole work": r"has nothing left to do",
}


class Explored(t.NamedTuple):
    """What was found: states and steps, the probes that were reached, whether all was seen, and a broken promise."""

    states: int
    steps: int
    reached: frozenset[str]
    complete: bool
    story: list[str] | None
    violation: str | None


def explore(world: model.World, seconds: float = 600.0) -> Explored:
    """Breadth first, so that the first story found is a shortest one."""
    began = time.monotonic()
    first = world.begin()
    # state -> (the state before it, what happened)
    came: dict[model.State, tuple[model.State, str] | None] = {first: None}
    waiting = deque([first])
    reached: set[str] = set()
    taken = 0
    while waiting:
        if taken % 1024 == 0 and time.monotonic() - began > seconds:
            return Explored(len(came), taken, frozenset(reached), False, None, None)
        state = waiting.popleft()
        moved = False
        try:
            model.check(world, state)
            for words, after in model.steps(world, state):
                taken += 1
                moved = True
                reached.update(name for name in {*PROBES} - reached if re.search(PROBES[name], words))
                if after not in came:
                    came[after] = state, words
                    waiting.append(after)
            if not moved:
                model.check_end(world, state)
        except model.Violation as exc:
            return Explored(len(came), taken, frozenset(reached), False, story(came, state), str(exc))
    return Explored(len(came), taken, frozenset(reached), True, None, None)


def story(came: t.Mapping[model.State, tuple[model.State, str] | None], state: model.State) -> list[str]:
    """How a state was come to, in words."""
    told: list[str] = []
    before = came[state]
    while before is not None:
        told.append(before[1])
        before = came[before[0]]
    return told[::-1]


def main(words: t.Sequence[str]) -> int:
    """Explores; returns 1 where a promise is broken, or where what must be reached was not."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").split("\n", maxsplit=1)[0])
    for name, default in (("voters", 3), ("workers", 1), ("faults", 2), ("runs", 2), ("replaced", 0)):
        parser.add_argument(f"--{name}", type=int, default=default)
    parser.add_argument("--upstream", action="store_true", help="RingRift's rule: two voters are enough")
    parser.add_argument("--seconds", type=float, default=600.0)
    parser.add_argument("--no-probes", action="store_true", help="small worlds can't reach all that must be reached")
    options = parser.parse_args(words)
    began = time.monotonic()
    world = model.make(
        options.voters, options.workers, options.faults, options.runs, options.replaced, options.upstream
    )
    found = explore(world, options.seconds)
    missing = [] if options.no_probes else sorted(set(PROBES) - found.reached)
    print(
        f"{options.voters} voters, {options.replaced} to be replaced, {options.workers} workers, "
        f"{options.faults} faults, {options.runs} runs, {world.needed(world.voters)} voters needed: "
        f"{found.states} states, {found.steps} steps in {time.monotonic() - began:.0f} s"
        + ("" if found.complete or found.violation else " (not all: the time is up)")
    )
    if found.violation:
        print(f"BROKEN: {found.violation}")
        print(
            "\n".join(f"{number:3}. {step}" for number, step in enumerate([*(found.story or ()), found.violation], 1))
        )
    elif missing:
        print(f"{'NOT REACHED' if found.complete else 'not reached by then'}: {'; '.join(missing)}")
    return int(bool(found.violation or (missing and found.complete)))


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
