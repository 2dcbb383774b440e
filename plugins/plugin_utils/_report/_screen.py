# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lay out the result of a run: the nodes or the causes first, then the verdict, and the next step last. Pure."""

import datetime
import os
import typing as t

from ...module_utils._cluster.view import epoch_seconds
from .._base import _text
from .._diagnosis._types import DiagnosisSummary
from .._records._types import ClusterSnapshot, Coverage, Report, ReportedRun
from . import (
    _advice,
    _causes,
    _change_text,
    _console,
    _gpus,
    _headline,
    _job_text,
    _layout,
    _next_step,
    _node_table,
    _open_tasks,
    _progress_text,
    _protection,
    _report,
    _request,
    _result,
    _snapshot,
    _verdict,
)
from .record import _last_day

# Beside the causes, the table of nodes is only printed if both together have at most this many lines.
MAX_TABLE_AND_CAUSES = 18


def diagnosis_lines(diagnosis: DiagnosisSummary, width: int | None = None) -> list[str]:
    """Return what a check has found, before a repair."""
    snapshot = _report.snapshot_of(diagnosis)
    blocks = [line for group in _causes.split(snapshot)[0] for line in _causes.block_lines(group, snapshot, width)]
    return _joined(blocks, _layout.paragraphs([*_headline.cluster_lines(snapshot), _state(snapshot)], width))


def repair_lines(diagnosis: DiagnosisSummary, width: int | None = None) -> list[str]:
    """Return what a repair is about to fix. Its result has whatever remains."""
    return _causes.repair_lines(_report.snapshot_of(diagnosis), width)


def report_lines(
    report: Report,
    path: str | None = None,
    *,
    failing: t.Sequence[str] = (),
    width: int | None = None,
    notification: str | None = None,
) -> list[str]:
    """Return the result of a run, with the summary line last.

    `path` is the folder of the report, and `failing` the findings that fail the run under `p2p_fail_on`.
    `notification` is the outcome of `p2p_notify`.
    """
    run, after, step = report["run"], report["after"], _next_step.next_step(report)
    next_lines = [
        *_layout.labelled("next", [f"{step.why.rstrip('.:')}:" if step.command else step.why], width),
        *([_layout.command(step.command)] if step.command else []),
        _report.summary_line(report, path),
    ]
    if run.get("refusal"):
        return [*_layout.paragraphs(_refusal_lines(report), width), *next_lines]
    # A repair that had nothing to do stays short.
    traits = _request.of(run).traits
    is_brief = report["reached"] and not report["changes"] and not traits.only_diagnoses
    blocks, minor = _causes.split(after, 1 if is_brief else _causes.MAX_BLOCKS)
    has_repaired = report["reached"] and bool(report["changes"]) and not run["check_mode"]
    remaining = []
    if has_repaired:
        # The verdict counts the other findings, and `diagnose` shows them with their evidence.
        remaining = _causes.remaining_lines(blocks, after, _headline.findings_lines(report), width)
        blocks, minor = [], []
    # A preview has printed its causes above its plan.
    shows_causes = traits.only_diagnoses or not (run["check_mode"] and _report.has_work(report))
    causes = [line for group in blocks * shows_causes for line in _causes.block_lines(group, after, width)]
    has_table = traits.only_diagnoses and after["nodes"] and not _snapshot.checked_none(after)
    table = _node_table.lines(after, _verdict.coverage_of(report), width) if has_table else []
    # After a run without work, the result says so.
    changes = [] if traits.only_diagnoses else _change_text.lines(report)
    if not (changes or traits.only_diagnoses) and _result.status(report) != "done":
        changes = ["nothing"]
    omits_keeper = bool(causes) if traits.only_diagnoses else has_repaired and not traits.only_protects
    details = {
        "minor": _causes.minor_text(minor),
        "24 h": _last_day.of_report(report) if traits.only_diagnoses else [],
        "keeper": _protection.shortfall(after) if shows_causes and not omits_keeper else [],
        "planned" if run["check_mode"] and report["changes"] else "changed": changes,
        "waited": _waited_lines(run),
        # A preview's plan has the same line.
        "later": [] if run["check_mode"] else _later_lines(report),
        "why": [_respelled(line, run) for line in _console.reason_lines(_unexplained(report))],
        "note": run.get("notes", []),
        "error": [f"p2p_fail_on: {_text.join_names(failing, 3)}"] if failing else [],
        "task": [f"{_open_tasks.sentence(task)}." for task in _open_tasks.of_earlier_runs(run)],
        "runs": run.get("unfinished", []),
        "message": [notification] if notification else [],
    }
    files = {
        "report": [_relative(f"{path}/report.html")] if path else [],
        "plan": [_relative(f"{path}/plan.html")] if path and run.get("plan") else [],
        "undo": list(filter(None, [_advice.undo_command(run, _snapshot.has_cluster(after))])),
    }
    state = _state(after, report["before"] if report["verified"] else None)
    verdict = [_result.sentence(report), *_headline.lines(report), state, *_gpus.verdict(after), *_forecast(report)]
    ending = [*_layout.paragraphs(verdict, width), *next_lines]
    table = [] if causes and len(table) + len(causes) > MAX_TABLE_AND_CAUSES else table
    body = [*remaining, *causes, *_labelled(details, width), *_labelled(files, None)]
    return _joined([*body, *ending]) if is_brief else _joined(table, body, ending)


