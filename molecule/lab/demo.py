# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The whole story on this machine: a cluster with 9 of 22 nodes out of it is diagnosed and repaired, and once more with
nothing to do.

Run by `make demo`. Ends with status 0 only where the cluster is whole and the second run changed nothing; prints
how long each part took.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
import time

import containers
import host
import lab
from topology import NAMES, OUTSIDE, ROOT

import inventory

PLAYBOOKS = os.path.join(ROOT, "playbooks")
CONFIGURATION = os.path.join(inventory.FOLDER, "p2p.yml")
# Fewer and larger waves, and time for them where the machine has other work, too.
SETTINGS = "p2p_batch=50 p2p_join_timeout=180"
VOTERS = ("hetzner-cpu1", "hetzner-cpu2", "nebius-backbone-1", "nebius-h100-3", "vultr-a100-20gb")
# With --small, or where the kernel has no room for all nodes: the voters, a stale lock, and unreachable seeds.
SMALL = (*VOTERS, "lambda-gh200-2", "vast-30274241")
# The last line of a run, for scripts.
LAST = re.compile(r"^p2p: .*\bchanged=(\d+) ")
WHAT_NEXT = f"""\
The nodes keep running. To look at them yourself, and to remove them:
  . .venv/bin/activate
  ansible-playbook ringrift.p2p.diagnose -i {os.path.relpath(CONFIGURATION, ROOT)}
  make demo-down"""


def title(text):
    """A heading in the output."""
    print(f"\n=== {text}", flush=True)


def play(name, reports):
    """Runs a playbook on the lab, shows its output, gives how many nodes it changed; a failure ends the program."""
    command = [
        os.path.join(os.path.dirname(sys.executable), "ansible-playbook"),
        os.path.join(PLAYBOOKS, name),
        f"--inventory={CONFIGURATION}",
        f"--extra-vars=p2p_reports_directory={reports} {SETTINGS}",
    ]
    changed = None
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        for line in process.stdout:
            print(line, end="", flush=True)
            match = LAST.match(line)
            if match:
                changed = int(match.group(1))
    if process.returncode != 0:
        sys.exit(f"{name} ended with status {process.returncode}")
    if changed is None:
        sys.exit(f"{name} ended without its last line")
    return changed


def timed(times, name, work, *arguments):
    """The result of the work; how many seconds it took goes into `times`."""
    start = time.monotonic()
    result = work(*arguments)
    times[name] = time.monotonic() - start
    return result


def main():
    """Gives the exit code."""
    times = {}
    reports = inventory.REPORTS
    small = "--small" in sys.argv[1:] or not host.has_room_for_all_nodes()
    names = SMALL if small else NAMES
    disconnected = [name for name in names if name in OUTSIDE]
    title(f"A cluster with {len(disconnected)} of {len(names)} nodes disconnected")
    # Nodes that a larger demo has left running would join this cluster.
    containers.remove(containers.running().keys() - set(names))
    timed(times, "lab up and broken", lab.raise_nodes, list(names), "break", small)
    if small:
        lab.wait(len(names) - len(disconnected), 120)
    print(lab.show(lab.state()))
    title("What is wrong")
    timed(times, "diagnosis", play, "diagnose.yml", os.path.join(reports, "diagnosis"))
    title("Repair")
    timed(times, "repair", play, "stabilize.yml", reports)
    title("A second run, which should change nothing")
    changed = timed(times, "second run", play, "stabilize.yml", os.path.join(reports, "second"))
    title("The end")
    judged = lab.wait(len(names), 60)
    print(lab.show(judged))
    for name, seconds in times.items():
        print(f"{name:24} {seconds:6.0f} s")
    print(
        f"Connected nodes: {len(names) - len(disconnected)} before the repair, {judged['connected']} after it. "
        f"Report: {os.path.relpath(reports)}/latest/report.html"
    )
    print(f"\n{WHAT_NEXT}")
    if changed:
        print(f"the second run was not idle: it changed {changed} nodes", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except lab.LabError as error:
        sys.exit(f"lab: {error}")
