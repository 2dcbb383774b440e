# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report lock files that keep an orchestrator from starting.

All functions are pure.
"""

import typing as t

from ..._facts._facts import responds
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .._view import NodeView, for_each_node
from . import _crashes


@for_each_node
def find(node: NodeView) -> t.Iterator[Finding]:
    """Report each lock that keeps the orchestrator from starting, or may do so."""
    for lock in node.observation["locks"]:
        evidence, path = [f"{lock['path']}: {lock['reason']}"], lock["path"]
        # Every start by the keeper clears the locks that a crash has left.
        if lock["verdict"] == "stale" and not _crashes.is_restarted_by_keeper(node.observation):
            yield _findings.make("STALE_LOCK", node.name, evidence, path=path)
        elif lock["verdict"] in ("foreign", "unreadable"):
            cause: Cause = "LOCK_UNDECIDED.while_running" if responds(node.observation) else "LOCK_UNDECIDED.may_block"
            command = _findings.command_on_node(["ls", "-l", path], "reads")
            yield _findings.make(cause, node.name, evidence, path=path, first=command)
