# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write the report files on the controller."""

import contextlib
import fcntl
import json
import os
import shutil
import time
import typing as t

from ...module_utils._node import files, formats
from .._base import _changes
from .._base._settings import ReportSettings
from .._findings._catalogue import Code, Trait
from .._records._types import (
    ClusterSnapshot,
    EarlierReport,
    HostsFileBackup,
    Report,
    ReportedFinding,
    ReportedRun,
    SavedPlan,
    TrainingChange,
)
from . import _headline, _history, _next_step, _page, _report, _request, _result, _screen, _verdict
from ._saved_metrics import SavedMetrics
from .record import _record

# How many folders to try, because the newest ones may belong to unfinished runs.
MAX_FOLDERS_TRIED = 10
# The format number in each line of the audit log.
AUDIT_FORMAT = 1
STATUS_FILE = "status.txt"
CHECK_REPORT_FILES = {"report.html", "report.json", "report.md", STATUS_FILE}
# Reports before 1.6.0 lack `run.written`. There, a change that starts like this has written or staged a node's files.
# The repairs of these clear a lock or change the checkout, and so do not depend on the managed files.
_REPAIRED_FOR_GOOD: tuple[Code, ...] = ("STALE_LOCK", "NO_ORCHESTRATOR", "NO_WORK")
_WROTE_FILES = ("wrote generation", "staged generation")


def _run_ids(directory: str) -> list[str]:
    """Return the IDs of all runs that have a folder, newest first. IDs sort by time."""
    with contextlib.suppress(OSError), os.scandir(directory) as entries:
        return sorted((entry.name for entry in entries if entry.name[:1].isdigit() and entry.is_dir()), reverse=True)
    return []


def newest_run(directory: str) -> str | None:
    """Return the ID of the newest run that has a folder, even if it has no report."""
    return next(iter(_run_ids(directory)), None)


def _earlier_reports(directory: str, before: str, budget: int) -> t.Iterator[EarlierReport]:
    """Yield the readable reports of the runs before the run `before`, newest first.

    At most `budget` folders are tried. Runs of `diagnose` don't count, because there may be dozens a day.
    """
    for name in (run for run in _run_ids(directory) if run < before):
        budget -= 1
        if budget < 0:
            return
        report = read(directory, name)
        if report is not None:
            run = report.get("run")
            budget += bool(isinstance(run, dict) and run.get("diagnose_only"))
            yield report


def read(directory: str, run_id: str) -> EarlierReport | None:
    """Return the report of a run, or None if it can't be read."""
    try:
        with open(os.path.join(directory, run_id, "report.json"), encoding="utf-8") as handle:
            report = json.load(handle)
    except OSError, ValueError, RecursionError:
        return None
    return t.cast(EarlierReport, report) if isinstance(report, dict) else None


def reports_after(directory: str, run_id: str) -> list[Report]:
    """Return the readable reports of the runs after this one, oldest first."""
    return list(filter(None, (read(directory, name) for name in reversed(_run_ids(directory)) if name > run_id)))


def newest_report(directory: str, before: str) -> EarlierReport | None:
    """Return the newest readable report of a run before the run `before`."""
    return next(_earlier_reports(directory, before, MAX_FOLDERS_TRIED), None)


def last_change_before_2(directory: str, before: str) -> EarlierReport | None:
    """Return the report of the last run that was no check, if no release since 2.0.0 has written a report yet."""
    for report in _earlier_reports(directory, before, _history.MAX_RUNS):
        run = report.get("run")
        if not isinstance(run, dict) or "request" in run:
            return None
        if "progress" in run and not (run["check_mode"] or run.get("refusal") or run.get("continues")):
            return report
    return None


def measured_restarts(directory: str, before: str) -> dict[str, list[float]]:
    """Return the durations in seconds of each node's restarts in the last runs before the run `before`."""
    durations: dict[str, list[float]] = {}
    for report in _earlier_reports(directory, before, _history.MAX_RUNS):
        restarts = report.get("restarts")
        for restart in restarts if isinstance(restarts, list) else []:
            seconds = restart.get("seconds") if isinstance(restart, dict) and restart.get("outcome") == "done" else None
            if isinstance(seconds, (int, float)) and not isinstance(seconds, bool) and seconds > 0:
                durations.setdefault(str(restart.get("node")), []).append(float(seconds))
    return durations


class ChangingRun(t.TypedDict):
    """A run that changed something."""

    id: str
    rollback: bool
    # The nodes on which this run left something to roll back. For a rollback, the nodes that it rolled back.
    nodes: list[str]
    # What a rollback needs to restore the hosts file: its backup and its digest.
    hosts_file: HostsFileBackup | None
    # What it was for.
    kind: str
    # The nodes on which it has reverted its own files.
    reverted: list[str]
    # For a rollback, the run that it undid. It is empty if that is unknown.
    undoes: str
    # The faults that its new files were to fix.
    repairs: list[ReportedFinding]
    # For an update that did not also change the leader or the members: its commit. Otherwise it is empty.
    commit: str
    # The abbreviated commit that each node ran before.
    commits_before: dict[str, str]


