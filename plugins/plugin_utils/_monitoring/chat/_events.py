# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe what the chat hears of once, although it is no severe problem. Pure."""

from ....module_utils._node import secrets
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._training_loop import RETIRE
from ..._records._types import Report, ReportedFinding
from ..._report import _advice, _request
from . import _markup
from ._terminal import Terminal

LINE_LENGTH = 400
_MARKS: dict[Cause, str] = {
    "TRAINING_LOOP.finished": "🟢",
    "TRAINING_UPDATED": "🟢",
    "TRAINING_LOOP.rejected": "🟡",
    "MACHINE_SILENT": "🟡",
}


def describe(finding: ReportedFinding, report: Report, terminal: Terminal | None) -> str | None:
    """Return the text about a finding, if that is such an event."""
    cause, node = finding["cause_name"], finding["node"] or ""
    # Only the end of a declared training has an obstacle, which says what becomes of its machine.
    is_own_loop = cause == "TRAINING_LOOP.finished" and "obstacle" not in finding
    if cause not in _MARKS or is_own_loop or finding.get("muted"):
        return None
    retire = _advice.for_same_cluster(_findings.on_nodes(RETIRE, [node]), report["run"])
    # A new terminal needs more than the command that the screen quotes.
    remedy = _findings.with_node_names(finding["remedy"].replace(f"run `{RETIRE}`", "run the command below"), [node])
    fact = f"{finding['summary']}." if cause == "MACHINE_SILENT" else secrets.mask_text(finding["evidence"][0])
    lines = [f"{_MARKS[cause]} {node}: {fact}"]
    if cause != "TRAINING_UPDATED":
        lines.append(_request.respelled(remedy, report["run"].get("playbook_folder")))
    lines = [_markup.prose(line, LINE_LENGTH) for line in lines]
    if cause == "MACHINE_SILENT" or finding.get("obstacle") == "machine_is_free":
        lines += _markup.code_block([terminal.spelled(retire) if terminal else retire])
    return "\n".join(lines)
