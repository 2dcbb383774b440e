# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Training loops with simulated metrics, as a check sees them and as a report shows them."""

import datetime
import json
import os

from ansible_collections.ringrift.p2p.plugins.module_utils._node.files import Files
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import work_folders
from ansible_collections.ringrift.p2p.plugins.plugin_utils._base._series import Series
from ansible_collections.ringrift.p2p.plugins.plugin_utils._diagnosis.node import _vitals
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _page, _saved_metrics
from ansible_collections.ringrift.p2p.tests.support import healthy, report_cases

HOUR, START = 3600.0, 1_798_000_000.0
ITERATION_SECONDS = 4 * HOUR
# `-` is a candidate that has lost its evaluation.
OUTCOMES = {
    "-": {},
    "P": {"promoted": True},
    "G": {"quality_gate": {"critical": True}},
    "!": {"plateau": {"detected": True}},
    "?": {"plateau": {"detected": False}},
}


def timestamp(moment):
    return datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat()


def rows(outcomes):
    """Return a row for each letter. The first iteration begins at START."""
    result, rating = [], 1500.0
    for number, letter in enumerate(outcomes, 1):
        rating += 10 + number * 37 % 60 if letter == "P" else 0
        figures = {"estimated_elo": rating, "total_promotions": outcomes[:number].count("P")}
        times = {"timestamp": timestamp(START + number * ITERATION_SECONDS), "iteration_time_s": ITERATION_SECONDS}
        result.append({"iteration": number, "promoted": False, **figures, **times, **OUTCOMES[letter]})
    return result


def as_text(rows):
    return "".join(f"{row if isinstance(row, str) else json.dumps(row)}\n" for row in rows)


def end_of(rows):
    return START + len(rows) * ITERATION_SECONDS


def loop(folder, rows, options=("--iterations", "47"), started_at=START, name="north"):
    """Return an operator's own loop, which evaluates its next iteration. Without `started_at`, it has no process."""
    path = folder / "work" / name
    path.mkdir(parents=True, exist_ok=True)
    (path / "progress.json").write_text(json.dumps({"iteration": len(rows) + 1, "stage": "evaluation_started"}))
    (path / "metrics.jsonl").write_text(as_text(rows))
    os.utime(path / "metrics.jsonl", (end_of(rows), end_of(rows)))
    work = work_folders.read(Files(), str(path), f"{path}/metrics.jsonl", ["loop.py", *options], started_at)
    process = {"pid": 7 if started_at else None, "started_at": started_at, "uses_checkout": False, "last_lines": []}
    unit = {"unit": None, "is_enabled": False, "is_active": False, "result": None, "restarts": 0}
    return {"role": "loop", "work": work, "declared": None, **process, **unit}


def save(folder, series_name, rows, node, path, copied_at):
    series = Series(folder / "networks" / series_name)
    series.record.update({"node": node, "path": path, "copied_at": copied_at})
    series.add(as_text(rows).encode(), {})
    return series


def report(services, now):
    """Return the report of a healthy cluster whose last node has these loops, and that node."""
    result = report_cases.healthy(6)
    result["run"]["finished"] = timestamp(now)
    node = list(result["after"]["nodes"])[-1]
    observation = {**healthy.observation(node, [node], node), "time": now, "services": services}
    result["after"]["nodes"][node]["vitals"] = _vitals.of(observation)
    return result, node


def page(folder, rows, name="north", options=("--iterations", "47")):
    """Return the HTML report about a running loop whose rows are all saved."""
    service = loop(folder, rows, options, name=name)
    result, node = report([service], end_of(rows) + HOUR)
    save(folder, f"{node}/north-1", rows, node, service["work"]["path"], end_of(rows) + 600)
    return _page.as_html(result, _saved_metrics.read(str(folder / "networks")))
