# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render reports as `report.html` and `report.md`, and plans as `plan.html`. Pure.

The HTML pages are single files that need no script and no network.
"""

import datetime
import functools
import pathlib
import re
import shlex
import statistics
import typing as t

import jinja2
import markupsafe

from ...module_utils._cluster.view import epoch_seconds
from .._base import _text
from .._findings import _catalogue
from .._records._types import NodeSummary, Report, ReportedRestart, SavedPlan
from . import (
    _causes,
    _change_text,
    _console,
    _curves,
    _gpus,
    _headline,
    _history,
    _next_step,
    _node_table,
    _plan_text,
    _protection,
    _report,
    _resolution,
    _result,
    _snapshot,
    _verdict,
)
from ._saved_metrics import SavedMetrics
from .record import _last_day, _week

# In larger clusters, the reachability matrix shows providers instead of nodes.
MAX_MATRIX_NODES = 40
# The state of a node that was not in the cluster.
ABSENT_NODE: NodeSummary = {"connected": False, "findings": []}

# Variables of a template.
TemplateValues = dict[str, object]


class _Verbatim(str):
    """Text for an indented code block, in which Markdown shows every character as it is."""

    __slots__ = ()


def _markdown(value: object) -> str:
    return _text.printable(value, lines=False) if isinstance(value, _Verbatim) else _text.markdown_cell(value)


def _code(text: str) -> markupsafe.Markup:
    """Escape a text for HTML, with the parts in backticks as code."""
    return markupsafe.Markup(re.sub(r"`([^`]+)`", r"<code>\1</code>", str(markupsafe.escape(text))))


def _local_time(text: str) -> str:
    """Convert a time in a report to the controller's time zone."""
    moment = epoch_seconds(text)
    if not (moment and 0 < moment < 2**35):
        return text
    return datetime.datetime.fromtimestamp(moment).astimezone().strftime("%Y-%m-%d %H:%M:%S %Z")


@functools.lru_cache(maxsize=3)
def _template(name: str) -> jinja2.Template:
    """Return a template that escapes every value, either for HTML or for a cell of a Markdown table."""
    html = name.endswith(".html.j2")
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(str(pathlib.Path(__file__).parent)),
        autoescape=html,
        finalize=None if html else _markdown,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        # A run renders each template once, so optimizing it would cost more time than it saves.
        optimized=False,
    )
    environment.filters.update(names=_text.join_names, duration=_text.format_duration, verbatim=_Verbatim)
    environment.filters.update(code=_code, local=_local_time)
    return environment.get_template(name)


def plan_as_html(plan: SavedPlan, path: str = "PLAN") -> str:
    """Render `plan.html`. `path` is the location of the plan's JSON file."""
    work = bool(plan["nodes"] or plan["hosts_file"] or plan["models"])
    return _template("plan.html.j2").render(
        plan=_text.sanitize(plan),
        path=shlex.quote(path),
        # The shared page header needs these three.
        healthy=not work,
        is_partial=False,
        run={"diagnose_only": True},
        work=work,
        plan_text=_plan_text,
    )


def as_html(report: Report, saved: t.Sequence[SavedMetrics] = ()) -> str:
    """Render `report.html`. `saved` has the metrics from which it draws the trainings' curves."""
    return _rendered("report.html.j2", _text.sanitize(report), saved)


def as_markdown(report: Report) -> str:
    """Render `report.md`."""
    return _rendered("report.md.j2", report)


def _rendered(name: str, report: Report, saved: t.Sequence[SavedMetrics] = ()) -> str:
    """Render a template. Both pages have the same content, so they get the same variables."""
    before, after = report["before"], report["after"]
    witnesses = [node for node, state in before["nodes"].items() if "failed_probes" in state]
    # A cause that another one with its code has replaced is not resolved.
    resolved = [
        finding
        for finding in before["findings"]
        if _resolution.is_resolved(_history.without_cause(_history.key(finding)), report, witnesses)
    ]
    causes, symptoms = _causes.causes_and_symptoms(after)
    snapshots = {"Before": before, "After": after} if report["verified"] else {"Now": after}
    rows = _node_table.rows_by_node(after, _verdict.coverage_of(report))
    nodes = _nodes(report, rows)
    trainers = {node for node, state in after["nodes"].items() if _snapshot.connection(state) == "only trains"}
    return _template(name).render(
        report=report,
        run=report["run"],
        headline=list(filter(None, [_result.sentence(report), *_headline.lines(report)])),
        healthy=report["reached"] and _verdict.of_report(report) == "healthy",
        is_partial=_verdict.of_report(report) == "partial",
        disconnected=_snapshot.disconnected,
        leader_is_unknown=_snapshot.leader_is_unknown,
        connection=_snapshot.connection,
        quorum_status=_snapshot.quorum_status,
        next_step=_next_step.next_step(report),
        pictures=snapshots,
        has_cluster=_snapshot.has_cluster(report["after"]),
        counts=_console.counts,
        gpus={title: _gpus.describe(_gpus.count(snapshot)) for title, snapshot in snapshots.items()},
        protection=_protection.lines(after),
        outages=_last_day.of_report(report, complete=True),
        count_causes=lambda snapshot: len(_groups(_causes.causes_and_symptoms(snapshot)[0])),
        groups=_groups(causes),
        symptoms=_groups(symptoms),
        ended=_groups(_report.group_findings(resolved, before["nodes"])),
        changes=_change_text.lines(report),
        nodes=nodes,
        mapped=[node for node in nodes if node["name"] not in trainers],
        header=_node_table.HEADER,
        week=_week.of(report["history"].get("checks", ()), rows),
        trainings=_curves.of(after, saved, epoch_seconds(report["run"]["finished"]) or 0.0),
        keeping=[node for node, state in after["nodes"].items() if state.get("keeps_jobs")],
        matrix=_matrix(report),
        restarts=_timeline(report["restarts"]),
    )


