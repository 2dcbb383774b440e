# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read which cluster token each orchestrator uses, including those that runs don't manage. Pure."""

import collections
import typing as t

from ._facts import Observations, has_orchestrator

NO_TOKEN = "none"
# The node requires a token, but its value is not known. A token is never sent to another machine to compare it.
SOME_TOKEN = "required"


def tokens_in_use(observations: Observations, skipped: t.Container[str] = ()) -> dict[str, str]:
    """Return the token of each node that was observed or probed: its fingerprint, NO_TOKEN or SOME_TOKEN."""
    tokens = {
        name: SOME_TOKEN if is_required else NO_TOKEN
        for observation in observations.values()
        for name, is_required in observation["requires_token"].items()
    }
    for name, observation in observations.items():
        if not (has_orchestrator(observation) or observation["running"]["pid"]):
            # An empty machine gets the token with its installation.
            continue
        token = observation["token"]
        tokens[name] = token["fingerprint"] or (SOME_TOKEN if token["configured"] else NO_TOKEN)
    return {name: token for name, token in tokens.items() if name not in skipped}


def with_likely_values(tokens: t.Mapping[str, str], default: str = SOME_TOKEN) -> dict[str, str]:
    """Replace each SOME_TOKEN with the most frequent fingerprint, or with `default` if none is known."""
    known = collections.Counter(token for token in tokens.values() if token not in (NO_TOKEN, SOME_TOKEN))
    likely = max(sorted(known), key=known.__getitem__, default=default)
    return {name: likely if token == SOME_TOKEN else token for name, token in tokens.items()}
