# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a command, and kills it once the node is in the middle of a change.

killed.py NODE written|stopped COMMAND...
"""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.environ["LAB"]))

import containers

HISTORY = "/var/lib/ringrift-p2p/generations"
RUNS = "pgrep -f '[p]2p_orchestrator'"
MOMENTS = {
    # The new files are there, and the orchestrator still runs with the old ones.
    "written": f"grep -q '\"pending\": null' {HISTORY}/history.json && {RUNS} && echo yes",
    # The orchestrator was stopped to start with the new files.
    "stopped": f"ls {HISTORY}/records/*.json && ! {RUNS} && echo yes",
}


def main(node, moment, *command):
    """Fails if the command ends before that moment."""
    with subprocess.Popen(command) as run:
        while "yes" not in containers.execute(node, "sh", "-c", MOMENTS[moment], check=False):
            if run.poll() is not None:
                raise SystemExit(f"it ended with status {run.returncode} before it was killed")
            time.sleep(0.1)
        run.send_signal(signal.SIGSTOP)
        subprocess.run(["pkill", "-KILL", "--parent", str(run.pid)], check=False)
        run.kill()


if __name__ == "__main__":
    main(*sys.argv[1:])
