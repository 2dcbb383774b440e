# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Split runs into the time that nodes need to stop, start, join and soak, the quorum guard, other waits, and the rest.
The lab has eight nodes with the stand-in for RingRift's orchestrator. Each run is measured once.

Run from the checkout, as root: ``python tools/bench/runs_bench.py``. For any other lab, use ``split_run.py``.
"""

import json
import os
import subprocess
import sys

from lab_bench import INVENTORY, LAB, ROOT
from split_run import measure

sys.path.insert(0, str(ROOT / "molecule" / "lab"))
import containers

LEADER, STANDBY = "mac-studio", "hetzner-cpu1"
VOTERS = (STANDBY, "hetzner-cpu2", "nebius-backbone-1", "nebius-h100-3", "vultr-a100-20gb")
WORKERS = ("lambda-gh200-5", "vast-30274241")


def run(case: str, playbook: str, *options: str) -> None:
    """Measure one run, and print its figures. Exit if it fails."""
    result = measure(ROOT, playbook, [f"--inventory={INVENTORY}", *options])
    if result.status:
        sys.exit(f"{case} exited with {result.status}:\n{result.output[-4000:]}")
    print(json.dumps({"case": case, **result.split._asdict()}), flush=True)


def main() -> None:
    """Measure the runs in a new lab, and remove it."""
    environment = {**os.environ, "LAB_MAC": "1", "LAB_FIELD_COORDINATORS": LEADER}
    subprocess.run([*LAB, "host"], check=True, stdout=subprocess.DEVNULL)
    try:
        command = [*LAB, "break", "--only", LEADER, *VOTERS, *WORKERS]
        subprocess.run(command, env=environment, check=True, stdout=subprocess.DEVNULL)
        subprocess.run([*LAB, "status", f"--wait={len(VOTERS)}"], check=True, stdout=subprocess.DEVNULL)
        # Otherwise, the worker that fails to join would count as starting, and get no repair.
        run("repair of two workers", "stabilize", "--extra-vars=p2p_join_grace=0")
        run("nothing to do", "stabilize")
        run("protect", "protect")
        containers.docker("kill", containers.PREFIX + LEADER)
        run("diagnosis with a dead leader", "diagnose")
        run("failover", "stabilize", f"--extra-vars=p2p_leader={STANDBY} p2p_switched_off={LEADER}")
    finally:
        subprocess.run([*LAB, "down"], check=False, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    main()
