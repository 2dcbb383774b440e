# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Probe the orchestrator's log for jobs that its orphan cleaner has killed."""

from __future__ import annotations

import contextlib
import re
import time

from .._node import command, procfs, secrets
from .._release import installed
from .observed_node import ObservedNode

KILL_MESSAGE = "Killed orphan"
# Kills that are older than this many seconds are not reported.
MAX_AGE = 86400
# This many bytes at the end of a log file are searched.
LOG_BYTES = 2 * 1024 * 1024
JOURNAL_TIMEOUT = 3.0
MAX_REPORTED_LINES = 5
_USUAL_LOGS = ("logs/p2p_orchestrator.log", "logs/p2p.log")
_TIMESTAMP = re.compile(r"(\d{4})-(\d\d)-(\d\d)[ T](\d\d):(\d\d):(\d\d)")


def recent(node: ObservedNode) -> list[str]:
    """Return the latest log lines about killed jobs. Only RingRift's own orchestrator has such a cleaner."""
    if installed.orchestrator_kind(node.files, node.folder) != "field":
        return []
    outputs = (
        [node.files.link(f"/proc/{node.main['pid']}/fd/{descriptor}") for descriptor in (1, 2)] if node.main else []
    )
    outputs += [mechanism.log_file for mechanism in node.startup.mechanisms]
    outputs += [f"{node.path}/{name}" for name in _USUAL_LOGS]
    paths = [path for path in dict.fromkeys(outputs) if path and path.startswith("/") and node.files.is_file(path)]
    lines = [line for path in paths for line in node.files.tail(path, LOG_BYTES, LOG_BYTES) if KILL_MESSAGE in line]
    lines = [line for line in lines if _is_recent(line)]
    if node.systemd and not lines:
        lines = _from_journal(node)
    return [secrets.mask_text(line)[:300] for line in dict.fromkeys(lines)][-MAX_REPORTED_LINES:]


def _is_recent(line: str) -> bool:
    """Return whether a line is from the last day. One without a readable time counts as recent."""
    match = _TIMESTAMP.search(line)
    with contextlib.suppress(OverflowError, ValueError):
        if match:
            year, month, day, hour, minute, second = map(int, match.groups())
            return time.time() - time.mktime((year, month, day, hour, minute, second, 0, 0, -1)) <= MAX_AGE
    return True


def _from_journal(node: ObservedNode) -> list[str]:
    unit = (procfs.unit_of(node.main.get("cgroup")) if node.main else None) or node.service
    options = [
        f"--unit={unit}",
        f"--since=-{MAX_AGE}s",
        f"--grep={KILL_MESSAGE}",
        "--output=cat",
        "--no-pager",
        "--quiet",
    ]
    try:
        output = command.run(["journalctl", *options], JOURNAL_TIMEOUT).output
    except TimeoutError as exc:
        node.errors["killed_jobs"] = str(exc)
        return []
    except OSError:
        return []
    return [line for line in output.splitlines() if KILL_MESSAGE in line]
