# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node's version of RingRift does. One observed fact decides all of these, and rules ask for them by name."""

import typing as t

from ...module_utils._observation.schema import Observation
from . import _facts


class Features(t.NamedTuple):
    """The behaviour in which the two supported versions of RingRift differ."""

    # It also sends its token to no public address, so that public seeds and relays can't work.
    listens_on_tailscale_only: bool
    # It does not start without a token, and reads RingRift's own token file.
    requires_token: bool
    # It starts no self-play and no training unless a switch is on.
    has_work_switches: bool
    # The leader only gives work to nodes with its own version text.
    requires_same_version: bool
    checklist_expects_raft: bool
    # Its capabilities say whether it trains and whether it plays.
    reports_its_work: bool
    # A worker stops waiting for a training after five minutes.
    abandons_long_trainings: bool
    overwrites_models: bool


TODAY = Features(True, True, True, True, True, True, False, False)
EARLIER = Features(*(not value for value in TODAY))


def of(observation: Observation) -> Features:
    """Return the features of the code that a node has. A node without code has the earlier ones."""
    return of_code(observation["orchestrator"])


def of_code(code: t.Mapping[str, object]) -> Features:
    """Return the features of code that a node has described: its own, or the commit of an update."""
    return TODAY if code["has_access_policy"] else EARLIER


def of_cluster(observations: _facts.Observations) -> Features:
    """Return the features of most nodes that have code. In a tie, they are today's."""
    found = [of(observation) for observation in observations.values() if _facts.has_code(observation)]
    return TODAY if found and 2 * found.count(TODAY) >= len(found) else EARLIER


def of_nodes(names: t.Iterable[str], observations: _facts.Observations) -> dict[str, Features]:
    """Return the features of each node. One whose code is unknown or missing is assumed to have those of the others."""
    usual = of_cluster(observations)
    known = {name: of(observation) for name, observation in observations.items() if _facts.has_code(observation)}
    return {name: known.get(name, usual) for name in names}
