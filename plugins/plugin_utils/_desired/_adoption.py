# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a run may adopt the orchestrator of a user whom nobody has configured. Pure.

Any local user can start a process that looks like the orchestrator, or put one into their crontab. Adopting it must not
give that user the permissions of another one, or the cluster's secrets.
"""

from ...module_utils._generation import original_command
from ...module_utils._node import procfs
from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.layout import HOSTS_FILE
from ...module_utils._starts.mechanisms import controlling_user
from .._facts._facts import has_file
from . import _drop_in, _paths
from ._types import NodeSettings


def adopted_user(observation: Observation) -> str:
    """Return the user who controls the running orchestrator, or else its next start."""
    running, next_start = observation["running"], observation["next_start"]
    if running["pid"]:
        return running["user"] or "root"
    return controlling_user(next_start["kind"], next_start["location"], next_start["user"])


def refusal(settings: NodeSettings, observation: Observation, has_secrets: bool) -> str | None:
    """Return why the node's orchestrator must not be adopted, or None if it may be."""
    user, pid = adopted_user(observation), observation["running"]["pid"]
    source = f"pid {pid}" if pid else observation["next_start"]["location"]
    requested = settings["user"] if "user" in settings["asked"] else None
    if user in ("root", settings["login_user"], requested, *_configured_users(settings, observation)):
        return None
    # An existing unit keeps its user, and so does an existing saved command.
    has_other_user = (
        settings["user"] != user
        or _drop_in.persistent_unit(observation)
        or has_file(observation, original_command.PATH)
    )
    if not (has_other_user or has_secrets):
        return None
    gain = "another user's permissions" if has_other_user else "the cluster's secrets"
    return (
        f"its orchestrator ({source}) belongs to the user {user}, who is not configured to run it and would get "
        f"{gain}: set orchestrator_user={user} for the node if that is intended, or else remove that orchestrator"
    )


def _configured_users(settings: NodeSettings, observation: Observation) -> set[str | None]:
    """Return the users whom root has set up to run the orchestrator."""
    paths = [*_paths.MANAGED]
    if settings["has_configured_path"]:
        # Whoever owns the operator's checkout already controls the orchestrator. Any other path is the process's claim.
        paths.append(f"{observation['orchestrator']['path']}/{HOSTS_FILE}")
    users = {state.get("owner") for path, state in observation["files"].items() if path in paths}
    users.update(
        mechanism["user"]
        for mechanism in observation["start_mechanisms"]
        if controlling_user(mechanism["kind"], mechanism["location"], mechanism["user"]) == "root"
    )
    # A unit may name its user by number, or start the orchestrator through `su`.
    running = observation["running"]
    for process in observation["processes"]:
        if process["pid"] == running["pid"] and procfs.is_system_service(process["cgroup"], SERVICE_NAME):
            users.add(running["user"])
    return users
