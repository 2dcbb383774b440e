# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the cost of evaluating a cluster grows: the plan, the desired files, the findings and the work for 20 and for 200
nodes, in CPU time. Ten times the nodes may cost 12.5 times as much. The hosts file is already parsed, as it is in a
run.

Run from the checkout: ``python tools/bench/evaluation_bench.py [--nodes 20]``. Prints one JSON line for each case,
and exits with 1 if a case exceeds the bound.
"""

import argparse
import gc
import importlib
import json
import pathlib
import sys
import time

FACTOR, BOUND = 10, 12.5
UNREACHABLE = {"unreachable": True, "msg": "ssh: connect to host 192.0.2.1 port 22: Connection timed out"}


def cases(healthy, text):
    """Yield the name and the observations of each case. Each case changes the observations of the one before."""
    observed = healthy.cluster(text)
    names = list(observed)
    reachable, others = names[: len(names) // 10], names[len(names) // 10 :]
    yield "all nodes healthy", observed
    observed.update(dict.fromkeys(others, UNREACHABLE))
    lost = set(others)
    for name in reachable:
        peers = observed[name]["observation"]["view"]["peers"]
        for peer in lost.intersection(peers):
            peers[peer] = {"moved": False, "silent": True, "quiet_for": None, "claims_lead": False}
    yield "90 % unreachable", observed
    for name in reachable[5:]:
        healthy.down({name: observed[name]}, name)
    healthy.unheard({name: observed[name] for name in reachable[:5]}, *reachable[5:])
    yield "90 % unreachable, the other workers down", observed
    observed.update(dict.fromkeys(reachable[1:], UNREACHABLE))
    yield "all but one unreachable", observed


def measure(healthy, nodes):
    """Return the CPU seconds of one evaluation for each case. Short ones are repeated, and the fastest run counts."""
    text, seconds = healthy.hosts_file(nodes), {}
    for case, observed in cases(healthy, text):
        times = []
        while sum(times) < 2.0 and len(times) < 5:
            gc.collect()
            started = time.process_time()
            healthy.judge_complete(text, list(observed), observed)
            times.append(time.process_time() - started)
        seconds[case] = min(times)
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=20, help="the size of the smaller cluster")
    nodes = parser.parse_args().nodes
    sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "playbooks" / "collections"))
    healthy = importlib.import_module("ansible_collections.ringrift.p2p.tests.support.healthy")
    small, large = measure(healthy, nodes), measure(healthy, FACTOR * nodes)
    for case in small:
        figures = {
            "case": case,
            f"cpu_seconds_for_{nodes}": round(small[case], 3),
            f"cpu_seconds_for_{FACTOR * nodes}": round(large[case], 3),
            "factor": round(large[case] / small[case], 1),
            "bound": BOUND,
            "kept": large[case] <= BOUND * small[case],
        }
        print(json.dumps(figures), flush=True)
    sys.exit(0 if all(large[case] <= BOUND * small[case] for case in small) else 1)


if __name__ == "__main__":
    main()
