# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The version text of an orchestrator. Today's leader only gives work to nodes that have its own. Pure.

An orchestrator asks git for it once, when it starts, unless a variable replaces it.
"""

import collections
import re
import typing as t

from ...module_utils._observation.schema import Observation
from . import _presence
from ._facts import Observations

DEFAULT_BRANCH, DETACHED = "main", "HEAD"
# Nodes report the text, and its branch ends up in git's arguments.
_TEXT = re.compile(r"(?P<branch>\w[^\s~^:?*\[\\]*)@(?P<short_id>[0-9a-f]{4,64})")


class VersionText(t.NamedTuple):
    """A version text that comes from git. The length of its ID depends on the clone's size, or on `core.abbrev`."""

    branch: str
    short_id: str

    def __str__(self) -> str:
        return f"{self.branch}@{self.short_id}"

    def names(self, commit: str | None) -> bool:
        """Return whether it is about this commit, whose ID may be abbreviated too."""
        return commit is not None and (commit.startswith(self.short_id) or self.short_id.startswith(commit))

    def after_update(self, commit: str, requested_branch: str | None) -> VersionText:
        """Return the text that a leader with this one has once it runs `commit`."""
        if self.names(commit):
            return self
        branch = requested_branch or (DEFAULT_BRANCH if self.branch == DETACHED else self.branch)
        return VersionText(branch, commit[: len(self.short_id)])


def parse(text: str | None) -> VersionText | None:
    """Return the parts of a text, or None if it does not come from git."""
    match = _TEXT.fullmatch(text or "")
    return VersionText(match["branch"], match["short_id"]) if match else None


def reported(name: str | None, observations: Observations) -> str | None:
    """Return the text that a node's orchestrator has reported to any observed node."""
    views = _presence.responding_views(observations)
    return next((view["version"] for other, view in views if other == name and view["version"]), None)


def of_process(observation: Observation) -> str | None:
    """Return the text of an observed node's orchestrator, if it has responded."""
    view = observation["view"]
    return view["version"] if view and view["answers"] else None


def of_most_checkouts(observations: Observations) -> VersionText | None:
    """Return the text that most nodes get at their next start."""
    counts = collections.Counter(filter(None, (node["orchestrator"]["version"] for node in observations.values())))
    return parse(max(sorted(counts), key=counts.__getitem__, default=None))
