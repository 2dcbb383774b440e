# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much longer than `ansible p2p -m ping` a run takes that finds nothing to do: the lab's 22 nodes, over SSH.

Run from the checkout, as root: ``python tools/bench/lab_bench.py [--pairs 11]``. Raises the lab with its faults,
stabilises it, and then takes turns, ping and playbook; removes the lab. Medians of the pairs. The window in
which voters are watched is waited for whatever the speed; it is the shortest allowed here. Prints one JSON line a
playbook. The ratio is only reported, and has no bound.
"""

from __future__ import annotations

import argparse
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAB = [sys.executable, str(ROOT / "molecule" / "lab" / "lab.py")]
INVENTORY = ROOT / ".work" / f"lab{os.environ.get('RINGRIFT_LAB', '')}" / "inventory" / "p2p.yml"
WINDOW = 2


def compare(case: str, ping: Callable[[], float], run: Callable[[], float], count: int, **more) -> None:
    """Run both in turn `count` times, and print the medians."""
    pairs = [(ping(), run()) for _pair in range(count)]
    seconds_of_ping, seconds = (statistics.median(pair[place] for pair in pairs) for place in (0, 1))
    times = statistics.median(longer / shorter for shorter, longer in pairs)
    figures = {
        "case": f"{case} with nothing to do, median of {count} pairs",
        "seconds": round(seconds, 2),
        "seconds_of_ping": round(seconds_of_ping, 2),
        "times_ping": round(times, 2),
    }
    print(json.dumps({**figures, **more}), flush=True)


def ansible(*words: str) -> float:
    """Seconds that a program of Ansible took. Ends the benchmark where it fails."""
    began = time.monotonic()
    done = subprocess.run(
        [sys.executable, "-m", "ansible", *words, f"--inventory={INVENTORY}"],
        cwd=ROOT,
        env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg")},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode:
        sys.exit(f"{' '.join(words)} ended with {done.returncode}:\n{(done.stdout + done.stderr)[-4000:]}")
    return time.monotonic() - began


def play(name: str, *words: str) -> float:
    return ansible(
        "playbook", f"playbooks/{name}.yml", f"--extra-vars=p2p_reports_directory={ROOT}/.work/bench", *words
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=11)
    options = parser.parse_args()
    subprocess.run([*LAB, "host"], check=True, stdout=subprocess.DEVNULL)
    try:
        subprocess.run([*LAB, "break"], check=True, stdout=subprocess.DEVNULL)
        play("stabilize")
        for name in ("stabilize", "diagnose"):
            compare(
                f"{name}.yml, 22 nodes over SSH",
                lambda: ansible("adhoc", "p2p", "--module-name=ping"),
                lambda name=name: play(name, f"--extra-vars=p2p_window={WINDOW}"),
                options.pairs,
                window_seconds=WINDOW,
            )
    finally:
        subprocess.run([*LAB, "down"], check=False, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
