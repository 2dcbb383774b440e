# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Handle nodes on which an earlier release saved the managed options as part of the original command. Pure.

The node corrects its saved command whenever that file is written. The orchestrator is only restarted for this if it
runs with an option that is no longer desired.
"""

from __future__ import annotations

from ...module_utils._observation.shapes import Observation
from ...module_utils._starts import our_options
from ...module_utils._starts.actions import start_of
from . import _adopted, _paths

# This variable changes the identity of the generation, which causes one restart. It is kept from then on.
CORRECTED = "ORCHESTRATOR_COMMAND_CORRECTED"


def needs_correction(observation: Observation) -> bool:
    """Return whether the saved command contains managed options."""
    return bool(observation["written"]["command_has_our_options"])


def running_parts(observation: Observation) -> our_options.Parts | None:
    """Return the parts of the running command line, or None if the start script did not produce it."""
    running = observation["running"]
    start = start_of(running["argv"]) if running["generation"] else None
    return our_options.split(list(start.arguments)) if start else None


def _saved_parts(observation: Observation) -> our_options.Parts | None:
    """Return the parts of the saved command with which the orchestrator runs, if that is a managed command."""
    running = running_parts(observation)
    saved = our_options.split(running.own) if running else None
    was_managed = _paths.NODE_CONF in observation["written"]["files"]
    return saved if saved and saved.whole_command and was_managed else None


def has_saved_port(observation: Observation) -> bool:
    """Return whether the running `--advertise-port` was added by an earlier release, not by the operator."""
    saved = _saved_parts(observation)
    return saved is not None and _adopted.ADVERTISE_PORT in (*saved.own, *saved.added)


def needs_restart(observation: Observation) -> bool:
    """Return whether the orchestrator runs with a saved option that no later option overrides."""
    running, saved = running_parts(observation), _saved_parts(observation)
    if not (running and saved and needs_correction(observation)):
        return False
    # Old seeds do no harm to a running orchestrator.
    return bool(our_options.names(saved.added) - our_options.names(running.added) - {"--peers"})
