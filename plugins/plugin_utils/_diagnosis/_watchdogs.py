# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report watchdogs, which are other programs that start or kill orchestrators.

All functions are pure.
"""

from __future__ import annotations

import typing as t

from ...module_utils._observation.schema import Observation, ReportedWatchdog
from .._findings import _findings
from .._findings._findings import Finding


def find(node: str, observation: Observation) -> list[Finding]:
    """Return a finding for each active watchdog on the node, and for the training pipeline's manager."""
    findings = []
    for watchdog in observation["rivals"]:
        line = f":{watchdog['line']}" if watchdog["line"] else ""
        evidence = [f"{watchdog['kind']} {watchdog['name']}, defined in {watchdog['location']}{line}"]
        if watchdog["replaced"]:
            evidence[0] += "; the collection's service replaces it"
        if watchdog["kind"] == "pipeline":
            findings.append(_findings.make("PIPELINE_MANAGER", node, evidence))
        elif watchdog["active"]:
            findings.append(_active_watchdog(node, watchdog, evidence))
    return findings


def _active_watchdog(node: str, watchdog: ReportedWatchdog, evidence: t.Sequence[str]) -> Finding:
    if "/.config/systemd/user/" not in str(watchdog["location"]):
        return _findings.make("RIVAL_MANAGER", node, evidence)
    command = f"systemctl --user disable --now {watchdog['name']}"
    remedy = (
        f"It belongs to a user's systemd instance, which runs cannot control. As that user, run `{command}`, "
        "then run again."
    )
    return _findings.without_repair(_findings.make("RIVAL_MANAGER", node, evidence, remedy=remedy, first=command))
