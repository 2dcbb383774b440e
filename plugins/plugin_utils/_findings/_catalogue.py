# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The catalogue: one entry for each cause of a finding. The reference of findings is generated from it.

A code with one cause gives that cause its own name, such as `STALE_LOCK`. Otherwise, all its causes have a suffix, as
in `DISK_LOW.full`. Mutes and stored alerts contain these names, so they never change.
"""

import typing as t

from . import (
    _access,
    _configuration,
    _leadership,
    _machine,
    _network,
    _service,
    _supervision,
    _tailscale,
    _training_loop,
    _work,
)
from ._codes import CATALOGUE, OF_MACHINES, OUTAGE_SYMPTOMS, PROBLEM_PROBES, Code, Problem, RepairKind, Trait
from ._entry import (
    DIAGNOSE,
    FETCH_HOSTS_FILE,
    PING,
    PREVIEW,
    PROTECT,
    PROTECT_BY_RESTART,
    RECOVER,
    RESTART_NODE,
    ROLLBACK,
    SETUP,
    SEVERE,
    SEVERITIES,
    SHOW_LOG,
    STABILIZE,
    STABILIZE_NODE,
    UNINSTALL,
    UPDATE,
    UPDATE_ALL,
    Entry,
    Severity,
    Stage,
    node_command,
)

__all__ = [
    "CATALOGUE", "DIAGNOSE", "FETCH_HOSTS_FILE", "OF_MACHINES", "OUTAGE_SYMPTOMS", "PING", "PREVIEW", "PROBLEM_PROBES",
    "PROTECT", "PROTECT_BY_RESTART", "RECOVER", "RESTART_NODE", "ROLLBACK", "SETUP", "SEVERE", "SEVERITIES",
    "SHOW_LOG", "STABILIZE", "STABILIZE_NODE", "UNINSTALL", "UPDATE", "UPDATE_ALL", "Code", "Entry", "Problem",
    "RepairKind", "Severity", "Stage", "Trait", "node_command",
]  # fmt: skip

Cause = t.Literal[
    _access.Cause,
    _leadership.Cause,
    _service.Cause,
    _supervision.Cause,
    _network.Cause,
    _tailscale.Cause,
    _configuration.Cause,
    _machine.Cause,
    _work.Cause,
    _training_loop.Cause,
]
TOPICS = (
    _access, _leadership, _service, _supervision, _network, _tailscale, _configuration, _machine, _work, _training_loop,
)  # fmt: skip
CAUSES: dict[Cause, Entry] = {cause: entry for topic in TOPICS for cause, entry in topic.CAUSES.items()}
# No rule reports these any more. Mutes and stored alerts may still contain them, so no new cause may take their names.
RETIRED_CAUSES = (
    "NO_ORCHESTRATOR.key_file",
    "NO_WORK.no_games",
    "NO_WORK.models_missing",
    "OVERLAY_DOWN.cannot_start",
    "VOTER_NOT_VOTING",
    "WORK_STUCK.no_results",
)


def code_of(cause: Cause) -> Code:
    """Return the code under which a cause is listed."""
    return t.cast(Code, cause.partition(".")[0])


def prevents_joining(cause: Cause) -> bool:
    """Return whether a cause keeps a disconnected node so, however often it is restarted."""
    return CAUSES[cause].prevents_joining
