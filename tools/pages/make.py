# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""`make docs`: writes the pages and schemas of docs/ that are made from the code."""

import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "playbooks" / "collections"))

from ansible_collections.ringrift.p2p.plugins.plugin_utils._records import _types
from ansible_collections.ringrift.p2p.tools.pages import (
    findings,
    observation_parts,
    sample_report,
    schemas,
    settings,
    terminal,
)

PAGES = {
    "reference/findings.md": findings.page,
    "reference/settings.md": settings.page,
    "examples/report.html": sample_report.page,
    "images/terminal.svg": terminal.page,
    "report.schema.json": lambda: schemas.page("report.json", _types.Report),
    "plan.schema.json": lambda: schemas.page("plan.json", _types.SavedPlan),
}

if __name__ == "__main__":
    for name, made in PAGES.items():
        (ROOT / "docs" / name).write_text(made(), encoding="utf-8")
    module = ROOT / observation_parts.MODULE
    module.write_text(observation_parts.updated(module.read_text(encoding="utf-8")), encoding="utf-8")
