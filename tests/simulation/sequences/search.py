# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Searches for a sequence of runs and events that violates an invariant. Needs root.

python tests/simulation/sequences/search.py [--sequences N] [--seed N] [--shrink]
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
    arguments = parser.parse_args()
    print(f"Seed {arguments.seed}", flush=True)
    sys.path.insert(0, str(ROOT / "playbooks" / "collections"))
    from ansible_collections.ringrift.p2p.tests.simulation.sequences import invariants, steps

    try:
        steps.search(arguments.sequences, STEPS, arguments.seed, arguments.shrink, arguments.kinds)
    except invariants.Violation as violation:
        print(f"Violation in sequence {steps.played['sequences']}: {violation}", *violation.__notes__, sep="\n")
        return 1
    print("No violation in " + ", ".join(f"{count} {what}" for what, count in steps.played.items()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
