# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run a playbook once, and split its time into what the nodes need, the quorum guard, other waits, and the rest.

    split_run.py [--checkout FOLDER] [--tasks] stabilize -i <inventory> [options of ansible-playbook]

The nodes' time is that in which at least one of them stops, starts, joins or soaks. The other waits are the tasks that
wait for heartbeats, for followers to adopt a leader, and for a stable cluster. The run is a real one, so use a lab's
inventory. `--checkout` measures another release. `--tasks` also lists the slowest tasks.
"""

import argparse
import collections
import json
import os
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

HERE = Path(__file__).resolve().parent
WAITING_ACTIONS = ("node_info", "follow_leader", "cluster_health")
Event = t.Mapping[str, t.Any]


class Split(t.NamedTuple):
    """The seconds of one run. `nodes`, `soak`, `guard`, `waits` and `rest` add up to `seconds`."""

    seconds: float
    nodes: float
    soak: float
    guard: float
    waits: float
    rest: float


class Run(t.NamedTuple):
    """One measured run. `tasks` has the seconds of each task name, the slowest first."""

    status: int
    output: str
    split: Split
    tasks: list[tuple[str, float]]


def covered(periods: t.Iterable[tuple[float, float]]) -> float:
    """Return the seconds that at least one of the periods covers."""
    total, reached = 0.0, float("-inf")
    for start, end in sorted(periods):
        total += max(0.0, end - max(start, reached))
        reached = max(reached, end)
    return total


def split(events: t.Sequence[Event], seconds: float) -> Split:
    """Split the seconds of a run. A restart is reported when it ends, and a soak when it begins."""
    restarts, with_guard = [], []
    for event in events:
        if "restart" in event:
            times, end = event["restart"], event["time"]
            start = end - times["stopped_after"] - times["started_after"] - times["joined_after"]
            restarts.append((start, end))
            with_guard.append((start - times["waited"], end))
    soak = sum(event.get("soak", 0.0) for event in events)
    nodes, guard = covered(restarts), covered(with_guard) - covered(restarts)
    tasks = [event for event in events if "task" in event]
    waiting = [(task["time"], end["time"]) for task, end in zip(tasks, tasks[1:]) if task["action"] in WAITING_ACTIONS]
    parts = (nodes, soak, guard, covered(waiting + with_guard) - covered(with_guard))
    return Split(*(round(part, 1) for part in (seconds, *parts, seconds - sum(parts))))


def task_seconds(events: t.Sequence[Event], start: float, end: float) -> list[tuple[str, float]]:
    """Return the seconds of each task name, the slowest first."""
    tasks = [{"task": "Start Ansible", "time": start}, *(event for event in events if "task" in event)]
    seconds: dict[str, float] = collections.defaultdict(float)
    for task, following in zip(tasks, [*tasks[1:], {"time": end}]):
        seconds[task["task"]] += following["time"] - task["time"]
    return sorted(seconds.items(), key=lambda item: -item[1])


def measure(
    checkout: Path, playbook: str, options: t.Sequence[str], variables: t.Mapping[str, str] | None = None
) -> Run:
    """Run a playbook of a checkout. `variables` are added to its environment."""
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as log:
        environment = {
            "ANSIBLE_CONFIG": str(checkout / "ansible.cfg"),
            "ANSIBLE_CALLBACK_PLUGINS": str(HERE / "callback_plugins"),
            "P2P_RUN_EVENTS": log.name,
            **(variables or {}),
        }
        start = time.time()
        process = subprocess.run(
            [sys.executable, "-m", "ansible", "playbook", f"playbooks/{playbook}.yml", *options],
            cwd=checkout,
            env={**os.environ, **environment},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        end, events = time.time(), [json.loads(line) for line in log]
    return Run(process.returncode, process.stdout, split(events, end - start), task_seconds(events, start, end))


def main() -> int:
    """Print the output of the run and its split, and return its exit status."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--checkout", type=Path, default=HERE.parents[1])
    parser.add_argument("--tasks", action="store_true")
    parser.add_argument("playbook")
    parser.add_argument("options", nargs=argparse.REMAINDER)
    arguments = parser.parse_args()
    run = measure(arguments.checkout.resolve(), arguments.playbook, arguments.options)
    print(run.output, end="")
    for name, seconds in run.tasks[: 15 if arguments.tasks else 0]:
        print(f"{seconds:6.1f} s  {name}")
    print(json.dumps({"case": arguments.playbook, **run.split._asdict()}))
    return run.status


if __name__ == "__main__":
    sys.exit(main())
