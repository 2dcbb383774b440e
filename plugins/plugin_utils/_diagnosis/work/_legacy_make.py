# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create findings about work with texts that are not in the catalogue yet."""

from __future__ import annotations

import typing as t

from ..._findings import _catalogue, _findings
from ..._findings._findings import Finding


def make(
    code: _catalogue.Code,
    node: str | None,
    evidence: t.Iterable[str],
    summary: str | None = None,
    remedy: str | None = None,
    severity: _catalogue.Severity | None = None,
    first: str | None = None,
) -> Finding:
    """Create a finding of the code's first cause, with other texts."""
    finding = _findings.make(_catalogue.causes_of(code)[0], node, evidence, first=first)
    return {
        **finding,
        "summary": summary or finding["summary"],
        "remedy": remedy or finding["remedy"],
        "severity": severity or finding["severity"],
    }
