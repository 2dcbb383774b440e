# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option `process_pattern` of the first release: which scripts are orchestrators, in place of the known names."""

from __future__ import annotations

import re

from .._node import command
from .._starts import processes


def faults(pattern: str | None) -> list[str]:
    """Return at most one validation error for a pattern."""
    try:
        re.compile(pattern or "")
    except re.error as exc:
        return [f"process_pattern: {pattern} is no regular expression: {exc}"]
    return []


def use(pattern: str | None) -> None:
    """Treat scripts whose file name matches in full as orchestrators, for as long as this process runs."""
    if pattern is not None:
        command.ORCHESTRATOR_SCRIPTS = pattern
        # The name may be any, so no process is passed over for its words.
        processes.COMMAND_LINE_PATTERN = re.compile("")
