# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long it takes to judge the locks and processes of a host with 10,000 files in its temporary folder and 2,000
processes.

Prints one JSON object with the best of seven runs in seconds (what neighbours on the machine add is not the work's),
and exits 1 above the limit of 0.3 s. Needs root or user namespaces, for a PID namespace of its own.
"""

from __future__ import annotations

import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "playbooks" / "collections"))
FILES, PROCESSES, RUNS, LIMIT = 10_000, 2_000, 7, 0.3


def populate(folder: Path) -> None:
    """The files of a busy node: most are nobody's business, a good part matches the glob, some are lock-shaped."""
    for number in range(FILES):
        kind = number % 20
        name = (
            "p2p_%d.log"
            if kind < 6
            else "p2p_%d.lock"
            if kind == 6
            else "p2p_%d.pid"
            if kind == 7
            else "p2p_%d.json"
            if kind == 8
            else "other_%d"
        )
        (folder / (name % number)).write_bytes(b"%d\n" % (2 + number % PROCESSES) if kind < 8 else b'{"peers": []}')


def inside(work: Path) -> dict:
    """The measurement, as root of a PID namespace."""
    from ansible_collections.ringrift.p2p.plugins.module_utils._locks import cleaning, content
    from ansible_collections.ringrift.p2p.plugins.module_utils._starts import processes

    temporary, coordination = work / "tmp", work / "coordination"
    temporary.mkdir()
    coordination.mkdir()
    populate(temporary)
    (coordination / content.CLAIM).write_text('{"managed_by": "manual", "pid": 2}')
    script = work / "p2p_orchestrator.py"
    script.write_text("import time\ntime.sleep(600)\n")
    children = [
        subprocess.Popen([sys.executable, str(script)]),
        subprocess.Popen(["sleep", "600", "p2p_orchestrator.py"], stderr=subprocess.DEVNULL),
    ]
    children += [subprocess.Popen(["sleep", str(600 + number)]) for number in range(PROCESSES - len(children))]
    times, work_times = [], []
    for _run in range(RUNS):
        begin, begin_work = time.perf_counter(), time.process_time()
        locks = cleaning.clean(str(coordination), paths=[str(temporary / "p2p_*")], port=1, settle=0, check=True)
        found = processes.scan()
        times.append(time.perf_counter() - begin)
        work_times.append(time.process_time() - begin_work)
    for child in children:
        child.kill()
    verdicts = {
        verdict: sum(lock["verdict"] == verdict for lock in locks)
        for verdict in sorted({lock["verdict"] for lock in locks})
    }
    return {
        "benchmark": "locks",
        "files": FILES,
        "processes": PROCESSES,
        "judged": len(locks),
        "verdicts": verdicts,
        "orchestrators": len(found),
        "seconds": round(min(times), 3),
        "median": round(statistics.median(times), 3),
        "worst": round(max(times), 3),
        "cpu_seconds": round(min(work_times), 3),
        "limit": LIMIT,
        "passed": min(times) <= LIMIT,
    }


def main() -> int:
    if sys.argv[1:2] == ["--inside"]:
        sys.stdout.write(json.dumps(inside(Path(sys.argv[2]))))
        return 0
    rootless = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    with tempfile.TemporaryDirectory() as work:
        done = subprocess.run(
            [
                "unshare",
                *rootless,
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
                sys.executable,
                __file__,
                "--inside",
                work,
            ],
            stdout=subprocess.PIPE,
            encoding="utf-8",
            check=True,
        )
    print(done.stdout)
    return 0 if json.loads(done.stdout)["passed"] else 1


if __name__ == "__main__":
    sys.exit(main())
