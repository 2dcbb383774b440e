# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Time a repair, `status`, `diagnose`, an idle run and an update beside `ansible p2p -m ping`, on the lab over SSH. The
repair and the update run once. The others take turns, and their medians count. The figures have no bound.

Run it as root. Each checkout and each size gets a new lab, which is removed afterwards. If a run fails, the figures
before it are printed, the other labs are still measured, and the exit status is 1.
"""

import argparse
import json
import os
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "molecule" / "lab"))

import topology

import inventory

LAB = [sys.executable, str(ROOT / "molecule" / "lab" / "lab.py")]
INVENTORY = Path(inventory.FOLDER, "p2p.yml")
SIZES = {7: topology.SMALL, 22: topology.NAMES}
# Cron would take up to a minute to start RunPod's node.
LAB_ENVIRONMENT = {"LAB_FIELD_STARTS": "runpod-a100-1:on_start"}
PING = ("adhoc", "p2p", "--module-name=ping")
REPEATED = {"status": "status", "diagnose": "diagnose", "idle run": "stabilize"}


class RunFailed(Exception):
    """A command has failed, or has not had the expected result."""


def lab(*words: str) -> None:
    """Run a command of the lab."""
    environment = {**os.environ, **LAB_ENVIRONMENT}
    if subprocess.run([*LAB, *words], env=environment, check=False, stdout=subprocess.DEVNULL).returncode:
        raise RunFailed(f"lab.py {words[0]} has failed")


def ansible(checkout: Path, *words: str, expected: str = "") -> float:
    """Return how many seconds a program of Ansible takes. It must succeed, and print the expected text."""
    began = time.monotonic()
    done = subprocess.run(
        [sys.executable, "-m", "ansible", *words, f"--inventory={INVENTORY}"],
        cwd=checkout,
        env={**os.environ, "ANSIBLE_CONFIG": str(checkout / "ansible.cfg")},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode or expected not in done.stdout:
        output = (done.stdout + done.stderr)[-4000:]
        raise RunFailed(
            f"{' '.join(words)} should print {expected!r} and exit with 0. It exited with {done.returncode}:\n{output}"
        )
    return time.monotonic() - began


def measure(checkout: Path, size: int, rounds: int) -> Iterator[tuple[str, float]]:
    """Yield the case and the seconds of each run in a new lab."""

    def play(name: str, expected: str) -> float:
        # Nodes that fail to join are reported as starting at first, and no run should be timed while it waits for that.
        return ansible(checkout, "playbook", f"playbooks/{name}.yml", "-e", "p2p_join_grace=0", expected=expected)

    lab("break", "--only", *SIZES[size])
    lab("status", f"--wait={len({*SIZES[size]} - {*topology.OUTSIDE})}")
    # This opens the SSH connections, which all later runs reuse.
    ansible(checkout, *PING)
    yield "repair", play("stabilize", f" connected={size}/{size} ")
    for _round in range(rounds):
        yield "ping", ansible(checkout, *PING)
        for case, playbook in REPEATED.items():
            yield case, play(playbook, " changed=0 " if playbook == "stabilize" else "")
    lab("publish")
    yield "update", play("update", f" changed={size} ")


def main() -> int:
    """Print one JSON line for each case, and return the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--checkouts", nargs="+", type=Path, default=[ROOT], help="the collections to measure")
    parser.add_argument("--nodes", nargs="+", type=int, choices=SIZES, default=list(SIZES))
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    for checkout in options.checkouts:
        if not (checkout / "playbooks" / "stabilize.yml").is_file():
            parser.error(f"{checkout} is not a checkout of this collection")
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    lab("host")
    status = 0
    for size in options.nodes:
        for checkout in map(Path.resolve, options.checkouts):
            seconds: dict[str, list[float]] = {}
            try:
                for case, duration in measure(checkout, size, options.rounds):
                    seconds.setdefault(case, []).append(duration)
            except RunFailed as error:
                print(f"{checkout.name} on {size} nodes: {error}", file=sys.stderr, flush=True)
                status = 1
            finally:
                lab("down")
            for case, times in seconds.items():
                median = statistics.median(times)
                figures = {"case": case, "nodes": size, "checkout": checkout.name, "seconds": round(median, 1)}
                figures["spread"] = round(max(times) - min(times), 1)
                if "ping" in seconds:
                    figures["times_ping"] = round(median / statistics.median(seconds["ping"]), 1)
                print(json.dumps(figures), flush=True)
    return status


if __name__ == "__main__":
    sys.exit(main())
