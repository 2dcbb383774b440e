# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the command with which the operator hands a stranded model to the leader's evaluation. Pure.

The copy must not be named like a candidate. RingRift promotes `candidate_<config>.pth` by the best rating of any model
whose name begins with that, so the copy's rating could promote the leader's older candidate.
"""

from __future__ import annotations

import os
import shlex

from ....module_utils._node.address import join_host_port
from ....module_utils._observation.models import CANDIDATE
from ..._base._command import Command
from ..._base._ssh import NOT_INTERACTIVE
from ..._findings import _findings
from .. import _mac_commands
from .._activity import Model
from .._view import ClusterView
from ._workers import Work

_PYTHON = 'PATH="venv/bin:.venv/bin:../.venv/bin:$PATH" python3'
_QUEUE = "from app.coordination.evaluation_queue import get_evaluation_queue as queue"


def command(view: ClusterView, work: Work, name: str, model: Model) -> Command | None:
    """Return the command that copies a node's model to a new file on the leader, and queues that for evaluation."""
    leader, host = work.leader or "", view.cluster["hosts"][name]
    match, address = CANDIDATE.fullmatch(os.path.basename(model["path"])), host["tailscale_address"] or host["ssh_host"]
    if view.is_managed(leader):
        path = view.observed[leader]["orchestrator"]["folder"] if leader in view.observed else None
        folder = path and shlex.quote(path)
    else:
        folder = _mac_commands.folder_of(leader, view.cluster)
    if not (match and address and folder):
        return None
    copy = f"models/recovered_{match['config']}_{model['modified']:.0f}.pth"
    # These are the settings and defaults with which the leader itself fetches a model.
    ssh = shlex.join(
        ["ssh", "-p", str(host["ssh_port"]), "-i", host["ssh_key"] or "~/.ssh/id_cluster", *NOT_INTERACTIVE]
    )
    source = f"{host['ssh_user'] or 'root'}@{join_host_port(address, 0).rpartition(':')[0]}:{model['path']}"
    request = f'{_QUEUE}; print("queued:", queue().add_request("{copy}", "{match["board"]}", {match["players"]}))'
    steps = [
        f"cd {folder}",
        shlex.join(
            ["rsync", "-t", "--ignore-existing", "-e", f"{ssh} -o StrictHostKeyChecking=accept-new", source, copy]
        ),
        f"{_PYTHON} -c {shlex.quote(request)}",
    ]
    script = " && ".join(steps)
    if view.is_managed(leader):
        return _findings.on_nodes(_findings.script_on_node(script, "changes"), [leader])
    return Command(f"({script})", "changes")
