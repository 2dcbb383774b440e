# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The keys of `report.json` that a released schema has offered, and that nothing fills any more."""

from __future__ import annotations

import typing as t

from .._diagnosis._activity import Activity

# Each is an empty map, so that a program that reads it keeps working.
RETIRED_ACTIVITY = ("deliveries", "false_load", "leaderless", "process_errors")


def with_retired_keys(activity: Activity) -> Activity:
    """Return the activity as a report has it."""
    return t.cast(Activity, {**activity, **{key: {} for key in RETIRED_ACTIVITY}})
