# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the parts of RingRift's orchestrator that restart other nodes over SSH. Pure."""

import typing as t

from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import HEALER_SWITCHES
from ....module_utils._starts.environment_files import is_true
from ..._facts._facts import coordinator_settings, has_code
from ..._findings import _findings
from ..._findings._catalogue import Cause
from ..._findings._findings import Finding
from .. import _mac_commands
from .._view import ClusterView

AUTO_DEPLOYER = (
    "the leader's auto-deployer has no off switch; every five minutes it kills whatever holds the port of a node that "
    "it finds down, and starts an orchestrator outside systemd; its recovery manager, which restarts "
    "the service of such a node, has none either"
)


def find(view: ClusterView) -> list[Finding]:
    """Report the healers, which only run on a leader."""
    leader = view.leader
    running = {name: item for name, item in view.active.items() if has_code(item) and item["running"]["pid"]}
    if not running:
        return []
    leading = {name: item for name, item in running.items() if name == leader or coordinator_settings(item)}
    evidence = [line for name, item in sorted(leading.items()) for line in _active_healers(name, item)]
    can_switch_off = any(_switches_on(item["written"]["environment"]) for item in leading.values()) and bool(evidence)
    if leader and not view.is_managed(leader):
        evidence += _unmanaged_healers(leader, view)
    cause: Cause = "REMOTE_HEALER.switched_on" if can_switch_off else "REMOTE_HEALER.no_switch"
    return [_findings.make(cause, None, [*evidence, AUTO_DEPLOYER])]


def _unmanaged_healers(leader: str, view: ClusterView) -> list[str]:
    local = view.context.local_logs.get(leader)
    if local and local.environments:
        active = sorted({switch for environment in local.environments for switch in _switches_on(environment)})
        lines = [f"{leader}: {switch} is not 0" for switch in active]
    else:
        lines = [f"{leader} cannot be checked; set {' and '.join(HEALER_SWITCHES)} to 0 there, for its next start"]
    if lines and _mac_commands.is_mac(leader, view.cluster):
        # On a line of its own, because the report shortens long lines.
        lines.append(f"set them to 0 in its launchd agent, and run on {leader}: `{_mac_commands.restart(leader)}`")
    return lines


def _switches_on(environment: t.Mapping[str, str | None]) -> list[str]:
    return [switch for switch in HEALER_SWITCHES if is_true(environment.get(switch, "1"))]


def _active_healers(name: str, observation: Observation) -> list[str]:
    active = _switches_on(observation["running"]["environment"])
    if active and not _switches_on(observation["written"]["environment"]):
        return [f"{name}: they are switched off from its next start"]
    return [f"{name}: {switch} is not 0" for switch in active]
