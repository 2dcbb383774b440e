# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs `rival_managers` on a cron line and a keepalive script.

Run it as `rival_lab.py WORK`, as root in new PID and mount namespaces. It prints a JSON object with the module's result
at each step, and whether the line and the process existed afterwards.
"""

from __future__ import annotations

import importlib
import json
import subprocess
import sys
import time
import typing as t
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "playbooks" / "collections"))
isolation: t.Any = importlib.import_module("ansible_collections.ringrift.p2p.tests.unit.isolation")
LINE = "* * * * * root /root/p2p_keepalive.sh\n"
TABLE = Path("/etc/cron.d/ringrift")


def ask(work: Path, **arguments: t.Any) -> t.Any:
    """Run the module, with its records in the test's folder, and return its result."""
    return isolation.ask("rival_managers", records=str(work / "records"), _ansible_diff=True, **arguments)


def running(script: Path, started: bool) -> bool:
    """Return whether a shell runs the script and is not suspended. With `started`, wait for it to appear."""
    limit = time.monotonic() + (180 if started else 0)
    while True:
        for folder in Path("/proc").glob("[0-9]*"):
            words = (folder / "cmdline").read_bytes().split(b"\0")
            state = (folder / "stat").read_bytes().rpartition(b")")[2].split()[0]
            if words[1:2] == [bytes(script)] and state not in (b"Z", b"T"):
                return True
        if time.monotonic() >= limit:
            return False
        time.sleep(0.02)


def main() -> None:
    work = Path(sys.argv[1])
    TABLE.parent.mkdir(exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", str(TABLE.parent)], check=True)
    TABLE.write_text(LINE)
    script = work / "p2p_keepalive.sh"
    script.write_text("while :; do sleep 600; done\n")
    shell = subprocess.Popen(["/bin/sh", str(script)], stdout=subprocess.DEVNULL)
    steps = []
    for title, arguments in (
        ("check disabled", {"state": "disabled", "_ansible_check_mode": True}),
        ("only processes", {"state": "disabled", "kinds": ["process"]}),
        ("disabled", {"state": "disabled"}),
        ("disabled again", {"state": "disabled"}),
        ("check restored", {"state": "restored", "_ansible_check_mode": True}),
        ("restored", {"state": "restored"}),
        ("restored again", {"state": "restored"}),
        ("check paused", {"state": "paused", "run": "r1", "_ansible_check_mode": True}),
        ("left alone", {"state": "paused", "run": "r1", "leave": [str(TABLE)]}),
        ("paused", {"state": "paused", "run": "r1"}),
        ("paused again", {"state": "paused", "run": "r2"}),
        ("of another run", {"state": "resumed", "run": "r2"}),
        ("check resumed", {"state": "resumed", "_ansible_check_mode": True}),
        ("resumed", {"state": "resumed", "run": "r1"}),
        ("only the line", {"state": "disabled", "kinds": ["cron"]}),
        ("the rest", {"state": "paused", "run": "r3"}),
        ("resumed but for good", {"state": "resumed"}),
        ("paused once more", {"state": "paused", "run": "r4"}),
        ("check for good", {"state": "disabled", "_ansible_check_mode": True}),
        ("for good", {"state": "disabled"}),
        ("nothing paused", {"state": "resumed"}),
        ("all back", {"state": "restored"}),
        ("no run", {"state": "paused"}),
        ("wrong", {"state": "disabled", "kinds": [], "stop_timeout": 0}),
    ):
        answer = ask(work, **arguments)
        shell.poll()
        back = not title.startswith("check") and any(
            line.startswith(("resumed process", "restored process")) for line in answer.get("done", [])
        )
        steps.append([title, answer, TABLE.read_text() == LINE, running(script, back)])
    sys.stdout.write(json.dumps(steps))


if __name__ == "__main__":
    main()
