# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fault matrix: startup methods × operations × jobs × a fault in one external call.

Every cell runs the real repair, restart and end-of-run code against a simulated node, and checks the same invariants
from outside. `python -m ansible_collections.ringrift.p2p.tests.simulation.fault_matrix` runs all cells.
"""

from __future__ import annotations

import itertools
import sys
import typing as t

from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._outcome import OutcomeStatus
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work import _finalize
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._repair_node import GenerationWrite, NodeReadiness
from ansible_collections.ringrift.p2p.plugins.plugin_utils._run.work._restart_node import NodeRestart
from ansible_collections.ringrift.p2p.tests.simulation import simulated_node as simulated
from ansible_collections.ringrift.p2p.tests.simulation.module_calls import (
    FAILS,
    KEEPS_FAILING,
    LOST_AFTER,
    LOST_BEFORE,
    STARTUP_METHODS,
    TIMES_OUT,
    Fault,
    ModuleCalls,
)
from ansible_collections.ringrift.p2p.tests.simulation.simulated_node import CRASHES, NAME, NEVER_JOINS
from ansible_collections.ringrift.p2p.tests.support import acts

# The generation that each operation writes. Operations marked with True begin on a node that runs under the keeper.
OPERATIONS = {
    "repair": ("first", False),
    "disable watchdogs": ("first", False),
    "setting that prevents startup": (CRASHES, False),
    "setting that prevents joining": (NEVER_JOINS, False),
    "repair without quorum": ("first", False),
    "changed setting": ("second", True),
    "changed setting that prevents startup": (CRASHES, True),
    "staged change": ("second", True),
    "staged change that prevents startup": (CRASHES, True),
    "staged change without quorum": ("second", True),
    "rollback of a setting": (None, True),
    "rollback": (None, True),
    "rollback without quorum": (None, True),
    "undo": (None, True),
}
# None: no job runs. Otherwise one does, and this is the value of `p2p_busy`, or `leave` in an urgent restart.
JOBS = (None, "leave", "urgent", "restart")
# Polling repeats a call many times. Faults are injected into this many of its repetitions.
REPETITIONS = 12
SETTLE_SECONDS = 2 * simulated.CRON_SECONDS


class Cell(t.NamedTuple):
    method: str
    operation: str
    job: str | None
    fault: Fault | None = None

    def __str__(self):
        fault = f"{self.fault.call} #{self.fault.repetition} {self.fault.kind}" if self.fault else "no fault"
        return f"{self.method}; {self.operation}; job: {self.job}; {fault}"


class Run(ModuleCalls):
    """One playbook run on a simulated node."""

    def stabilize(self, generation, disable=False):
        return self._play(generation, None, "disable" if disable else "pause")

    def roll_back(self):
        generations = [name for name, _proved in self.node.generations]
        expected = generations[-2] if len(generations) > 1 else None
        back = {
            "generation": generations[-1],
            "expected": expected,
            "run": None,
            "state": "restarted",
            "files_only": False,
        }
        return self._play(None, {**back, "as_before": expected is None}, "pause")

    def _play(self, generation, back, watchdogs):
        """Run the stages in the order of the playbook."""
        rivals = watchdogs if self.node.watchdogs else None
        work = {**acts.WORK, "generation": generation, "back": back, "rivals": rivals}
        steps = NodeReadiness(work, self.call, False, "r1", not back)
        steps.run()
        outcome = steps.outcome
        if not (back or outcome.failure):
            steps = GenerationWrite(work, self.call, False, "r1", work["files"])
            steps.outcome = outcome
            steps.run()
        if not outcome.failure:
            given = {"watchdogs": rivals or "leave", "enabled": True, "busy": self.busy, "busy_wait": 0.0}
            given["urgent"] = self.is_urgent
            steps = NodeRestart(work, self.call, False, given)
            steps.outcome = outcome
            steps.run()
        self.status, self.lines = outcome.status, [line for step in outcome.steps for line in step["done"]]
        plan = {"waves": [[NAME]], "touched": [NAME], "nodes": {NAME: work}, "left_paused": []}
        plan["configure"] = [] if back else [NAME]
        state = acts.state(plan, {NAME: outcome}, p2p_lease={"held": True})
        if _finalize.files_to_roll_back(state):
            self.node_config("withdrawn", generation)
        for desired in _finalize.watchdogs_to_restore(state).values():
            self.rival_managers(desired)
        return self


def play(cell):
    """Run a cell. Return the run, and the invariants that it violates."""
    node = simulated.SimulatedNode(**STARTUP_METHODS[cell.method])
    generation, was_repaired = OPERATIONS[cell.operation]
    if was_repaired:
        Run(node).stabilize("first")
    if cell.operation == "rollback of a setting":
        Run(node).stabilize("second")
    if cell.job:
        node.add_job()
    if "without quorum" in cell.operation:
        node.peers_down = {"c"}
    before = Before(node.serving, len(node.jobs), node.stops, node.has_keeper)
    run = Run(node, cell.fault, "restart" if cell.job == "restart" else "leave")
    run.is_urgent = cell.job == "urgent"
    run.stages = cell.operation.startswith("staged")
    if cell.operation == "undo":
        run.undo()
    elif generation:
        run.stabilize(generation, disable=cell.operation == "disable watchdogs")
    else:
        run.roll_back()
    node.sleep(SETTLE_SECONDS)
    checks = (_nothing_is_harmed, _report_is_true, _operation_completes)
    return run, [violation for check in checks for violation in check(cell, run, before)]


class Before(t.NamedTuple):
    orchestrator: simulated.Process
    jobs: int
    stops: int
    had_keeper: bool


def _wanted_generation(cell):
    return "first" if cell.operation == "rollback of a setting" else OPERATIONS[cell.operation][0]


def _nothing_is_harmed(cell, run, before):
    node = run.node
    if node.serving is None:
        yield "no orchestrator runs afterwards"
    if "without quorum" in cell.operation and node.stops != before.stops:
        yield "a voter was stopped without a quorum of others"
    if len(node.jobs) < before.jobs and cell.job != "restart" and cell.operation != "undo":
        yield "a job was killed"
    is_replaced = node.generation is not None or any(process.in_service for process in node.orchestrators)
    for watchdog in node.watchdogs:
        may_be_disabled = cell.operation == "disable watchdogs" or (watchdog.supervises and is_replaced)
        is_reported = any("could not" in line or "by hand" in line or "manual steps" in line for line in run.lines)
        if watchdog.state != "active" and not ((watchdog.state == "disabled" and may_be_disabled) or is_reported):
            yield f"{watchdog.name} is {watchdog.state} afterwards"


def _report_is_true(cell, run, before):
    node, serving = run.node, run.node.serving
    if serving is None or run.status is OutcomeStatus.UNKNOWN:
        return
    if run.status in (OutcomeStatus.DONE, 0) and not serving.generation == node.generation == _wanted_generation(cell):
        yield f"reported as done, but {serving.generation} runs with the files of {node.generation}"
    if run.status in (OutcomeStatus.SKIPPED, 2) and serving is not before.orchestrator:
        yield "reported as unchanged, but the orchestrator was restarted"
    if (
        run.status is OutcomeStatus.REVERTED
        and not serving.generation == node.generation == before.orchestrator.generation
    ):
        yield f"reported as reverted, but {serving.generation} runs with the files of {node.generation}"
    if len(node.jobs) < before.jobs and not any("killed running jobs" in line for line in run.lines):
        yield "a killed job is not reported"


def _operation_completes(cell, run, before):
    """Refusing to act is only a pass if a fault, a job or the guard is in the way."""
    if cell.fault:
        return
    keeper_spares_job = before.had_keeper and cell.operation not in ("rollback", "rollback without quorum")
    if cell.operation == "undo":
        expected = 0
    elif cell.job == "leave" or (cell.job == "urgent" and not keeper_spares_job):
        expected = OutcomeStatus.SKIPPED
    elif "without quorum" in cell.operation:
        expected = OutcomeStatus.FAILED
    else:
        expected = OutcomeStatus.REVERTED if "prevents" in cell.operation else OutcomeStatus.DONE
    if run.status != expected:
        yield f"expected {expected}, not {run.status}"
    if expected is OutcomeStatus.DONE and cell.operation == "disable watchdogs":
        yield from (f"{item.name} is not disabled" for item in run.node.watchdogs if item.state != "disabled")


def cells_without_fault():
    """Return every combination of startup method, operation and job."""
    return [Cell(*combination) for combination in itertools.product(STARTUP_METHODS, OPERATIONS, JOBS)]


def cells_with_fault(cell):
    """Return a cell for each fault in each call that `cell` makes."""
    cells = []
    for call, count in sorted(play(cell)[0].calls.items()):
        kinds = (FAILS, LOST_BEFORE, LOST_AFTER) if call.startswith("module") else (FAILS, TIMES_OUT, KEEPS_FAILING)
        repetitions = range(1, min(count, REPETITIONS) + 1)
        cells += [cell._replace(fault=Fault(call, number, kind)) for number in repetitions for kind in kinds]
    return cells


def main():
    """Run the whole matrix, or with `--short` a sample, and print the cells that fail."""
    passed = failed = 0
    for plain in list(cells_without_fault())[:: 25 if "--short" in sys.argv[1:] else 1]:
        for cell in (plain, *cells_with_fault(plain)):
            violations = play(cell)[1]
            if violations:
                print(f"FAILED {cell}: {'; '.join(violations)}")
            passed, failed = passed + (not violations), failed + bool(violations)
    print(f"{passed} passed, {failed} failed")
    return int(bool(failed))


if __name__ == "__main__":
    sys.exit(main())
