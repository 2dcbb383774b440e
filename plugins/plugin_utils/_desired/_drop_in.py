# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepare the drop-in that makes a node's original unit run the start script. The rest of the unit is kept. Pure."""

from ...module_utils._generation.managed_files import DROP_IN
from ...module_utils._node.command import SERVICE_NAME
from ...module_utils._observation.schema import Observation
from . import _original_startup

_UNIT_PATH = f"{_original_startup.UNIT_FOLDER}{SERVICE_NAME}.service"
DROP_IN_PATH = f"{_original_startup.UNIT_FOLDER}{SERVICE_NAME}.service.d/{DROP_IN}"


def persistent_unit(observation: Observation) -> str | None:
    """Return the path of the node's original unit, or None if it has none or only one that a reboot removes."""
    service = observation["service"]
    path = service["unit_path"]
    is_persistent = service["installed"] and service["state"] != "masked" and path and not path.startswith("/run/")
    if is_persistent:
        return str(path)
    # A unit file that systemd has not loaded, for example because of a typo in it, is still the operator's.
    unit_file = observation["files"].get(_UNIT_PATH)
    return _UNIT_PATH if unit_file and unit_file["size"] and service["state"] != "masked" else None


def template_values(observation: Observation, unit_settings: list[list[str]]) -> dict[str, object]:
    """Return the variables of the drop-in's template."""
    service, written = observation["service"], observation["written"]
    watched_without_notifying = service["watchdog"] and service["notify"] is False
    return {
        "notifies": bool(service["watchdog"] or service["notify"]),
        "never_notifies": watched_without_notifying or written["unit"].get("WatchdogSec") == "0",
        "start_pre": service["start_pre"],
        "stop_commands": service["stop_commands"],
        "was_ours": f"{_original_startup.UNIT_FOLDER}{SERVICE_NAME}.service" in written["files"],
        "unit_settings": unit_settings,
    }
