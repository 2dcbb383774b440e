# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much longer than `ansible p2p -m ping` a run takes that finds nothing to do, on the controller.

Run from the checkout: ``python tests/bench/stages_bench.py [--pairs 5]``. Takes turns, ping and playbook, on 22 nodes
that answer with what was recorded; `lab_bench.py` does it over SSH. Medians of the pairs. Prints one JSON line a
playbook; ends with 1 where one takes longer than its bound.
"""

from __future__ import annotations

import argparse
import json
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Callable

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.tests.bench import fake_nodes

BOUND = 1.8
NODES = 22


def compare(
    case: str, ping: Callable[[], float], run: Callable[[], float], count: int, bound: float = BOUND, **more
) -> bool:
    """Takes turns so many times, prints the medians, and gives whether the bound is kept."""
    pairs = [(ping(), run()) for _pair in range(count)]
    seconds_of_ping, seconds = (statistics.median(pair[place] for pair in pairs) for place in (0, 1))
    times = statistics.median(longer / shorter for shorter, longer in pairs)
    figures = {
        "case": f"{case} with nothing to do, median of {count} pairs",
        "seconds": round(seconds, 2),
        "seconds_of_ping": round(seconds_of_ping, 2),
        "times_ping": round(times, 2),
        "bound": bound,
        "kept": times <= bound,
    }
    print(json.dumps({**figures, **more}), flush=True)
    return times <= bound


def wall(done: dict) -> float:
    """Seconds that a program of Ansible took. Ends the benchmark where it failed."""
    if done["status"]:
        sys.exit(done["output"][-4000:])
    return done["wall"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=5)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        nodes = fake_nodes.Nodes(pathlib.Path(folder), NODES)
        kept = [
            compare(
                f"{name}.yml, {NODES} recorded nodes",
                lambda: wall(nodes.ping()),
                lambda name=name: wall(nodes.play(name)),
                options.pairs,
            )
            for name in ("stabilize", "diagnose")
        ]
    sys.exit(0 if all(kept) else 1)


if __name__ == "__main__":
    main()
