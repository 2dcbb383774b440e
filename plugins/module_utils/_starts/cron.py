# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses cron tables, as described in crontab(5)."""

from __future__ import annotations

import re
import typing as t


class CronJob(t.TypedDict):
    """One job in a cron table, with the variables that are set above it."""

    line: int
    schedule: str
    # This is None in a user's own table.
    user: str | None
    command: str
    environment: dict[str, str]


def parse_crontab(text: str, with_user: bool) -> list[CronJob]:
    """Return the jobs of a cron table, without the lines that cron would reject.

    Set `with_user` if the table has a user column, as `/etc/crontab` and the files in `/etc/cron.d` do.
    """
    jobs: list[CronJob] = []
    environment: dict[str, str] = {}
    for number, raw in enumerate(text.split("\n"), 1):
        line = raw.strip()
        if not line or line.startswith("#"):
            continue
        match = re.match(r"^([A-Za-z_][A-Za-z0-9_]*)\s*=\s*(.*)$", line)
        if match:
            value = match.group(2).strip()
            if len(value) > 1 and value[0] == value[-1] and value[0] in "'\"":
                value = value[1:-1]
            environment[match.group(1)] = value
            continue
        schedule_fields = 1 if line.startswith("@") else 5
        parts = re.split(r"[ \t]+", line, maxsplit=schedule_fields + (1 if with_user else 0))
        if len(parts) != schedule_fields + (2 if with_user else 1):
            continue
        # An unescaped % ends the command. The rest is its standard input.
        command = re.split(r"(?<!\\)%", parts[-1])[0].replace("\\%", "%").strip()
        jobs.append(
            {
                "line": number,
                "schedule": " ".join(parts[:schedule_fields]),
                "user": parts[schedule_fields] if with_user else None,
                "command": command,
                "environment": dict(environment),
            }
        )
    return jobs
