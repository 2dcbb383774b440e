# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check what the Mac that is the controller lacks to run the commit of an update. Nothing changes."""

import typing as t

from ....module_utils._cluster import api
from ....module_utils._ringrift.launch import TOKEN_FILE_VARIABLE
from ..._base._host import Host
from ..._records._run_types import RunPlan
from ..plan import _update_check
from . import _local_mac, _mac_code
from ._local_agents import Agent
from ._local_mac import LocalMac


def with_needs(mac: LocalMac, host: Host, commit: str, revision: str, run_plan: RunPlan) -> LocalMac:
    """Return the Mac's state with its needs. `run_plan` is that of the first check. Raises Elsewhere and OSError."""
    if mac.checkout is None or (mac.checkout.position == "same" and mac.runs_checkout):
        return mac
    agent = _local_mac.agent_of(host["name"])
    _mac_code.download(agent.service_folder, commit)
    checkout = _local_mac.read_checkout(agent.service_folder, commit, revision)
    if checkout.position == "unknown":
        raise OSError(f"the remote of {checkout.folder} does not have the commit {commit[:7]}")
    is_upgrade = "update" in run_plan and run_plan["update"]["is_upgrade"]
    needs = list(_for_upgrade(agent, host)) if is_upgrade else []
    missing = _mac_code.missing_packages(agent, commit, run_plan.get("requirements", []), mac.running_commit)
    needs += [f"it lacks packages: {missing.unmet}"] if missing else []
    return mac._replace(checkout=checkout, needs=needs, install=missing.command if missing else "")


def _for_upgrade(agent: Agent, host: Host) -> t.Iterator[str]:
    """Yield what the Mac lacks to start today's RingRift, or to work with the nodes that get it first."""
    advice = f"Name a file with the cluster's token in {TOKEN_FILE_VARIABLE} in {agent.service.path}"
    if not agent.token:
        yield f"its agent has no token, and the new code requires one. {advice}, and restart it"
    elif api.rejects(_local_mac.address_of(agent, host["port"]), _local_mac.REQUEST_TIMEOUT) is False:
        yield "its orchestrator does not use the token of its agent yet. Restart it"
    if not _local_mac.is_on_tailscale(host):
        yield "it has no Tailscale address of its entry, and the new code listens only there. Connect it to Tailscale"
    if text := _update_check.refused_host(agent.words, agent.environment):
        yield f"{text} from {agent.service.path}"
