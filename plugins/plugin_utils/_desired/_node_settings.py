# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolve the settings of a node. If the operator doesn't set an option, its value comes from the node. Pure."""

import typing as t

from ...module_utils._observation.schema import Observation
from .._base import _providers
from .._base._host import Host, expand_home
from . import _original_startup
from ._role_options import defaults, options
from ._types import NodeSettings, ProviderPathUsage

DEFAULT_PYTHON = "/usr/bin/python3"
DEFAULT_HOOKS = ("/root/onstart.sh",)
_PREFIX = "orchestrator_"


def changed_options(variables: t.Mapping[str, object]) -> set[str]:
    """Return the options of the role `orchestrator` that the operator has changed, without their prefix."""
    role_defaults = defaults("orchestrator")
    return {
        name[len(_PREFIX) :]
        for name, value in variables.items()
        if name in options("orchestrator") and value != role_defaults.get(name)
    }


def node_settings(variables: t.Mapping[str, object], host: Host, observation: Observation) -> NodeSettings:
    """Return the complete settings of a node.

    An option that the operator doesn't set takes its value from the first of these that has one: the node's original
    startup configuration, the hosts file, the provider's role, or a general default.

    `variables` has the operator's variables. `host` is the node's entry in the hosts file.
    """
    provider = host["provider"]
    # The values come from YAML and from Ansible. This function completes them.
    settings: dict[str, t.Any] = dict.fromkeys(name[len(_PREFIX) :] for name in options("orchestrator"))
    settings.update((name[len(_PREFIX) :], value) for name, value in defaults("orchestrator").items())
    settings.update((name[len(_PREFIX) :], value) for name, value in variables.items() if name.startswith(_PREFIX))
    provider_defaults = defaults(provider) if provider in _providers.ROLES else {}
    provider_options = {**provider_defaults, **variables} if provider_defaults else {}
    # A play that applies a role has that role's defaults among its variables.
    unchanged = {**defaults("orchestrator"), **provider_defaults}
    settings["asked"] = {name.partition("_")[2] for name, value in variables.items() if value != unchanged.get(name)}
    software = observation["orchestrator"]
    if settings["python"] == software["base_python"]:
        # The setting has named the base of the environment that a run has created.
        settings["python"] = None
        settings["asked"].discard("python")
    node_python = observation["python"]
    python = node_python["in_use"] or node_python["executable"] or DEFAULT_PYTHON
    original = _original_startup.read_original_startup(observation)

    def set_default(name: str, *candidates: object) -> None:
        """Set an option that has no value to the first of the `candidates` that is not empty."""
        if settings.get(name) in (None, ""):
            settings[name] = next((candidate for candidate in candidates if candidate not in (None, "")), None)

    set_default("revision", "main")
    ssh_user = None if host["ssh_user"] == _providers.DEFAULT_USERS.get(provider) else host["ssh_user"]
    # The user is kept, because it owns the files that the orchestrator has written.
    set_default("user", original["user"], ssh_user, provider_options.get(f"{provider}_user"), host["ssh_user"], "root")
    set_default(
        "path", software["path"], host["path"], provider_options.get(f"{provider}_path"), "~/ringrift/ai-service"
    )
    settings["path"] = expand_home(settings["path"], settings["user"])
    # Like `ringrift_path`, the setting may name the top of the checkout.
    if software["kind"] and software["path"] == f"{settings['path']}/ai-service":
        settings["path"] = software["path"]
    set_default("port", host["port"], 8770)
    set_default("python", software["interpreter"], python)
    set_default("service_manager", "systemd" if observation["init"] == "systemd" else "supervisord")
    set_default("on_start_hooks", provider_options.get(f"{provider}_on_start_hooks") or None, list(DEFAULT_HOOKS))
    settings.update(user_given=False, unmet=[], update_to=None, allowed=None, neighbours=ProviderPathUsage())
    settings.update(login_user=host["ssh_user"], has_configured_path=bool(host["path"]), is_reserved=False)
    if settings["service_manager"] == "systemd":
        # The unit keeps its own values for options that the operator doesn't set.
        settings["user_given"] = "user" in settings["asked"]
    else:
        set_default("restart_seconds", 10)
        set_default("stop_seconds", 100)
        set_default("sandbox", True)
    for name in ("restart_seconds", "stop_seconds", "sandbox", "consensus"):
        set_default(name)
    return t.cast(NodeSettings, settings)
