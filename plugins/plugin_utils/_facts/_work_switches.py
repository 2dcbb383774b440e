# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The switches without which today's RingRift starts no work, and their values for `orchestrator_autostart`. Pure."""

import collections
import typing as t

from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import WORK_SWITCHES, is_switched_on
from ...module_utils._ringrift.layout import LOCAL_DOTENV


def effective_variables(observation: Observation) -> dict[str, str]:
    """Return the variables that are set for the running orchestrator. It loads one file of variables itself."""
    dotenv = f"{observation['orchestrator']['folder']}/{LOCAL_DOTENV}"
    loaded = next((item["environment"] for item in observation["start_mechanisms"] if item["location"] == dotenv), {})
    return {**loaded, **observation["running"]["environment"]}


def of(observation: Observation) -> dict[str, str]:
    """Return the switches that are set for the running orchestrator."""
    variables = effective_variables(observation)
    return {name: variables[name] for name in WORK_SWITCHES if variables.get(name)}


def desired(autostart: bool | None, observation: Observation) -> dict[str, str]:
    """Return the variables that give a node the setting. A switch that is off anyway needs none, and no restart."""
    if autostart is not False:
        return dict.fromkeys(WORK_SWITCHES, "true") if autostart else {}
    own = [observation["running"]["environment"], *(item["environment"] for item in observation["start_mechanisms"])]
    return {
        name: "false"
        for name in WORK_SWITCHES
        if name in observation["written"]["environment"] or any(is_switched_on(item.get(name)) for item in own)
    }


def for_unmanaged(settings: t.Iterable[bool | None]) -> bool | None:
    """Return the setting for a machine that has none of its own: that of most nodes. A tie switches nothing on."""
    counts = collections.Counter(settings)
    return max((None, False, True), key=counts.__getitem__)
