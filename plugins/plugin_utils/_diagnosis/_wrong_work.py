# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report nodes whose work does not suit their hardware or their entry in the hosts file. Pure."""

from __future__ import annotations

from ...module_utils._observation.schema import Observation
from .._base._host import Host
from .._findings import _catalogue, _findings
from .._findings._findings import Finding
from . import _gpus

# Fewer jobs may be other programs with `selfplay` in their command line, such as an export.
MIN_SELFPLAY_JOBS = 3
UNSEEN_GPU = "The orchestrator has not found the node's GPU, so it gets no work for it"
DISABLED_SELFPLAY = "Self-play takes up a node that is reserved for other work"


def unseen_gpu(name: str, observation: Observation, host: Host) -> Finding | None:
    """Return a minor finding if a worker tells the leader that it has no GPU, although one is ready."""
    report, gpus = observation["self_reports"].get(name), _gpus.count(observation, host)
    if not (report and report["found_no_gpu"] and gpus and gpus["ready"]):
        return None
    return _findings.make(
        "NO_WORK",
        name,
        ["it reports to the leader that it has no GPU, although one is ready"],
        severity="medium",
        summary=UNSEEN_GPU,
        remedy="Restart its orchestrator. It only runs `nvidia-smi` for this when it starts, and gives up after 5 s.",
        first=_catalogue.RESTART_NODE,
    )


def disabled_selfplay(name: str, host: Host | None, jobs: int, command: str | None) -> Finding | None:
    """Return a minor finding if a node runs these self-play jobs, although its entry forbids that."""
    if not host or host["selfplay_enabled"] is not False or jobs < MIN_SELFPLAY_JOBS:
        return None
    return _findings.make(
        "NO_WORK",
        name,
        [f"it runs {jobs} self-play jobs, although its entry has `selfplay_enabled: false`"],
        severity="medium",
        summary=DISABLED_SELFPLAY,
        remedy="Check that its own hosts file has that setting, and restart its orchestrator. If the jobs return, "
        "read in its log what starts them.",
        first=command,
    )
