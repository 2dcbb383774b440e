# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for hours after a task, without a lease, and continue it with an ordinary run on each node that becomes free.

The runs share no state but their reports. Each later one names the first in `run.continues`. All functions are pure.
"""

import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ....module_utils._node.changes import Change, kinds_of
from ..._base import _text
from ..._base._command import RequiredStep
from ..._records._types import Progress, Remaining, Report, ReportedRun, WaitedNode
from ..._report import _request, _result
from ..._report._report import changes_of
from .._state import CONTINUES
from .._types import NodeWait

# If a run finds a job that the probe has not seen, the node's next run waits for this many seconds.
RETRY_SECONDS = 300.0


def awaited_nodes(report: Report) -> list[str]:
    """Return the nodes to wait for after a run. After a failure, nothing continues unattended.

    A node that only waits for a busy one is included, because it may be busy itself when its turn comes.
    """
    waits = _result.status(report) == "unfinished" and _result.remaining(report, "jobs")
    return _result.remaining(report, "jobs", "held") if waits else []


def began(first: Report) -> float:
    """Return when the wait began. The time that the first run has waited counts."""
    return epoch_seconds(first["run"]["started"]) or 0.0


def deadline(first: Report, seconds: float) -> float:
    """Return when the wait ends."""
    return began(first) + seconds


def own_runs(first: Report, later: t.Iterable[Report]) -> list[Report]:
    """Return the runs that have continued the first one, oldest first."""
    return [report for report in later if report["run"].get("continues") == first["run"]["id"]]


def stop_reasons(first: Report, later: t.Sequence[Report]) -> list[str]:
    """Return why the wait must end now. `later` has the reports of all runs since the first."""
    for report in later:
        run = report["run"]
        if run.get("continues") == first["run"]["id"]:
            if _result.status(report) in ("failed", "refused"):
                return run.get("refusal") or report["problems"]
        elif not run["check_mode"] and any(change.kind != "model_copied" for change in _all_changes(report)):
            return [f"the wait has ended, because the run {run['id']} has changed the cluster"]
    return []


def _all_changes(report: Report) -> list[Change]:
    return [change for done in changes_of(report).values() for change in done]


def later_results(first: Report, later: t.Sequence[Report]) -> dict[str, Remaining | None]:
    """Return why each node of the later runs remains, or None. The last run that has worked on it counts."""
    results: dict[str, Remaining | None] = {}
    for report in own_runs(first, later):
        if not report["run"].get("refusal"):
            part = report["run"]["progress"]
            results.update({name: part["remaining"].get(name) for name in part["nodes"]})
    return results


def progress(first: Report, later: t.Sequence[Report]) -> Progress:
    """Return the progress of the whole request, as its runs have reported it."""
    results = {**first["run"]["progress"]["remaining"], **later_results(first, later)}
    return {**first["run"]["progress"], "remaining": {name: why for name, why in results.items() if why}}


def variables(first: Report) -> dict[str, object]:
    """Return the variables with which the operator's command line continues the first run."""
    commit = first["run"]["progress"].get("commit")
    pinned = {"orchestrator_revision": commit} if commit else {}
    return {CONTINUES: first["run"]["id"], "p2p_busy_wait": 0, "p2p_plan": "", **pinned}


def nodes_of_run(name: str, whole: Progress) -> list[str]:
    """Return the nodes for the run on a free node. The voters that have waited for a worker follow it."""
    return [name, *(other for other, why in whole["remaining"].items() if why["reason"] == "held")]


def lost_commit(first: Report, later: t.Sequence[Report], revisions: t.Mapping[str, str | None]) -> list[str]:
    """Return a refusal if a node has lost the commit that it had, for example through another controller's run."""
    whole = progress(first, later)
    updated = [name for name in whole["nodes"] if name not in whole["remaining"] and "commit" in whole]
    lost = [name for name in updated if revisions.get(name) not in (None, whole["commit"])]
    return (
        [f"something else has changed the code of {_text.join_names(lost, 3)} since the update began"] if lost else []
    )


class Ending(t.NamedTuple):
    """What the task has found and done after the wait."""

    progress: Progress
    changes: t.Mapping[str, t.Sequence[Change]]
    # What has gone wrong, and what has only kept a Mac from its turn.
    failures: t.Sequence[str]
    problems: t.Sequence[str]
    required_step: RequiredStep | None
    notes: list[str]


def final_report(
    first: Report, later: t.Sequence[Report], check: Report, waits: t.Mapping[str, NodeWait], ending: Ending
) -> Report:
    """Return the report of the whole request. `check` is the diagnosis after the wait."""
    runs = [first, *own_runs(first, later)]
    errors = [*(f"{name}: {wait['error']}" for name, wait in waits.items() if "error" in wait), *ending.failures]
    stopped, changes = [*stop_reasons(first, later), *errors], dict[str, list[Change]]()
    for part in (*map(changes_of, runs), ending.changes):
        for name, done in part.items():
            changes.setdefault(name, []).extend(done)
    # The notes of a removal are about its remainder, and so outdated.
    rolls_back = _request.of(first["run"]).rolls_back
    notes = [note for report in runs if not rolls_back for note in report["run"].get("notes", ())]
    waited: dict[str, WaitedNode] = {
        name: {"free_after": None if (free_at := wait.get("free_at")) is None else round(free_at - began(first))}
        for name, wait in waits.items()
    }
    lasting = [report["run"] for report in runs if report["run"].get("lasting") or report["run"].get("hosts_file")]
    # A rollback of the first run would also undo the change with which another run has ended the wait.
    others = [report["run"] for report in later if report["run"].get("continues") != first["run"]["id"]]
    if any((other.get("lasting") or other.get("hosts_file")) and not other["check_mode"] for other in others):
        lasting = []
    # Each run's own report has what a rollback needs, so this one must not count as another change.
    run: ReportedRun = {
        **first["run"],
        "id": check["run"]["id"],
        "finished": check["run"]["finished"],
        "lasting": [],
        "written": [],
        "hosts_file": None,
        "undoes": "",
        "refused": False,
        "progress": ending.progress,
        "notes": list(dict.fromkeys([*notes, *ending.notes])),
        "waited": waited,
        "wait_stopped": bool(stopped),
        "failed": bool(errors) or _result.status(runs[-1]) == "failed",
        "required_step": runs[-1]["run"].get("required_step") or ending.required_step,
        "first_run": (lasting[0].get("first_run") or lasting[0]["id"]) if lasting else "",
    }
    problems = [*stopped, *ending.problems, *check["problems"]]
    return {
        **check,
        "run": run,
        "before": first["before"],
        "verified": True,
        "changes": {name: [str(line) for line in done] for name, done in changes.items()},
        "change_kinds": {name: kinds_of(done) for name, done in changes.items()},
        "stopped": stopped,
        "problems": problems,
        "reached": not problems,
    }
