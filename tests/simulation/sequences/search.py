# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Searches for a sequence of runs and events that violates an invariant. Needs root.

python tests/simulation/sequences/search.py [--sequences N] [--lives N] [--seed N] [--shrink]
"""

from __future__ import annotations

import argparse
import pathlib
import secrets
import sys

ROOT = pathlib.Path(__file__).resolve().parents[3]
SEQUENCES, STEPS = 150, 16


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sequences", type=int, default=SEQUENCES)
    parser.add_argument("--seed", type=int, default=secrets.randbelow(10**9), help="the default is a new one")
    parser.add_argument("--shrink", action="store_true", help="shorten a failing sequence, which takes minutes")
    parser.add_argument("--kinds", nargs="*", default=[], help="only play these kinds of step, such as crash")
    parser.add_argument("--lives", type=int, help="so many lives of a training; the default is one for each sequence")
    arguments = parser.parse_args()
    print(f"Seed {arguments.seed}", flush=True)
    sys.path.insert(0, str(ROOT / "playbooks" / "collections"))
    from ansible_collections.ringrift.p2p.tests.simulation.sequences import invariants, lives, steps

    try:
        if arguments.sequences:
            steps.search(arguments.sequences, STEPS, arguments.seed, arguments.shrink, arguments.kinds)
        for number in range(arguments.sequences if arguments.lives is None else arguments.lives):
            lives.play(arguments.seed + number, STEPS, has_cluster=number % 4 == 3)
    except invariants.Violation as violation:
        print(f"Violation: {violation}", *violation.__notes__, sep="\n")
        return 1
    for played in filter(None, (steps.played, lives.played)):
        print("No violation in " + ", ".join(f"{count} {what}" for what, count in played.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
