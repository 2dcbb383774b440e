# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan the building of a node's virtual environment. Pure."""

import typing as t

from ....module_utils._observation.schema import Observation
from ....module_utils._release.environment_update import NextEnvironment
from ....module_utils._release.new_environment import Gpus
from ..._base import _changes, _text
from ..._base._host import Host
from ..._base._task_results import InstallResult
from ..._desired._types import CodeUpdate
from ..._diagnosis.node import _gpus
from ..._facts import _services
from ..._hosts_file import _gpu_roles
from ._survey import Survey


def builds(survey: Survey, updates: t.Mapping[str, CodeUpdate]) -> dict[str, dict[str, object]]:
    """Return the arguments that build the environment of each node whose update needs another one."""
    found = {}
    for name, update in updates.items():
        preview = survey.inputs.observed[name].get("update_preview")
        if preview and "build" in preview and update["due"] and preview["revision"] == update["revision"]:
            found[name] = {**preview["build"], "gpus": gpus(survey.cluster["hosts"][name], survey.observations[name])}
    return found


def obstacle(environment: NextEnvironment, named_base: str | None, attempt: InstallResult) -> str:
    """Return why a node can't get an update's environment, or an empty string.

    `named_base` is `orchestrator_python`, if that names the base of the current one. `attempt` is this run's build.
    """
    if named_base and environment["changes_python"]:
        # Beside another base, the setting would select the interpreter itself, which has no packages.
        return (
            f"orchestrator_python names {named_base}, which does not meet the commit's requires-python. Remove that "
            "setting, so that the update chooses a Python"
        )
    has_failed = not environment["is_built"] and (attempt.get("failed") or attempt.get("unreachable"))
    return _text.one_line(_changes.failure_reason(attempt)) if has_failed else ""


def gpus(host: Host, observation: Observation) -> Gpus:
    """Return what decides the build of PyTorch, and where it is tested."""
    probe = observation["gpus"]
    found = probe["found"] if probe else []
    hardware = [[gpu["driver"] or "", gpu["compute_capability"] or ""] for gpu in found]
    if not found and (probe is None or probe["present"]):
        # No build suits the version 0 of a driver that does not work.
        is_broken = probe and probe["error"] and not probe["timed_out"]
        hardware = [["0" if is_broken else "", ""]]
    is_used = any((gpu["used_mib"] or 0) >= _gpus.IDLE_MIB for gpu in found)
    is_held = is_used and not (probe and probe["only_orchestrator"])
    return {
        "hardware": hardware,
        "are_needed": _gpu_roles.should_work(host),
        "are_busy": is_held or _services.compute(observation),
    }
