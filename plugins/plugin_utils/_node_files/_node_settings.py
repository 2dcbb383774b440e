# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a node. If the operator doesn't set an option, its value comes from the node. Pure."""

from __future__ import annotations

import re
import typing as t

from ...module_utils._observation.shapes import Observation
from .._base import _providers
from .._base._host import Host
from . import _adopted
from ._options import defaults, options
from ._shapes import Neighbours, NodeSettings

DEFAULT_PYTHON = "/usr/bin/python3"
_PREFIX = "orchestrator_"


def keeps_unit(settings: NodeSettings) -> bool:
    """Whether the node's own unit and command stay. They do if systemd starts RingRift's own software."""
    return bool(settings["service_manager"] == "systemd" and settings["source"] != "embedded")


def changed_options(given: t.Mapping[str, object]) -> set[str]:
    """The options of the role `orchestrator` that the operator changed, without their prefix."""
    usual = defaults("orchestrator")
    return {
        name[len(_PREFIX) :]
        for name, value in given.items()
        if name in options("orchestrator") and value != usual.get(name)
    }


def node_settings(
    given: t.Mapping[str, object], host: Host, observation: Observation, field: bool = False
) -> NodeSettings:
    """The settings of a node.

    An option that the operator doesn't set has the value of the node's own start, or else of the hosts file, of the
    provider's role, or a general default.

    `given`: the operator's variables, and `made_secrets`. `host`: the node's entry in the cluster. `field`: whether
    other nodes run RingRift's own software, which the embedded orchestrator can't join.
    """
    provider = host["provider"]
    # The values come from YAML and from Ansible. This function completes them.
    settings: dict[str, t.Any] = dict.fromkeys(name[len(_PREFIX) :] for name in options("orchestrator"))
    settings.update((name[len(_PREFIX) :], value) for name, value in defaults("orchestrator").items())
    settings.update((name[len(_PREFIX) :], value) for name, value in given.items() if name.startswith(_PREFIX))
    settings["asked"] = {
        name.partition("_")[2] for name, value in given.items() if value != defaults("orchestrator").get(name)
    }
    of_provider = {**defaults(provider), **given} if provider in _providers.ROLES else {}
    # The provider's role of the first release passed its options this way.
    of_provider.update((f"{provider}_{key}", value) for key, value in (settings.pop("provider", None) or {}).items())
    software = observation["orchestrator"]
    own_python = observation["python"]
    python = own_python["in_use"] or own_python["executable"] or DEFAULT_PYTHON
    adopted = _adopted.adopted_start(observation)

    def choose(name: str, *others: object) -> None:
        """Sets an option that has no value to the first of `others` that is one."""
        if settings.get(name) in (None, ""):
            settings[name] = next((item for item in others if item not in (None, "")), None)

    kind = software["kind"] or ("field" if field else "embedded")
    choose("source", "present" if kind == "field" else "embedded")
    embedded = settings["source"] == "embedded"
    # The user stays, because it owns what the orchestrator has written.
    kept_user = None if embedded else adopted["user"]
    choose("user", kept_user, host["ssh_user"], of_provider.get(f"{provider}_user"), "root")
    choose("path", software["path"], host["path"], of_provider.get(f"{provider}_path"), "~/ringrift/ai-service")
    home = "/root" if settings["user"] == "root" else f"/home/{settings['user']}"
    settings["path"] = re.sub(r"^~(?=/|$)", home, settings["path"]).rstrip("/")
    choose("port", host["port"], 8770)
    choose("python", None if embedded else software["interpreter"], python)
    choose("service_manager", "systemd" if observation["init"] == "systemd" else "supervisord")
    choose("on_start_hooks", of_provider.get(f"{provider}_on_start_hooks"), ["/root/onstart.sh"])
    settings.update(user_given=False, unmet=[], update_to=None, allowed=None, neighbours=Neighbours())
    if keeps_unit(t.cast(NodeSettings, settings)):
        # The unit keeps its own values for options that nobody sets.
        settings["user_given"] = "user" in settings["asked"]
        settings["watchdog_seconds"] = None
    else:
        choose("restart_seconds", 10)
        choose("stop_seconds", 20 if embedded else 100)
        choose("sandbox", True)
    for name in ("restart_seconds", "stop_seconds", "sandbox", "consensus"):
        choose(name)
    # RingRift's own software only gets a token if the operator gives one.
    settings["made_secrets"] = (given.get("made_secrets") or {}) if embedded else {}
    for name, value in settings["made_secrets"].items():
        choose(name, value)
    return t.cast(NodeSettings, settings)
