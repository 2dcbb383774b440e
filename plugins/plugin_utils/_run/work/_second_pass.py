# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether installations follow a run's repairs, and report on the pass that then starts the new nodes. Pure.

An installation can take an hour, so it comes last and holds no lease. The second pass is an ordinary run: it checks all
nodes again, and finds a stopped orchestrator on the new ones. An update builds its environments in the same place, and
its second pass finds them finished.
"""

import typing as t

from ....module_utils._node.changes import Change, kinds_of
from ....module_utils._release import new_checkout
from ..._base import _changes, _text
from ..._base._command import step_before_repeat
from ..._records._types import Report
from ..._report._report import changes_of
from .._state import RunState
from ..plan import _waves


def is_due(state: RunState) -> bool:
    """Return whether the run goes on after its report. A second pass would repeat a change that has stopped it."""
    if not state.may_have_second_pass:
        return False
    if "builds" in state.plan:
        # The new commit may be what a failed repair needs.
        return not state.stopped
    has_stopped = state.stopped or (state.last_wave and _waves.stop_reason(state))
    return ("installations" in state.plan or "founding" in state.plan) and not has_stopped


def with_forecast(report: Report, state: RunState) -> Report:
    """Return the report of a diagnosis or a preview with the work that would follow its repairs."""
    installations, work = state.plan.get("installations", {}), report["work"].copy()
    for names in ("configure", "restart", "down"):
        work[names] = sorted({*work[names], *installations})
    changes = {
        name: [new_checkout.describe(item["revision"], item["root"]), Change("started the orchestrator", "started")]
        for name, item in (() if state.only_diagnoses or state.stopped else installations.items())
    }
    founding = None if state.only_diagnoses or state.stopped else state.plan.get("founding")
    if founding and founding["new_token_file"]:
        changes[_changes.CONTROLLER] = [Change(f"created the cluster's token in {founding['new_token_file']}")]
    if founding and founding["mac"]:
        changes[founding["mac"]["name"]] = [Change("started the orchestrator as the leader")]
    return _with_changes({**report, "work": work}, changes_of(report), changes)


def with_first_pass(report: Report, first: Report, state: RunState) -> Report:
    """Return the report of the second pass as that of the whole run. The first report has what a rollback needs."""
    run = report["run"].copy()
    failed = {
        name: item for name, item in state.installations().items() if item.get("failed") or item.get("unreachable")
    }
    failures = [f"the installation has failed on {_text.join_names(list(failed), 4)}"] if failed else []
    failures += [_changes.failure_reason(result) for result in state.founding.values() if result.get("failed")]
    run["failed"] = bool(run.get("failed") or failures)
    for finding in report["after"]["findings"]:
        if finding["node"] in failed and not run.get("required_step"):
            run["required_step"] = step_before_repeat(f"{finding['node']}: {finding['remedy'].rstrip('.')}")
    # The undo of an update keeps its repairs.
    if (first["run"].get("lasting") or first["run"].get("hosts_file")) and not state.request.traits.updates:
        run["first_run"] = first["run"]["id"]
    whole: Report = {**report, "run": run, "before": first["before"], "verified": True}
    whole["stopped"], whole["problems"] = [*failures, *report["stopped"]], [*failures, *report["problems"]]
    whole["reached"] = not whole["problems"]
    # The finding of a failed installation quotes its error.
    own = {name: done[:1] if name in failed else done for name, done in changes_of(report).items()}
    return _with_changes(whole, changes_of(first), own)


def _with_changes(report: Report, *parts: t.Mapping[str, list[Change]]) -> Report:
    changes: dict[str, list[Change]] = {}
    for name in sorted({name for part in parts for name in part}):
        changes[name] = [change for part in parts for change in part.get(name, ())]
    return {
        **report,
        "changes": {name: [str(line) for line in done] for name, done in changes.items()},
        "change_kinds": {name: kinds_of(done) for name, done in changes.items()},
    }
