# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for hours after a task, without a lease, and continue it with an ordinary run on each node that becomes free.

The runs share no state but their reports. Each later one names the first in `run.continues`. All functions are pure.
"""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.view import epoch_seconds
from ....module_utils._node.changes import Change, kinds_of
from ..._base import _text
from ..._report import _result
from ..._report._report import changes_of
from ..._report._types import Progress, Report, ReportedRun, WaitedNode
from .._state import CONTINUES
from .._types import NodeWait

# If a run finds a job that the probe has not seen, the node's next run waits for this many seconds.
RETRY_SECONDS = 300.0


def awaited_nodes(report: Report) -> list[str]:
    """Return the nodes to wait for after a run. After a failure, nothing continues unattended."""
    return _result.remaining(report, "jobs") if _result.status(report) == "unfinished" else []


def _is_mac(name: str, report: Report) -> bool:
    return name in report["cluster"]["nodes"] and report["cluster"]["nodes"][name]["provider"] == "mac"


def began(first: Report) -> float:
    """Return when the wait began."""
    return epoch_seconds(first["run"]["finished"]) or 0.0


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
        elif report["changes"] and not run["check_mode"]:
            return [f"the wait has ended, because the run {run['id']} has changed the cluster"]
    return []


def progress(first: Report, later: t.Sequence[Report]) -> Progress:
    """Return the progress of the whole request. For each node, the last run that has worked on it counts."""
    merged: Progress = {**first["run"]["progress"], "remaining": dict(first["run"]["progress"]["remaining"])}
    for report in own_runs(first, later):
        if not report["run"].get("refusal"):
            part = report["run"]["progress"]
            kept = {name: why for name, why in merged["remaining"].items() if name not in part["nodes"]}
            merged["remaining"] = {**kept, **part["remaining"]}
    return merged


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


def final_report(first: Report, later: t.Sequence[Report], check: Report, waits: t.Mapping[str, NodeWait]) -> Report:
    """Return the report of the whole request. `check` is the diagnosis after the wait."""
    runs, whole = [first, *own_runs(first, later)], progress(first, later)
    for name in whole["nodes"]:
        if _is_mac(name, first):
            continue
        vitals = check["after"]["nodes"][name].get("vitals") if name in check["after"]["nodes"] else None
        has_commit = vitals is not None and whole.get("commit", "").startswith(vitals["revision"] or "?")
        if "commit" in whole and name not in whole["remaining"] and not has_commit:
            detail = "it no longer runs the commit" if vitals else "it could not be checked"
            whole["remaining"][name] = {"reason": "skipped" if vitals else "unknown", "detail": detail}
    errors = [f"{name}: {wait['error']}" for name, wait in waits.items() if "error" in wait]
    stopped, changes = [*stop_reasons(first, later), *errors], dict[str, list[Change]]()
    for report in runs:
        for name, done in changes_of(report).items():
            changes.setdefault(name, []).extend(done)
    waited: dict[str, WaitedNode] = {
        name: {"free_after": None if (free_at := wait.get("free_at")) is None else round(free_at - began(first))}
        for name, wait in waits.items()
    }
    lasting = [report["run"] for report in runs if report["run"].get("lasting") or report["run"].get("hosts_file")]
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
        "progress": whole,
        "waited": waited,
        "wait_stopped": bool(stopped),
        "failed": bool(errors) or _result.status(runs[-1]) == "failed",
        "required_step": runs[-1]["run"].get("required_step", []),
        "first_run": (lasting[0].get("first_run") or lasting[0]["id"]) if lasting else "",
    }
    problems = [*stopped, *check["problems"]]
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
