# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Count the keeper's restarts of a healthy but slow orchestrator during an hour at a load of 50.

The keeper has its default settings. The orchestrator is a mock that takes 30 s for each response. At the end it is
frozen, and the keeper has to replace it: a keeper that never restarts anything must not pass. `make overload` runs
this in PID and network namespaces of its own. `--short` waits only until a false restart would be due.
"""

from __future__ import annotations

import datetime
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from ansible_collections.ringrift.p2p.tests.unit import isolation
from ansible_collections.ringrift.p2p.tools.bench import run as bench
from ansible_collections.ringrift.p2p.tools.pages import measured

KEEPER = bench.ROOT / "roles" / "orchestrator" / "files" / "keeper.py"
SECONDS = 200 if "--short" in sys.argv[1:] else 3600
LOAD, RESPONSE_SECONDS = 50, 30
# The default of `orchestrator_hang_seconds`, and how long the replacement may take on an overloaded machine.
HANG_SECONDS, REPLACEMENT_LIMIT = 180, 600
# With their low priority, the loops leave the keeper enough processor time to make a wrong decision.
BUSY_LOOP = ["nice", "-n", "19", "sh", "-c", "while :; do :; done"]
MOCK = f"""
import os, socket, time
print(os.getpid(), file=open("starts", "a"), flush=True)
server = socket.create_server(("127.0.0.1", 8770))
while True:
    with server.accept()[0] as connection:
        if connection.recv(99):
            time.sleep({RESPONSE_SECONDS})
            connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n")
            print(file=open("responses", "a"), flush=True)
"""


def lines(path: Path) -> list[str]:
    """Return the lines of a file that may not exist yet."""
    return path.read_text().splitlines() if path.exists() else []


def start_keeper(folder: Path) -> None:
    """Start the keeper with the mock, and start it again whenever it exits, as a service manager does."""
    (folder / "p2p_orchestrator.py").write_text(MOCK)
    script = folder / "start"
    script.write_text(f"#!/bin/sh\nKEEPER_HANG_SECONDS={HANG_SECONDS}\nexec {sys.executable} p2p_orchestrator.py\n")
    script.chmod(0o755)
    subprocess.Popen(["sh", "-c", 'while :; do "$@"; done', "sh", sys.executable, KEEPER, script], cwd=folder)


def measure(folder: Path) -> tuple[list[list[str]], bool]:
    """Return the rows of the result, and whether the goals are met. The end of the namespace stops all processes."""
    # The load is a moving average, so it rises faster with more loops.
    loops = [subprocess.Popen(BUSY_LOOP) for _loop in range(3 * LOAD)]
    while os.getloadavg()[0] < LOAD:
        time.sleep(1)
    for loop in loops[LOAD:]:
        loop.kill()
    start_keeper(folder)
    loads, end = [], time.monotonic() + SECONDS
    while time.monotonic() < end:
        time.sleep(10)
        loads.append(os.getloadavg()[0])
    starts, responses = lines(folder / "starts"), len(lines(folder / "responses"))
    os.kill(int(starts[-1]), signal.SIGSTOP)
    frozen_at = time.monotonic()
    while lines(folder / "starts") == starts and time.monotonic() < frozen_at + REPLACEMENT_LIMIT:
        time.sleep(1)
    was_replaced = lines(folder / "starts") != starts
    replacement = f"{time.monotonic() - frozen_at:.0f} s" if was_replaced else "never"
    rows = [
        [f"False restarts in {SECONDS} s", str(len(starts) - 1), "0"],
        ["Responses to the keeper's probes", str(responses), ""],
        ["Load, median and lowest", f"{statistics.median(loads):.0f} and {min(loads):.0f}", str(LOAD)],
        ["From SIGSTOP until the next start, at the same load", replacement, ""],
    ]
    return rows, len(starts) == 1 and responses > 0 and was_replaced


def main() -> int:
    """Measure, and print the results."""
    if os.getpid() != 1 or not isolation.own_network():
        sys.exit("Run this as root, with `make overload`.")
    machine, commit = bench.machine(), bench.commit()
    with tempfile.TemporaryDirectory() as folder:
        rows, passed = measure(Path(folder))
    method = (
        f"{LOAD} busy loops of low priority run beside the keeper, which has its default settings. Its orchestrator "
        f"is a mock that takes {RESPONSE_SECONDS} s for each response. At the end the mock is frozen, to show that "
        "the keeper still acts."
    )
    measurement: measured.Measurement = {
        "title": "The keeper on an overloaded machine",
        "method": method,
        "command": "make overload",
        "machine": machine,
        "day": datetime.date.today().isoformat(),
        "commit": commit,
        "missed": "" if passed else "the keeper did not restart exactly the frozen orchestrator.",
        "tables": [{"columns": ["What", "Measured", "Goal"], "rows": rows}],
        "notes": [],
    }
    print(measured.section(measurement))
    return int(not passed)


if __name__ == "__main__":
    sys.exit(main())