def runs_with_changes(directory: str, before: str, run: str = "") -> list[ChangingRun]:
    """Return the runs that changed something, newest first, from before the run `before` back to the run `run`."""
    runs: list[ChangingRun] = []
    for report in _earlier_reports(directory, before, _history.MAX_RUNS if not run else 10**6):
        info = report.get("run")
        if not isinstance(info, dict) or info.get("check_mode") or info["id"] < run:
            continue
        changes = report.get("changes") or {}
        hosts = _report.changed_hosts(changes, (report.get("after") or {}).get("findings") or ())
        changed = [name for name in hosts if name != _changes.CONTROLLER]
        # Earlier releases didn't distinguish restarts from lasting changes.
        nodes = [name for name in changed if name in info.get("lasting", changed)]
        written = [name for name, done in changes.items() if any(line.startswith(_WROTE_FILES) for line in done)]
        past_run: ChangingRun = {
            "id": info["id"],
            "rollback": _request.of(info).rolls_back,
            "nodes": nodes,
            "hosts_file": t.cast("HostsFileBackup | None", info.get("hosts_file")),
            "kind": _kind_of(info),
            "reverted": [name for name in info.get("written", written) if name not in nodes],
            "undoes": info.get("undoes", ""),
            "repairs": [
                finding
                for finding in (report.get("before") or {}).get("findings") or ()
                if finding["node"] in nodes and _returns_without_files(finding)
            ],
            "commit": commit_of(info),
            "commits_before": commits_in(report.get("before")),
        }
        if nodes or past_run["hosts_file"] or past_run["reverted"] or past_run["undoes"]:
            runs.append(past_run)
    return runs


def training_runs(directory: str, before: str) -> dict[str, list[TrainingChange]]:
    """Return what each run before the run `before` has done to the trainings, if it had no cluster."""
    runs = (report.get("run") for report in _earlier_reports(directory, before, 10**6))
    return {run["id"]: run["training_changes"] for run in runs if isinstance(run, dict) and "training_changes" in run}


def commit_of(run: ReportedRun) -> str:
    """Return the field `commit` of `ChangingRun`."""
    request = _request.of(run)
    is_update = "progress" in run and not (request.leader or request.gone or request.rolls_back)
    return run["progress"].get("commit", "") if is_update else ""


def commits_in(snapshot: ClusterSnapshot | None) -> dict[str, str]:
    """Return the abbreviated commit of each node that a report knows."""
    commits = {}
    for name, node in ((snapshot and snapshot.get("nodes")) or {}).items():
        vitals = node.get("vitals")
        if vitals and vitals["revision"]:
            commits[name] = vitals["revision"]
    return commits


def _returns_without_files(finding: ReportedFinding) -> bool:
    """Return whether only the managed files keep a finding away."""
    is_fault = finding["severity"] != "info" and finding["code"] not in {*_REPAIRED_FOR_GOOD, *Trait.DRIFT.codes}
    return is_fault and finding.get("repair") == "configure"


def _kind_of(run: ReportedRun) -> str:
    """Return what a run was for. Earlier releases only recorded the playbook and its options."""
    request = _request.of(run)
    kinds = {
        "change of leader": request.leader,
        request.task: request.traits.only_protects or request.traits.recovers,
        f"retirement of {','.join(request.gone)}": request.gone,
    }
    return next((kind for kind, applies in kinds.items() if applies), run.get("kind", "stabilize"))


class PublishedStats(t.TypedDict):
    """What a run publishes as statistics, for callbacks and for AWX."""

    p2p_report: Report
    p2p_report_path: str
    p2p_failing: list[str]
    p2p_summary: dict[str, object]
    p2p_notification: t.NotRequired[str]
    p2p_message: t.NotRequired[str]


def directory_of(settings: ReportSettings) -> str:
    """Return the absolute path of the folder of all reports."""
    return os.path.abspath(os.path.expanduser(str(settings["p2p_reports_directory"])))


def with_stored_history(report: Report, settings: ReportSettings) -> Report:
    """Return the report with the history of the newest earlier one, and with the mutes applied."""
    earlier = newest_report(directory_of(settings), report["run"]["id"])
    return _report.with_history(report, earlier, settings["p2p_muted_findings"])


def _expire_repeats(directory: str, report: Report) -> None:
    """Delete the reports of checks without news after a day, and list this report if it is one of them."""
    history, run = report["history"], report["run"]
    cutoff = time.strftime("%Y%m%dT%H%M%S", time.gmtime(time.time() - _record.DAY))
    for name in set(_run_ids(directory)).intersection(name for name in history["repeats"] if name < cutoff):
        with contextlib.suppress(OSError):
            folder = os.path.join(directory, name)
            # A folder that also has a plan or a file of the operator is kept.
            if CHECK_REPORT_FILES.issuperset(os.listdir(folder)):
                shutil.rmtree(folder)
    history["repeats"] = [name for name in history["repeats"] if name >= cutoff]
    has_news = any(finding["new"] and _history.is_severe(finding) for finding in report["after"]["findings"])
    if _request.of(run).only_diagnoses and len(history["runs"]) > 1 and not has_news:
        history["repeats"].append(run["id"])


