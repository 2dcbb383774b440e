# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The drill: twelve accidents on unprotected and protected nodes, with systemd and in containers.

Every accident has its own two nodes, and is played three times: before `protect`, right after it, and once the
orchestrator runs under a new keeper. The exit status is 1 if a goal is missed. `--short` plays only two accidents.
"""

from __future__ import annotations

import datetime
import os
import sys
import time
import typing as t

import lab_cluster
from accidents import (
    ACCIDENTS,
    CRASH_LIMIT,
    HANG_LIMIT,
    Accident,
    install_needrestart,
    orchestrator_pid,
    send,
    start_by_hand,
    upgrade_library,
)
from lab_cluster import Node, containers

sys.path.insert(0, str(lab_cluster.ROOT / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.tools.bench import run as bench
from ansible_collections.ringrift.p2p.tools.pages import measured

LAYOUTS = {"unit": "With systemd", "on-start": "In a container"}
UNPROTECTED, WATCHED, KEPT = "Unprotected", "Right after `protect`", "Under the keeper"
# The restart policy of RingRift's published unit.
PUBLISHED_POLICY = "[Unit]\nStartLimitIntervalSec=600\nStartLimitBurst=5\n[Service]\nRestartSec=10\n"
LOAD_NOTE = (
    "The hangs start once the load that the other accidents cause has dropped. Unless the process is frozen, the "
    "keeper does not count time at a load above 3 per core, and restarts no hung orchestrator until the load drops."
)
SCALE = 0.3
MAX_MEGABYTES, MAX_PERCENT_OF_CORE = 30, 0.1


class Outcome(t.NamedTuple):
    """What one accident did to one node."""

    # None if the node did not recover.
    seconds: int | None
    was_restarted: bool
    lost_training: bool

    def __str__(self) -> str:
        recovery = "**stays down**" if self.seconds is None else f"{self.seconds} s"
        recovery = recovery if self.was_restarted or self.seconds is None else "no restart"
        return recovery + (", training lost" if self.lost_training else "")


def seconds_until(condition: t.Callable[[], object], limit: float) -> int | None:
    """Return how long a condition took to hold, or None if it did not within `limit` seconds."""
    began = time.monotonic()
    while not condition():
        if time.monotonic() - began > limit:
            return None
        time.sleep(1)
    return round(time.monotonic() - began)


def wait_for_low_load() -> None:
    """Wait until the machine's load is well below what the keeper considers overloaded."""
    seconds_until(lambda: os.getloadavg()[0] < 2 * (os.cpu_count() or 1), HANG_LIMIT)


def trainings(node: Node) -> set[str]:
    """Return the PIDs of the node's trainings."""
    return set(node.run("pgrep -f ' train-mode[l]$'", check=False).split())


def identity(node: Node) -> str:
    """Return what distinguishes the orchestrator from its predecessors, even across a container restart."""
    return node.run(f"cut -d' ' -f1,22 /proc/{orchestrator_pid(node) or 0}/stat", check=False)


def play(accident: Accident, node: Node) -> Outcome:
    """Start a training, cause the accident, and wait for the node."""
    node.run("pkill -KILL -f ' train-mode[l]$'", check=False)
    send(node, "USR2")
    time.sleep(1)
    jobs, before = trainings(node), identity(node)
    if not jobs:
        raise containers.LabError(f"{node.name} did not start a training")
    if accident.limit == HANG_LIMIT:
        # The other accidents raise the load when they begin, and the keeper does not count time under overload.
        time.sleep(20)
        wait_for_low_load()
    accident.cause(node)
    time.sleep(0.5)
    seconds = seconds_until(lambda: node.responds(timeout=2), max(accident.limit, 2 * CRASH_LIMIT))
    # A training whose pipe has no reader dies at its next print.
    time.sleep(3)
    return Outcome(seconds, identity(node) != before, not jobs <= trainings(node))


def is_under_keeper(node: Node) -> bool:
    """Return whether the keeper has started the node's orchestrator."""
    parent = f"$(ps -o ppid= -p {orchestrator_pid(node) or 1})"
    return node.run(f"ps -o comm= -p {parent}", check=False).strip() == "keeper-copy"


def hand_over_to_keeper(node: Node) -> None:
    """Kill the orchestrator and any keeper, so that a new keeper starts the next orchestrator.

    A keeper that has restarted a hung orchestrator waits twice as long next time. The goals are for a first hang.
    """
    node.run(f"kill -KILL $(pgrep -x keeper-main) {orchestrator_pid(node)}", check=False)
    if seconds_until(lambda: node.responds(timeout=2) and is_under_keeper(node), HANG_LIMIT) is None:
        raise containers.LabError(f"the keeper of {node.name} did not take over")


def keeper_usage(node: Node) -> tuple[float, float]:
    """Return the resident megabytes and the processor seconds of the keeper's processes."""
    megabytes = seconds = 0.0
    for pid in node.run("pgrep '^keeper-'").split():
        megabytes += int(node.run(f"ps -o rss= -p {pid}")) / 1000
        seconds += int(node.run(f"cat /proc/{pid}/schedstat").split()[0]) / 1e9
    return megabytes, seconds


def missed_goals(state: str, accident: Accident, node: Node, outcome: Outcome) -> t.Iterator[str]:
    """Yield the goals that a protected node has missed."""
    place = f"{accident.name} ({LAYOUTS[node.method].lower()}, {state.lower()})"
    if outcome.seconds is None or outcome.seconds > accident.limit:
        yield f"{place}: not back within {accident.limit} s"
    if accident.effect == "nothing" and outcome.was_restarted:
        yield f"{place}: restarted without need"
    if state == KEPT and accident.effect != "reboot" and outcome.lost_training:
        yield f"{place}: a training was lost"


