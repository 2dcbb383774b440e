# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognize the machines of a cluster that may do without an orchestrator, because they are for trainings. Pure."""

from ...module_utils._observation.schema import Observation
from .._base._settings import Settings
from . import _services


def is_trainer(name: str, observation: Observation, settings: Settings) -> bool:
    """Return whether a machine is meant for a training, has one, or still has the environment of one."""
    is_declared = any(entry["node"] == name for entry in (settings["p2p_trainings"] or {}).values())
    return is_declared or _services.declared(observation) is not None or observation["disk"]["has_training_environment"]
