# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take the loops that a check has saved after its evaluation out of what its report calls unsaved. Pure."""

import copy
import typing as t

from .._findings._catalogue import Cause
from .._records._types import ClusterSnapshot, Report

_OF_UNSAVED_LOOPS: tuple[Cause, ...] = ("MODEL_UNSAVED.due", "MODEL_UNSAVED.failing")


def corrected(report: Report, saved: t.Container[tuple[str, str]]) -> Report:
    """Return the report for these saved loops, each given by its node and its work folder."""
    report = copy.deepcopy(report)
    for snapshot in (report["before"], report["after"]):
        for name, node in snapshot["nodes"].items():
            if "unsaved" in node and all((name, path) in saved for path in node["unsaved"]):
                _mark_saved(snapshot, name)
    return report


def _mark_saved(snapshot: ClusterSnapshot, name: str) -> None:
    node = snapshot["nodes"][name]
    node.pop("unsaved")
    if "vitals" in node:
        node["vitals"].pop("unsaved", None)
    findings = snapshot["findings"]
    findings[:] = [item for item in findings if item["node"] != name or item["cause_name"] not in _OF_UNSAVED_LOOPS]
    remaining = {item["code"] for item in findings if item["node"] == name}
    node["findings"] = [code for code in node["findings"] if code in remaining]
