# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Handle nodes on which an earlier release saved the managed options as part of the original command. Pure.

The node corrects its saved command whenever that file is written. The orchestrator is only restarted for this if it
runs with an option that is no longer desired.
"""

from ...module_utils._observation.schema import Observation
from ...module_utils._starts import managed_options
from ...module_utils._starts.command_actions import parse_start_command
from . import _original_startup, _paths

# This variable changes the identity of the generation, which causes one restart. It is kept from then on.
CORRECTED_VARIABLE = "ORCHESTRATOR_COMMAND_CORRECTED"


def needs_correction(observation: Observation) -> bool:
    """Return whether the saved command contains managed options."""
    return bool(observation["written"]["command_has_our_options"])


def running_parts(observation: Observation) -> managed_options.SplitArguments | None:
    """Return the parts of the running command line, or None if the start script did not produce it."""
    running = observation["running"]
    start = parse_start_command(running["argv"]) if running["generation"] else None
    return managed_options.split_arguments(list(start.arguments)) if start else None


def _saved_parts(observation: Observation) -> managed_options.SplitArguments | None:
    """Return the parts of the saved command with which the orchestrator runs, if that is a managed command."""
    running = running_parts(observation)
    saved = managed_options.split_arguments(running.original) if running else None
    was_managed = _paths.NODE_CONF in observation["written"]["files"]
    return saved if saved and saved.whole_command and was_managed else None


def has_saved_port(observation: Observation) -> bool:
    """Return whether the running `--advertise-port` was added by an earlier release, not by the operator."""
    saved = _saved_parts(observation)
    return saved is not None and _original_startup.ADVERTISE_PORT in (*saved.original, *saved.added)


def needs_restart(observation: Observation) -> bool:
    """Return whether the orchestrator runs with a saved option that no later option overrides."""
    running, saved = running_parts(observation), _saved_parts(observation)
    if not (running and saved and needs_correction(observation)):
        return False
    # Old seeds do no harm to a running orchestrator.
    return bool(managed_options.option_names(saved.added) - managed_options.option_names(running.added) - {"--peers"})