def _groups(groups: t.Iterable[_report.FindingGroup]) -> list[TemplateValues]:
    """Return the grouped findings with their evidence. A line lists its nodes unless it applies to all of them."""
    return [
        {
            **group,
            "stays": _catalogue.CAUSES[group["cause_name"]].if_unresolved,
            "lines": [
                evidence if len(set(nodes)) == len(group["nodes"]) else f"{_text.join_names(nodes, 4)}: {evidence}"
                for evidence, nodes in group["evidence"]
            ],
        }
        for group in groups
    ]


def _nodes(report: Report, rows: t.Mapping[str, t.Sequence[str]]) -> list[TemplateValues]:
    """Return each node's role, its state before and after, and its row. Healthy, unchanged nodes come last."""
    before, after, topology = report["before"]["nodes"], report["after"]["nodes"], report["cluster"]["nodes"]
    positions = {name: number for number, name in enumerate(rows)}

    def is_uneventful(name: str) -> bool:
        states = (before.get(name, ABSENT_NODE), after.get(name, ABSENT_NODE))
        return all(state["connected"] and not state["findings"] for state in states) and name not in report["changes"]

    return [
        {
            **(topology.get(name) or dict.fromkeys(("voter", "relay", "relays", "nat"))),
            "name": name,
            "cells": rows.get(name),
            "position": positions.get(name),
            "provider": (name in topology and topology[name]["provider"]) or "other",
            "leader": report["after"]["leader_agreed"] and report["after"]["leader"] == name,
            "before": before.get(name, ABSENT_NODE),
            "after": after.get(name, ABSENT_NODE),
        }
        for name in sorted(sorted({*before, *after, *topology}), key=is_uneventful)
    ]


def _timeline(restarts: t.Sequence[ReportedRestart]) -> TemplateValues:
    """Return the total duration of the restarts, and a bar for each with its offset and width in percent."""
    starts = [restart["began"] or 0.0 for restart in restarts]
    ends = [start + (restart["seconds"] or 0.0) for start, restart in zip(starts, restarts)]
    first = min(starts, default=0.0)
    seconds = max(ends, default=0.0) - first
    bars = [
        {**restart, "left": 100 * (start - first) / (seconds or 1), "width": 100 * (end - start) / (seconds or 1)}
        for restart, start, end in zip(restarts, starts, ends)
    ]
    return {"seconds": seconds, "bars": bars}


def _matrix(report: Report) -> TemplateValues:
    """Return the reachability matrix: its columns, and for each observer a row of (CSS class, text) cells."""
    nodes, reach = report["cluster"]["nodes"], report["cluster"]["reach"]
    by_provider = len(reach) > MAX_MATRIX_NODES

    def label(name: str) -> str:
        return str((nodes[name]["provider"] if name in nodes else None) or "other") if by_provider else name

    latencies: dict[str, dict[str, list[float | None]]] = {}
    for observer, row in reach.items():
        for target, time in row.items():
            latencies.setdefault(label(observer), {}).setdefault(label(target), []).append(time)
    columns = sorted({target for row in latencies.values() for target in row})[:MAX_MATRIX_NODES]
    rows = [
        (observer, [_matrix_cell(row.get(target, []), by_provider) for target in columns])
        for observer, row in sorted(latencies.items())
    ]
    return {"columns": columns, "rows": rows, "by_provider": by_provider}


def _matrix_cell(times: t.Sequence[float | None], by_provider: bool) -> tuple[str, str]:
    """Return the CSS class and text of a cell. A time of None means that there was no response."""
    responses = [time for time in times if time is not None]
    if not times:
        return "", ""
    if not responses:
        return "no", f"0/{len(times)}" if by_provider else "✕"
    median = statistics.median(responses)
    text = f"{len(responses)}/{len(times)}, {median:.0f} ms" if by_provider else f"{median:.0f}"
    return "fast" if len(responses) == len(times) and median < 100 else "slow", text