def write(
    report: Report,
    audit: t.Sequence[object],
    settings: ReportSettings,
    plan: SavedPlan | None = None,
    saved: t.Sequence[SavedMetrics] = (),
) -> dict[str, t.Any]:
    """Write the report in all its forms, the link `latest` and the audit log. Raises OSError.

    With a `plan`, also write `plan.json` and `plan.html`. `saved` has the metrics for the trainings' curves.
    Return the result of the step `report`, in which `failing` lists the findings that fail the run under
    `p2p_fail_on`.
    """
    directory = directory_of(settings)
    target = os.path.join(directory, report["run"]["id"])
    if plan is not None:
        report["run"]["plan"] = os.path.join(target, "plan.json")
    report = with_stored_history(report, settings)
    step = _next_step.next_step(report)
    report["verdict"], report["headline"] = _verdict.of_report(report), _headline.lines(report)
    report["coverage"] = _verdict.coverage_of(report)
    report["next"] = {"why": step.why, "command": str(step.command) or None, "changes": step.command.changes_something}
    report["result"] = {"status": _result.status(report), "summary": _result.sentence(report)}
    _expire_repeats(directory, report)
    os.makedirs(target, exist_ok=True)
    _write(os.path.join(target, "report.json"), _as_json(report))
    _write(os.path.join(target, "report.md"), _page.as_markdown(report))
    _write(os.path.join(target, "report.html"), _page.as_html(report, saved))
    _write(os.path.join(target, STATUS_FILE), "\n".join(_screen.status_of_report(report)) + "\n")
    if plan is not None:
        _write(os.path.join(target, "plan.json"), _as_json(plan))
        _write(os.path.join(target, "plan.html"), _page.plan_as_html(plan, report["run"]["plan"]))
    files.write_link(os.path.join(directory, "latest"), report["run"]["id"])
    _append(os.path.join(directory, "audit.jsonl"), audit)
    failing = _history.failing(report["after"]["findings"], settings["p2p_fail_on"])
    summary: dict[str, object] = {
        "headline": report["headline"],
        "verdict": report["verdict"],
        "result": report["result"]["status"],
        "summary_line": _report.summary_line(report, target),
        "next_step": step.why,
        "next_command": str(step.command),
        "report": os.path.join(target, "report.html"),
    }
    stats: PublishedStats = {
        "p2p_report": report,
        "p2p_report_path": target,
        "p2p_failing": failing,
        "p2p_summary": summary,
    }
    return {
        "changed": False,
        "path": target,
        "lines": _screen.report_lines(report, target, failing=failing),
        "summary": summary,
        "problems": report["problems"],
        "failing": failing,
        "ansible_stats": {"data": stats, "per_host": False, "aggregate": False},
    }


def write_status(directory: str, run_id: str, lines: t.Sequence[str]) -> None:
    """Replace `latest/status.txt`. Before the first report, this run's folder becomes the latest. Raises OSError."""
    latest = os.path.join(directory, "latest")
    if not os.path.isdir(latest):
        os.makedirs(os.path.join(directory, run_id), exist_ok=True)
        files.write_link(latest, run_id)
    _write(os.path.join(latest, STATUS_FILE), "\n".join(lines) + "\n")


def write_private(path: str, content: bytes) -> None:
    """Write a file atomically. Only its owner can read it, or its folder if that is new. Raises OSError."""
    folder = os.path.dirname(path)
    os.makedirs(os.path.dirname(folder), exist_ok=True)
    os.makedirs(folder, mode=0o700, exist_ok=True)
    files.write(path, content, 0o600)


def _as_json(data: object) -> str:
    return json.dumps(data, indent=2, sort_keys=True, ensure_ascii=False, allow_nan=False) + "\n"


def _write(path: str, text: str) -> None:
    temporary = f"{path}.{os.getpid()}"
    try:
        with open(temporary, "w", encoding="utf-8") as handle:
            handle.write(text)
            handle.flush()
            os.fsync(handle.fileno())
        os.replace(temporary, path)
    except OSError:
        # On a full disk, folders without a report would soon hide the newest one, and with it the history.
        with contextlib.suppress(OSError):
            os.unlink(temporary)
        with contextlib.suppress(OSError):
            os.rmdir(os.path.dirname(path))
        raise


def _append(path: str, events: t.Sequence[object]) -> None:
    if not events:
        return
    with open(path, "a", encoding="utf-8") as handle:
        # Another run may append at the same time.
        fcntl.flock(handle, fcntl.LOCK_EX)
        numbered = [{formats.KEY: AUDIT_FORMAT, **t.cast("dict[str, t.Any]", event)} for event in events]
        handle.write("".join(json.dumps(event, sort_keys=True, ensure_ascii=False) + "\n" for event in numbered))
        handle.flush()
        os.fsync(handle.fileno())
