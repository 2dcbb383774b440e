# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lab matrix: startup methods × operations × jobs, with real playbooks, SSH, systemd and processes.

    lab_matrix.py [--checkout FOLDER] [--layout workers|voters] [--methods NAME...] [--operations NAME...]

One playbook run plays one operation on all nodes, so it covers a whole column of cells. Every cell is checked from
outside against the same invariants. Only public commands are used, so `--checkout` can name an earlier release.
"""

from __future__ import annotations

import argparse
import itertools
import sys
import time
import typing as t

import lab_cluster
from lab_cluster import containers
from startup_methods import METHODS

CHANGED = {"orchestrator_environment": {"RINGRIFT_LOG_LEVEL": "debug"}}
BROKEN = {"orchestrator_extra_args": ["--no-such-option"]}
# The stand-in's event loop hangs on this signal. No startup method notices that, so only a run repairs it.
HANG = "pkill -USR1 -f '^[^ ]*python[^ ]* scripts/p2p_orchestrator'"
UNDO = "python3 -I /etc/ringrift/undo.pyz --now"
RECOVERY_SECONDS = 90
# Startup methods per cluster. The heartbeats of a cluster grow with the square of its size.
GROUP_SIZE = 6


class Operation(t.NamedTuple):
    """One column of the matrix."""

    name: str
    playbook: str | None
    variables: dict
    # What runs afterwards: `ours`, `original`, `previous` if the operation has to fail, or the `same` process.
    result: str
    prepare: str = ""
    # Whether it begins on nodes that run under the keeper, which is the same for most startup methods.
    under_keeper: bool = False


OPERATIONS = (
    Operation("setting that prevents startup", "stabilize", BROKEN, "previous"),
    Operation("repair", "stabilize", {}, "ours", HANG),
    Operation("keeper: changed setting", "stabilize", CHANGED, "ours", under_keeper=True),
    Operation(
        "keeper: setting that prevents startup", "stabilize", {**CHANGED, **BROKEN}, "previous", under_keeper=True
    ),
    Operation("keeper: update", "update", CHANGED, "ours", under_keeper=True),
    Operation("keeper: rollback", "rollback", {}, "ours", under_keeper=True),
    Operation("undo.pyz", None, {}, "original"),
    Operation("changed setting", "stabilize", CHANGED, "ours"),
    Operation("rollback", "rollback", {}, "original"),
    Operation("disable watchdogs", "stabilize", {**CHANGED, "orchestrator_disable_rivals": True}, "ours"),
    Operation("rollback of disabled watchdogs", "rollback", {}, "original"),
    Operation("protect", "protect", {}, "same"),
    Operation("rollback of protect", "rollback", {}, "same"),
    Operation("update", "update", {}, "ours"),
    Operation("rollback of an update", "rollback", {}, "original"),
)
OF_VOTERS = ("disable watchdogs", "rollback of disabled watchdogs")
KEEPER_METHODS = ("unit", "on-start")


class Observation(t.NamedTuple):
    """What matters of a node."""

    responds: bool
    orchestrator: dict | None
    job: int | None
    watchdogs: list
    files: dict
    is_watched: bool
    has_keeper: bool

    @property
    def generation(self):
        variables = self.orchestrator["environment"] if self.orchestrator else []
        return next((entry for entry in variables if entry.startswith("RINGRIFT_P2P_GENERATION=")), None)

    @property
    def launch(self):
        return self.orchestrator and [self.orchestrator[key] for key in ("argv", "uid", "cwd")]


def observe(node, nodes):
    seen = lab_cluster.observe(node, nodes)
    marker = METHODS[node.method].watchdog
    processes = sorted(seen["processes"], key=lambda process: process["pid"])
    orchestrators = [
        item for item in processes if "python" in item["argv"][0] and "p2p_orchestrator" in "".join(item["argv"][1:2])
    ]
    if node.method == "cron":
        watchdogs = [
            line for line in (seen["files"]["/etc/cron.d/ringrift"] or "").splitlines() if line.startswith("*")
        ]
    else:
        # A watchdog only works if it is not suspended, and does not belong to an SSH session.
        working = [item for item in processes if item["state"] != "T" and "ssh" not in item["cgroup"]]
        watchdogs = sorted(
            {(*item["argv"], item["uid"]) for item in working if marker and marker in " ".join(item["argv"])}
        )
    job = next((item["pid"] for item in processes if "train-model" in item["argv"]), None)
    is_watched = not {"keeper-watch", "keeper-main"}.isdisjoint(seen["names"])
    orchestrator = orchestrators[0] if orchestrators else None
    has_keeper = "keeper-main" in seen["names"]
    return Observation(node.responds(), orchestrator, job, watchdogs, seen["files"], is_watched, has_keeper)


def has_restarted(before, after):
    """Return whether the orchestrator is another process than before."""
    return (before.orchestrator or {}).get("pid") != (after.orchestrator or {}).get("pid")


def harm(node, operation, original, before, after, report, may_kill_job):
    """Yield the invariants that a run has violated on a node."""
    method = METHODS[node.method]
    if (before.responds or has_restarted(before, after)) and not after.responds:
        yield "no orchestrator responds afterwards"
    if before.job and after.job != before.job:
        if not may_kill_job:
            yield "its job was killed"
        elif operation.playbook and "killed running jobs" not in str(report.get("changes", {}).get(node.name)):
            yield "the report does not mention the killed job"
    disabled_on_request = operation.variables.get("orchestrator_disable_rivals") or not before.watchdogs
    may_be_off = after.generation and node.method != "master-loop" and (method.is_replaced or disabled_on_request)
    if after.watchdogs != original.watchdogs and not (may_be_off and not after.watchdogs):
        yield f"its watchdog does not work as before: {after.watchdogs}"
    for path, text in original.files.items():
        # While the collection's start is in use, it edits on-start scripts and supervisord, and disables watchdogs.
        is_own_unit = "ringrift-p2p.service" in path
        if after.files[path] != text and (is_own_unit or not (after.generation or after.is_watched)):
            yield f"{path} was changed"
    restarted = has_restarted(before, after)
    outcomes = [item["outcome"] for item in report.get("restarts", []) if item["node"] == node.name]
    if operation.playbook and restarted != (outcomes in (["done"], ["rolled back"], ["failed"])):
        yield f"the report says {outcomes}, but the orchestrator was {'' if restarted else 'not '}restarted"
    if outcomes == ["rolled back"] and after.generation != before.generation:
        yield "the report says rolled back, but another generation runs"


def incomplete(node, operation, original, before, after, report):
    """Yield what an operation has failed to do. Refusing to act is not a pass."""
    is_same = not has_restarted(before, after)
    if operation.result == "same":
        yield from [] if is_same else ["the orchestrator was restarted"]
        yield from [] if after.is_watched == (operation.playbook == "protect") else [f"watched: {after.is_watched}"]
    elif is_same:
        yield "the orchestrator was not restarted"
    elif operation.result == "ours" and not after.generation:
        yield "the orchestrator does not run with the collection's files"
    elif operation.result == "original" and after.launch != original.launch:
        yield f"the orchestrator does not run as it did at first: {after.launch}"
    elif operation.result == "previous" and after.launch != before.launch:
        yield f"the orchestrator does not run as it did before: {after.launch}"
    if operation.result == "original" and after.has_keeper:
        yield "the keeper still runs"
    is_disabled = not after.watchdogs or node.method == "master-loop"
    if operation.variables.get("orchestrator_disable_rivals") and not is_disabled:
        yield "its watchdog is not disabled"


class Matrix:
    """Plays operations on one cluster, and counts the cells."""

    def __init__(self, checkout, nodes, subjects):
        self.checkout, self.nodes, self.subjects = checkout, nodes, subjects
        self.passed = self.failed = 0
        lab_cluster.create(nodes)
        self.wait_for(nodes)
        self.original = self.observe(subjects)

    def observe(self, nodes):
        return containers.everywhere(lambda node: observe(node, self.nodes), nodes)

    def wait_for(self, nodes, seconds=RECOVERY_SECONDS):
        deadline = time.monotonic() + seconds
        while not all(node.responds() for node in nodes) and time.monotonic() < deadline:
            time.sleep(1)

    def play(self, operation):
        nodes = [node for node in self.subjects if not operation.under_keeper or node.method in KEEPER_METHODS]
        if not nodes:
            return
        for node, seen in self.observe(nodes).items():
            user = METHODS[node.method].user
            if node.has_job and seen.orchestrator and not seen.job:
                node.run(f"kill -USR2 {seen.orchestrator['pid']}; sleep 0.3")
            if operation.prepare:
                node.run(operation.prepare, user)
        first = before = self.observe(nodes)
        violations = {node: [] if first[node].job or not node.has_job else ["its job did not start"] for node in nodes}
        # Jobs are protected at first. The nodes that were skipped for them follow in a second run that may kill them.
        passes = (False,) if operation.result == "same" else (False, True) if operation.playbook else (True,)
        for may_kill_job in passes:
            with lab_cluster.VoterWatch([node for node in self.nodes if node.voter]) as watch:
                report = self.run(operation, list(before), may_kill_job)
            self.wait_for(before, 10)
            after = self.observe(before)
            skipped = {
                node: seen
                for node, seen in after.items()
                if seen.job and seen.launch and seen.orchestrator["pid"] == before[node].orchestrator["pid"]
            }
            for node in before:
                states = (self.original[node], before[node], after[node], report)
                violations[node] += harm(node, operation, *states, may_kill_job)
                violations[node] += ["it was down together with another voter"] * (node.name in watch.down_together)
                if may_kill_job == passes[-1] or node not in skipped:
                    violations[node] += incomplete(node, operation, *states)
            before = skipped
            if not before:
                break
        self.count(operation.name, violations)

    def run(self, operation, nodes, may_kill_job):
        if operation.playbook is None:
            output = "".join(
                containers.everywhere(lambda node: node.run(f"{UNDO} 2>&1", check=False), nodes, 12).values()
            )
            report = {}
        else:
            variables = {**operation.variables, "p2p_busy": "restart" if may_kill_job else "leave"}
            limit = [node.name for node in nodes] if len(nodes) < len(self.nodes) else []
            _status, output, report = lab_cluster.playbook(
                self.checkout, operation.playbook, limit, {"p2p_soak": 5, **variables}
            )
        with open(lab_cluster.WORK / "output.log", "a") as log:
            log.write(f"\n===== {operation.name}\n{output}")
        return report

    def crash(self):
        """Kill each orchestrator whose startup method recovers it, to see that the restored watchdogs really work."""
        nodes = [node for node in self.subjects if METHODS[node.method].recovers and not node.voter]
        for node, seen in self.observe(nodes).items():
            if seen.orchestrator:
                node.run(f"kill -KILL {seen.orchestrator['pid']}")
        self.wait_for(nodes)
        self.count("crash afterwards", {node: [] if node.responds() else ["nothing restarts it"] for node in nodes})

    def accidents_while_protected(self):
        """Crash one node of each startup method and freeze the other. Only protection can bring all of them back."""
        self.run(Operation("protect", "protect", {"orchestrator_hang_seconds": 20}, "same"), self.subjects, False)
        before = self.observe(self.subjects)
        # The watcher has to see a response first.
        time.sleep(12)
        for node, seen in before.items():
            node.run(f"kill -{'STOP' if node.has_job else 'KILL'} {(seen.orchestrator or {}).get('pid')}", check=False)
        time.sleep(1)
        self.wait_for(self.subjects, 240)
        self.count(
            "accident while protected", {node: [] if node.responds() else ["it is still down"] for node in before}
        )

    def count(self, operation, violations):
        for node, failures in violations.items():
            if failures:
                print(f"FAILED {operation}; {node.name}; job: {node.has_job}: {'; '.join(dict.fromkeys(failures))}")
        failed = sum(map(bool, violations.values()))
        self.passed, self.failed = self.passed + len(violations) - failed, self.failed + failed
        print(
            f"{time.strftime('%X')} {operation}: {len(violations) - failed} of {len(violations)} cells pass", flush=True
        )


def main():
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--checkout", default=str(lab_cluster.ROOT), help="the checkout whose playbooks run")
    parser.add_argument("--layout", nargs="+", choices=["workers", "voters"], default=["workers", "voters"])
    parser.add_argument("--methods", nargs="+", choices=METHODS, default=list(METHODS))
    parser.add_argument("--operations", nargs="+", choices=[operation.name for operation in OPERATIONS])
    parser.add_argument("--keep", action="store_true", help="leave the containers running")
    options = parser.parse_args()
    passed = failed = 0
    # The operations under the keeper only run in a cluster that has one of its methods.
    ordered = sorted(options.methods, key=lambda method: method not in KEEPER_METHODS)
    groups = [ordered[start : start + GROUP_SIZE] for start in range(0, len(ordered), GROUP_SIZE)]
    for layout, methods in itertools.product(options.layout, groups):
        if layout == "workers":
            subjects = [(method, False, has_job) for method in methods for has_job in (False, True)]
            nodes = lab_cluster.nodes_of([*[("unit", True, False)] * 3, *subjects])
        else:
            nodes = lab_cluster.nodes_of([("unit", True, False), *((method, True, False) for method in methods)])
        names = options.operations or [
            item.name for item in OPERATIONS if layout == "workers" or item.name in OF_VOTERS
        ]
        print(f"{layout}: {', '.join(methods)}", flush=True)
        try:
            matrix = Matrix(options.checkout, nodes, nodes[3:] if layout == "workers" else nodes)
            for operation in OPERATIONS:
                if operation.name in names:
                    matrix.play(operation)
            if layout == "workers":
                matrix.crash()
            if layout == "workers" and "protect" in names:
                matrix.accidents_while_protected()
        finally:
            if not options.keep:
                containers.remove()
        passed, failed = passed + matrix.passed, failed + matrix.failed
    print(f"{passed} passed, {failed} failed")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