def status_lines(
    snapshot: ClusterSnapshot, coverage: Coverage, verdict: t.Sequence[str], history: t.Sequence[str], moment: float
) -> list[str]:
    """Return the table of nodes and the verdict, with the local time of the check."""
    checked = datetime.datetime.fromtimestamp(moment).astimezone().strftime("Checked on %a %d %b at %H:%M %Z.")
    ending = [*verdict, _state(snapshot), *_gpus.verdict(snapshot), checked]
    table = [] if _snapshot.checked_none(snapshot) or not snapshot["nodes"] else _node_table.lines(snapshot, coverage)
    progress = _layout.labelled("training", _progress_text.lines(snapshot, moment), None)
    last_day = _layout.labelled("24 h", history, _layout.LOG_WIDTH)
    return _joined(table, [*progress, *last_day], _layout.paragraphs(ending, _layout.LOG_WIDTH))


def status_of_report(report: Report) -> list[str]:
    """Return the text of a run's `status.txt`."""
    finished = epoch_seconds(report["run"]["finished"]) or 0.0
    return status_lines(
        report["after"], _verdict.coverage_of(report), _headline.lines(report), _last_day.of_report(report), finished
    )


def _state(snapshot: ClusterSnapshot, before: ClusterSnapshot | None = None) -> str:
    if _snapshot.checked_none(snapshot):
        return ""
    has_changed = before is not None and before["connected"] != snapshot["connected"]
    return f"{_console.counts(snapshot, before['connected'] if before and has_changed else None)}."


def _forecast(report: Report) -> list[str]:
    """Return what a repair would stop and start, after a diagnosis."""
    work, skipped = report["work"], _skipped(report["after"])
    started = [name for name in work["down"] if name not in skipped]
    planned = [name for name in work["restart"] if name not in skipped]
    restarted = [name for name in planned if name not in started]
    if report["run"].get("refused") or not (_request.of(report["run"]).only_diagnoses and planned):
        return []
    steps = [f"{verb} {len(nodes)}" for verb, nodes in (("starts", started), ("restarts", restarted)) if nodes]
    broken = {
        item["node"]
        for item in report["after"]["findings"]
        if item["code"] == "IMPORTS_BROKEN" and not item["repairable"]
    }
    if broken.issuperset(planned):
        return []
    nodes = "node" if len(restarted or started) == 1 else "nodes"
    return [f"The repair {' and '.join(steps)} {nodes}. {_job_text.forecast(work)}".rstrip()]


def _skipped(snapshot: ClusterSnapshot) -> dict[str | None, list[str]]:
    return {finding["node"]: finding["skipped"] for finding in snapshot["findings"] if "skipped" in finding}


def _respelled(text: str, run: ReportedRun) -> str:
    return _request.respelled(_text.one_line(text), run.get("playbook_folder"))


def _refusal_lines(report: Report) -> list[str]:
    """Return the whole reason of a refusal. The state of the cluster would only distract from it."""
    reasons = [_respelled(reason, report["run"]) for reason in report["run"]["refusal"]]
    return [_result.sentence(report), *reasons]


def waiting_lines(report: Report, seconds: float) -> list[str]:
    """Return what a task has done so far, before it waits for jobs."""
    wait = f"up to {_text.format_duration(seconds)}. Each node that becomes free gets a run of its own."
    undo = list(filter(None, [_advice.undo_command(report["run"])]))
    return [_result.sentence(report), *_labelled({"later": _later_lines(report), "undo": undo, "wait": [wait]}, None)]


def _later_lines(report: Report) -> list[str]:
    """Return the nodes that were skipped for their jobs, with these jobs."""
    names, delayed = _result.remaining(report, "jobs"), report["work"].get("delayed", {})
    known = {name: delayed[name]["jobs"] for name in names if name in delayed}
    others = [(name, report["run"]["progress"]["remaining"][name]["detail"]) for name in names if name not in known]
    texts = [f"{_text.compact_names(nodes)}: {text}" for nodes, text in _console.group_by_text(others)]
    return [*_job_text.by_node(known), *map(_text.one_line, texts)]


def _waited_lines(run: ReportedRun) -> list[str]:
    """Return how long the nodes of a wait took to become free."""
    times = {name: node["free_after"] for name, node in run.get("waited", {}).items()}
    freed = sorted((seconds, name) for name, seconds in times.items() if seconds is not None)
    return [f"{name} became free after {_text.format_duration(seconds)}" for seconds, name in freed]


def _unexplained(report: Report) -> list[str]:
    """Return the problems that neither the verdict nor the findings explain."""
    after, stopped = report["after"], set(report["stopped"])
    if _snapshot.checked_none(after):
        return [line for line in report["problems"] if line in stopped]
    explained = {finding.get("problem") for finding in after["findings"]}
    lines = [line for line in report["problems"] if line in stopped or line not in explained]
    if _request.of(report["run"]).only_diagnoses and not report["run"].get("refused"):
        lines += [f"{name} is skipped: {reason}" for name, reasons in _skipped(after).items() for reason in reasons]
    return lines


def _relative(path: str) -> str:
    """Return a path relative to the working folder, if it is below it."""
    return path.removeprefix(os.path.join(os.getcwd(), ""))


def _labelled(parts: t.Mapping[str, list[str]], width: int | None) -> list[str]:
    return [line for label, texts in parts.items() for line in _layout.labelled(label, texts, width)]


def _joined(*blocks: list[str]) -> list[str]:
    """Join blocks of lines, with an empty line between those that have any."""
    return [line for block in blocks if any(block) for line in ["", *filter(None, block)]][1:]
