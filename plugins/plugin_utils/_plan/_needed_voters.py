# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict which of RingRift's voters the guard won't let stop, so that no plan or advice depends on that. Pure."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster import guard
from .._base import _text
from .._observation import _facts, _presence
from .._observation._facts import Observations


def find(voters: t.Sequence[str], observations: Observations, startable: t.Container[str]) -> dict[str, str]:
    """Return why each responding voter can't restart, even after the run has started the `startable` nodes.

    A voter with any sign of life counts as up. The guard decides those cases when it has its own evidence.
    """
    if not _facts.runs_upstream(observations, {}):
        return {}
    views = _presence.responding_views(observations)
    missing = [
        name
        for name in voters
        if name not in startable and _presence.presence_of(name, views) is _presence.Presence.SILENT
    ]
    available = set(voters).difference(missing)
    return {
        name: f"too few voters would be up during its restart, without {_text.join_names(missing)}"
        for name in voters
        if _facts.responds(observations.get(name))
        and not guard.has_enough_voters(name, available, [voters], _facts.UPSTREAM_MIN_VOTERS)
    }