class Drill:
    """One cluster with a leader and two nodes for each accident."""

    def __init__(self, accidents: t.Sequence[Accident]) -> None:
        specifications = [(method, False, True) for _accident in accidents for method in LAYOUTS]
        nodes = lab_cluster.nodes_of([("unit", True, False), *specifications])
        self.nodes = [node._replace(scale=SCALE) for node in nodes]
        self.accidents = dict(zip(self.nodes[1:], (accident for accident in accidents for _method in LAYOUTS)))
        self.outcomes: dict[str, dict[Node, Outcome]] = {}
        self.missed: list[str] = []

    def everywhere(self, work: t.Callable[[Node], t.Any]) -> dict[Node, t.Any]:
        """Run a function for all nodes but the leader at once."""
        return containers.everywhere(work, self.accidents, len(self.accidents))

    def wait_for_all(self) -> None:
        """Wait until every orchestrator responds."""
        if seconds_until(lambda: all(node.responds() for node in self.nodes), HANG_LIMIT) is None:
            raise containers.LabError("not all orchestrators respond")

    def create(self) -> None:
        """Start the cluster."""
        lab_cluster.create(self.nodes)
        unit = "/etc/systemd/system/ringrift-p2p.service"
        for node in self.accidents:
            if node.systemd:
                node.run(f"printf '{PUBLISHED_POLICY}' >>{unit}; systemctl daemon-reload")
        # Only a start under that policy counts towards its limit.
        containers.everywhere(start_by_hand, [node for node in self.accidents if node.systemd])
        install_needrestart(node for node, accident in self.accidents.items() if accident.cause is upgrade_library)

    def play_all(self, state: str) -> None:
        """Play each accident on its two nodes."""
        self.wait_for_all()
        self.outcomes[state] = self.everywhere(lambda node: play(self.accidents[node], node))
        for node, outcome in self.outcomes[state].items():
            print(f"{state}; {self.accidents[node].name}; {LAYOUTS[node.method]}: {outcome}", flush=True)
            if state != UNPROTECTED:
                self.missed += missed_goals(state, self.accidents[node], node, outcome)

    def protect(self) -> int:
        """Run `protect`, and return how many orchestrators it has restarted."""
        self.wait_for_all()
        before = self.everywhere(identity)
        status, output, _report = lab_cluster.playbook(lab_cluster.ROOT, "protect", [], {})
        if status:
            raise containers.LabError(f"protect exited with {status}:\n{output[-4000:]}")
        return sum(after != before[node] for node, after in self.everywhere(identity).items())

    def run(self) -> list[list[str]]:
        """Play everything, and return the rows of the figures that belong to no single accident."""
        self.play_all(UNPROTECTED)
        self.everywhere(start_by_hand)
        restarts = self.protect()
        self.play_all(WATCHED)
        self.everywhere(hand_over_to_keeper)
        undisturbed = [node for node, accident in self.accidents.items() if accident.effect == "nothing"]
        began, before = time.monotonic(), [keeper_usage(node) for node in undisturbed]
        self.play_all(KEPT)
        elapsed, after = time.monotonic() - began, [keeper_usage(node) for node in undisturbed]
        megabytes = max(usage[0] for usage in after)
        percent = max(100 * (last[1] - first[1]) / elapsed for first, last in zip(before, after))
        figures = (
            ("Restarts that `protect` caused", restarts, 0),
            ("Memory of the keeper's processes (RSS, MB)", round(megabytes, 1), MAX_MEGABYTES),
            ("Processor time of the keeper's processes (% of a core)", round(percent, 3), MAX_PERCENT_OF_CORE),
        )
        self.missed += [name for name, value, bound in figures if value > bound]
        return [[name, str(value), str(bound)] for name, value, bound in figures]

    def table(self, method: str) -> measured.Table:
        """Return the outcomes on the nodes of one layout."""
        rows = [
            [accident.name, *(str(outcomes[node]) for outcomes in self.outcomes.values()), f"{accident.limit} s"]
            for node, accident in self.accidents.items()
            if node.method == method
        ]
        return {"columns": [LAYOUTS[method], *self.outcomes, "Goal"], "rows": rows}


def main() -> int:
    """Run the drill, and print its results."""
    if os.geteuid():
        sys.exit("The drill needs root.")
    # The keeper's usage is measured on the nodes of an accident that restarts nothing.
    short = [accident for accident in ACCIDENTS if accident.name in ("`kill -9`", "network cut")]
    drill, machine, commit = Drill(short if "--short" in sys.argv[1:] else ACCIDENTS), bench.machine(), bench.commit()
    try:
        drill.create()
        figures = drill.run()
    finally:
        containers.remove()
    method = (
        f"{len(drill.nodes)} containers run the stand-in for RingRift's orchestrator, with its intervals multiplied by "
        f"{SCALE}; the keeper has its default settings. Units have the restart policy of RingRift's "
        "`deploy/systemd/ringrift-p2p.service`, and containers have an on-start script. No remote healer runs. Each "
        "accident is played once in each column, after a training has started. A cell gives the time from the end of "
        f"the accident until the node responds. A node stays down if it does not respond within {2 * CRASH_LIMIT} s, "
        f"or {HANG_LIMIT} s for a hang."
    )
    measurement: measured.Measurement = {
        "title": "Recovery from accidents",
        "method": method,
        "command": "make drill",
        "machine": machine,
        "day": datetime.date.today().isoformat(),
        "commit": commit,
        "missed": "; ".join(drill.missed),
        "tables": [*map(drill.table, LAYOUTS), {"columns": ["What", "Measured", "Goal"], "rows": figures}],
        "notes": [LOAD_NOTE],
    }
    print(measured.section(measurement))
    return int(bool(drill.missed))


if __name__ == "__main__":
    sys.exit(main())
