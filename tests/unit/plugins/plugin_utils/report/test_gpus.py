# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each form of a report shows how many GPUs are ready, and how many are idle."""

from __future__ import annotations

import copy
import json
import re
import typing as t
from pathlib import Path

import jsonschema
from ansible_collections.ringrift.p2p.plugins.plugin_utils._findings import _findings
from ansible_collections.ringrift.p2p.plugins.plugin_utils._report import _page, _report, _screen, _verdict
from ansible_collections.ringrift.p2p.tests.support import report_cases as cases
from ansible_collections.ringrift.p2p.tests.support.any_finding import any_finding

SCHEMA = json.loads((Path(__file__).parents[5] / "docs/report.schema.json").read_text(encoding="utf-8"))
WORKING = "5 of 9 GPUs working, 1 unusable, idle: hetzner-node-0."


def with_gpus(found: t.Any) -> t.Any:
    """Return the diagnosis with eight GPUs on one node and a broken one on another."""
    names = iter(found["nodes"])
    found["nodes"][next(names)]["gpus"] = {"total": 8, "ready": 8, "without_job": 3}
    found["nodes"][next(names)]["gpus"] = {"total": 1, "ready": 0, "without_job": 0}
    return found


def test_every_form_of_a_report_counts_the_gpus() -> None:
    report = _report.build(with_gpus(cases.sick()), None, {}, {**cases.RUN, "diagnose_only": True})
    jsonschema.validate(report, SCHEMA)
    lines = _screen.report_lines(report, "/r/1")
    assert WORKING in lines
    assert re.search(r" changed=0 gpus=8/9 report=/r/1 ", lines[-1])
    page = _page.as_html(report)
    assert "<td>8 of 9 ready, 3 without a job</td>" in page
    assert "GPUs: 8 of 9 ready, 3 without a job" in _page.as_markdown(report)


def test_gpus_are_counted_after_a_repair() -> None:
    report = _report.build(cases.sick(), with_gpus(cases.well()), {}, cases.RUN)
    assert WORKING in _screen.report_lines(report)


def test_a_healthy_run_with_gpus_stays_short() -> None:
    codes = [code for code, entry in _findings.CAUSES.items() if entry.severity in ("medium", "low")]
    codes = [code for code in codes if code.partition(".")[0] not in _verdict.STANDING_RISKS]
    found = cases.diagnosis(22, findings=[any_finding(code) for code in codes])
    without, with_some = (_report.build(one, None, {}, cases.RUN) for one in (found, with_gpus(copy.deepcopy(found))))
    assert len(_screen.report_lines(with_some, "/r/1")) == len(_screen.report_lines(without, "/r/1")) + 1 == 11


def test_a_cluster_without_gpus_has_no_gpu_line() -> None:
    report = cases.diagnosed()
    assert not [line for line in _screen.report_lines(report) if "GPUs" in line]
    assert "GPUs" not in _page.as_html(report) and "GPU" not in _page.as_markdown(report)
