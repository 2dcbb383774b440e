# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report watchdogs, which are other programs that start or kill orchestrators.

All functions are pure.
"""

import typing as t

from ..._base._command import Command
from ..._findings import _findings
from ..._findings._findings import Finding
from .._view import NodeView, for_each_node


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report each active watchdog on the node, and the training pipeline's manager."""
    for watchdog in node.observation["rivals"]:
        line = f":{watchdog['line']}" if watchdog["line"] else ""
        evidence = [f"{watchdog['kind']} {watchdog['name']}, defined in {watchdog['location']}{line}"]
        if watchdog["replaced"]:
            evidence[0] += "; the collection's service replaces it"
        if watchdog["kind"] == "pipeline":
            yield _findings.make("PIPELINE_MANAGER", node.name, evidence)
        elif watchdog["active"] and "/.config/systemd/user/" in str(watchdog["location"]):
            command = Command(f"systemctl --user disable --now {watchdog['name']}", "changes")
            yield _findings.make("RIVAL_MANAGER.user_unit", node.name, evidence, first=command)
        elif watchdog["active"] and watchdog["supervises"] and node.connected:
            yield _findings.make("RIVAL_MANAGER.supervisor", node.name, evidence)
        elif watchdog["active"]:
            yield _findings.make("RIVAL_MANAGER.watchdog", node.name, evidence)
