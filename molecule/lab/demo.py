# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnose and repair a cluster with 9 of 22 nodes disconnected, and install an empty one. Then run again.

`make demo` runs this. It only exits with 0 if all nodes are connected, all GPUs work, and the second run has changed
nothing. It prints how long each part took.
"""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
import time

import containers
import host
from topology import NAMES, OUTSIDE, ROOT, SMALL

import inventory

PLAYBOOKS = os.path.join(ROOT, "playbooks")
CONFIGURATION = os.path.join(inventory.FOLDER, "p2p.yml")
# Fewer and larger waves, and time for them where the machine has other work, too. The stand-in joins within seconds.
SETTINGS = "p2p_batch=100 p2p_join_timeout=180 p2p_join_grace=10 p2p_stable_for=3"
TOKEN = "token-of-the-demo"
LAB_ENVIRONMENT = {
    "LAB_FIELD_VERSION": "earlier",
    "LAB_FIELD_SELFPLAY": "1",
    "LAB_FIELD_TOKEN": TOKEN,
    # Cron would take up to a minute to start this node.
    "LAB_FIELD_STARTS": "runpod-a100-1:on_start",
    # The demo leaves conflicting supervisors to the scenarios.
    "LAB_FIELD_TWO_MANAGERS": "",
    "LAB_FIELD_OTHER_UNIT": "",
}
EMPTY = "vast-29129151"
# The last line of a run, for scripts.
SUMMARY = re.compile(r"^p2p: .*\bchanged=\d+ ")
NOTICE = f"""\
The nodes are containers with simulated GPUs. Their orchestrator is a stand-in: it has the faults of RingRift's, but its
jobs only sleep. {EMPTY} was just rented, and has nothing of RingRift yet."""
WHAT_NEXT = f"""\
The nodes keep running. To look at them yourself, and to remove them:
  . .venv/bin/activate
  ansible-playbook ringrift.p2p.diagnose -i {os.path.relpath(CONFIGURATION, ROOT)}
  make demo-down"""


def title(text):
    """A heading in the output."""
    print(f"\n=== {text}", flush=True)


def play(name, reports):
    """Run a playbook on the lab, show its output, and return its summary line as a dict. Exit if it fails."""
    command = [
        os.path.join(os.path.dirname(sys.executable), "ansible-playbook"),
        os.path.join(PLAYBOOKS, name),
        f"--inventory={CONFIGURATION}",
        f"--extra-vars=p2p_reports_directory={reports} {SETTINGS}",
    ]
    summary = None
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True, bufsize=1) as process:
        for line in process.stdout:
            print(line, end="", flush=True)
            if SUMMARY.match(line):
                summary = dict(word.split("=", 1) for word in line.split() if "=" in word)
    if process.returncode != 0:
        sys.exit(f"{name} ended with status {process.returncode}")
    if summary is None:
        sys.exit(f"{name} ended without its last line")
    return summary


def create_lab(names):
    """Create the neglected cluster. Exit if that fails."""
    command = [sys.executable, os.path.join(os.path.dirname(__file__), "lab.py"), "break", "--only", *names]
    if subprocess.run([*command, f"--empty={EMPTY}"], env={**os.environ, **LAB_ENVIRONMENT}, check=False).returncode:
        sys.exit(1)
    # The token is in the inventory, because the commands that a run prints have no environment variables.
    inventory.set_variables(EMPTY, orchestrator_cluster_token=TOKEN)


def timed(times, name, work, *arguments):
    """The result of the work; how many seconds it took goes into `times`."""
    start = time.monotonic()
    result = work(*arguments)
    times[name] = time.monotonic() - start
    return result


def snapshot(summary, moment):
    """Return the state of the cluster `before` or `after` a run."""
    return json.loads(inventory.read(os.path.join(ROOT, summary["report"], "report.json")))[moment]


def working_gpus(state):
    """Return how many GPUs are working, and how many there are."""
    counts = [node["gpus"] for node in state["nodes"].values() if "gpus" in node]
    return sum(gpus["ready"] - gpus["without_job"] for gpus in counts), sum(gpus["total"] for gpus in counts)


def main():
    """Run the demo."""
    times = {}
    reports = inventory.REPORTS
    small = "--small" in sys.argv[1:] or not host.has_room_for_all_nodes()
    names = SMALL if small else NAMES
    disconnected = [name for name in names if name in OUTSIDE]
    title(f"A cluster with {len(disconnected)} of {len(names)} nodes disconnected")
    print(NOTICE, flush=True)
    # Nodes that a larger demo has left running would join this cluster.
    containers.remove(containers.running().keys() - set(names))
    timed(times, "lab up and broken", create_lab, names)
    title("Find what is wrong, repair it, and install the empty node")
    repair = timed(times, "repair", play, "stabilize.yml", reports)
    title("A second run, which should change nothing")
    after = timed(times, "second run", play, "stabilize.yml", os.path.join(reports, "second"))
    title("The end")
    for name, seconds in times.items():
        print(f"{name:24} {seconds:6.0f} s")
    before = snapshot(repair, "before")
    (working_before, _total), (working, total) = working_gpus(before), working_gpus(snapshot(after, "after"))
    print(f"\nConnected nodes: {before['connected']}/{len(names)} before the repair, {after['connected']} after it.")
    print(f"Working GPUs: {working_before}/{total} before the repair, {working}/{total} after it.")
    print(f"Report: {os.path.relpath(reports)}/latest/report.html\n\n{WHAT_NEXT}", flush=True)
    if after["changed"] != "0":
        sys.exit(f"The second run has changed {after['changed']} nodes.")
    if after["verdict"] != "healthy":
        sys.exit(f"The cluster is {after['verdict']}.")
    if after["connected"] != f"{len(names)}/{len(names)}" or working != total:
        sys.exit("Some nodes are still disconnected or idle.")


if __name__ == "__main__":
    try:
        main()
    except containers.LabError as error:
        sys.exit(f"lab: {error}")
