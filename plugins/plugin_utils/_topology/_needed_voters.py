# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Predict which of RingRift's voters the guard won't let stop, so that no plan or advice depends on that. Pure."""

import typing as t

from ...module_utils._cluster import guard
from .._base import _text
from .._facts import _facts, _presence
from .._facts._facts import Observations

# Without a leader, the restart of the new one has nothing to lose. Afterwards, it and one other voter are a quorum.
VOTERS_BESIDE_FIRST_LEADER = _facts.UPSTREAM_MIN_VOTERS - 1


def find(
    voters: t.Sequence[str],
    observations: Observations,
    startable: t.Container[str],
    hung: t.Container[str | None] = (),
    planned: t.Container[str] = (),
    first_leaders: t.Container[str | None] = (),
) -> dict[str, str]:
    """Return why each running voter can't restart, even after the run has started the `startable` nodes.

    A voter with any sign of life counts as up, and so does a startable one that is not proven to be `hung`. The guard
    decides those cases when it has its own evidence. A `planned` restart needs a quorum of other voters. That of
    the `first_leaders` gives a cluster without a leader one.
    """
    views = _presence.responding_views(observations)
    running = [name for name in voters if name in hung or _facts.responds(observations.get(name))]
    available = {name for name in voters if _presence.presence_of(name, views) is not _presence.Presence.SILENT}
    available |= {name for name in voters if name in startable and name not in running}

    def may_stop(name: str) -> bool:
        minimum = None if name in planned else _facts.UPSTREAM_MIN_VOTERS
        minimum = VOTERS_BESIDE_FIRST_LEADER if name in first_leaders else minimum
        return guard.has_enough_voters(name, available, [voters], minimum)

    # Hung voters are back once they have restarted.
    available |= {name for name in running if name in startable and may_stop(name)}
    reasons = {}
    for name in running:
        if not may_stop(name):
            missing = [other for other in voters if other != name and other not in available]
            reasons[name] = f"too few voters would be up during its restart, without {_text.join_names(missing)}"
    return reasons
