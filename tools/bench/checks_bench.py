# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The CPU time of `status` and of the scheduled check with training loops, beside `ansible p2p -m ping`. The playbooks
are real, and the nodes respond with recorded observations, without SSH. The first check saves each loop's set, and its
time includes reading the files for the nodes. The second one finds all sets saved. Each run is measured once, and the
figures have no bound.

It needs neither Docker nor root, but 10 GB of free disk. The exit status is 1 if a run fails or does not save a set.
"""

import argparse
import json
import os
import secrets
import sys
import tempfile
import typing as t
from pathlib import Path

import fake_nodes
from ansible_collections.ringrift.p2p.plugins.plugin_utils._monitoring import _schedule
from ansible_collections.ringrift.p2p.tests.support.work_folder import WorkFolder

# The loops' sets have these sizes in turn. Half of each is the network, and the rest is the data of the window.
SET_MEGABYTES, DATA_FILES = (20, 60), 4
NODES_PER_LOOP = 12


def add_loop(nodes: fake_nodes.Nodes, number: int, megabytes: int) -> None:
    """Create a work folder, and let a node report a running loop in it."""
    folder = WorkFolder(nodes.folder / "loops" / str(number), window=DATA_FILES + 1)
    folder.begin()
    # Each random byte gives two characters.
    half = megabytes * 10**6 // 4
    for iteration in range(1, DATA_FILES + 1):
        is_last = iteration == DATA_FILES
        folder.finish(secrets.token_hex(half) if is_last else "", is_last, data=secrets.token_hex(half // DATA_FILES))
    nodes.runs_loop(number, folder.path)


def cpu_seconds(run: t.Mapping[str, t.Any]) -> float:
    """Return the CPU time of a run, or exit if it has failed."""
    if run["status"]:
        sys.exit(f"A run exited with {run['status']}:\n{run['output'][-4000:]}")
    return round(float(run["cpu"]), 1)


def measure(folder: Path, count: int) -> dict[str, object]:
    """Return the figures of a cluster with this many nodes."""
    nodes = fake_nodes.Nodes(folder, count)
    sizes = [SET_MEGABYTES[index % 2] for index in range(max(2, count // NODES_PER_LOOP))]
    for index, megabytes in enumerate(sizes):
        add_loop(nodes, count - 1 - index, megabytes)
    figures: dict[str, object] = {"case": f"{count} nodes, {len(sizes)} loops, {sum(sizes)} MB"}
    figures["ping"] = cpu_seconds(nodes.ping())
    figures["status"] = cpu_seconds(nodes.play("status"))
    figures["check that saves"] = cpu_seconds(nodes.play("diagnose"))
    if len(list(folder.glob("networks/*/*/continue/set.json"))) != len(sizes):
        sys.exit("The first check has not saved all sets.")
    figures["next check"] = cpu_seconds(nodes.play("diagnose"))
    if len(nodes.remote()) != count:
        sys.exit("The second check has called a node more than once.")
    return figures


def main() -> None:
    """Print one JSON line for each size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", nargs="+", type=int, default=[9, 72])
    os.environ[_schedule.COPY_VARIABLE] = "800"
    for count in parser.parse_args().nodes:
        with tempfile.TemporaryDirectory() as folder:
            print(json.dumps(measure(Path(folder), count)), flush=True)


if __name__ == "__main__":
    main()
