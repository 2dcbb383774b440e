# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide where to adjust a maintenance file to `p2p_maintenance`, and where to discard a staged generation. Pure.

Neither is a repair, so both also reach nodes on which the run has no other work.
"""

import typing as t

from ..._desired import _paths
from ..._facts._facts import Observations, has_file
from ..._records._run_types import Housekeeping


def plan(
    observations: Observations, in_maintenance: t.Mapping[str, str], keep_staged: t.Container[str]
) -> dict[str, Housekeeping]:
    """Return the housekeeping of each node that needs any.

    `in_maintenance` has the reason for each node that is in maintenance. The run decides anew about the staged
    generations of the nodes in `keep_staged`.
    """
    planned: dict[str, Housekeeping] = {}
    for name, observation in observations.items():
        current, staged, tasks = observation["maintenance"], observation["written"]["staged"], Housekeeping()
        if name in in_maintenance:
            # Only the collection's own start script and keeper read the file.
            if current is None and has_file(observation, _paths.START):
                tasks["begin_maintenance"] = in_maintenance[name]
        else:
            # On a node that is down, the keeper would start at once. There the gate ends it, after its job check.
            if current and current["from_setting"] and observation["running"]["pid"]:
                tasks["end_maintenance"] = True
            if staged and name not in keep_staged:
                tasks["discard"] = staged
        if tasks:
            planned[name] = tasks
    return planned


def with_maintenance_files(from_settings: t.Mapping[str, str], observations: Observations) -> dict[str, str]:
    """Return the reason for each node in maintenance, including those with an operator's file."""
    reasons = {}
    for name, observation in observations.items():
        current = observation["maintenance"]
        if current and not current["from_setting"]:
            reasons[name] = current["reason"] or "its maintenance file exists"
    return {**reasons, **from_settings}
