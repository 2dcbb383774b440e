# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a run from giving a node a token that the rest of RingRift's cluster does not use. Pure.

Such a node rejects all heartbeats and work, but its own heartbeats still arrive, so it passes every check of a restart.
"""

import typing as t

from ....module_utils._cluster.view import ClusterState
from ....module_utils._observation import process
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import TOKEN_FILE_VARIABLE, TOKEN_VARIABLE
from ....module_utils._starts import invocation
from ..._base import _text
from ..._desired import _paths
from ..._desired._desired_state import DesiredNode
from ..._facts import _facts, _failure_detector, _features, _tokens


def blocked_nodes(
    configured: t.Mapping[str, DesiredNode],
    certain_restarts: t.Container[str],
    observations: _facts.Observations,
    state: ClusterState,
) -> dict[str, list[str]]:
    """Return why nodes must not get the token of their settings.

    A node may get the token that the leader and most other nodes use, or one that all nodes get in this run.
    `configured` has the nodes that get files, and `certain_restarts` those whose restart no job can prevent.
    """
    desired = {name: desired_token(node) for name, node in configured.items()}
    stopped = {name for name, observation in observations.items() if _failure_detector.is_down(observation)}
    in_use, blocked = _tokens.tokens_in_use(observations, stopped), {}
    for token in {token for token in desired.values() if token}:
        current = _tokens.with_likely_values(in_use, token)
        differing = {name for name, value in current.items() if value != token}
        if 2 * len(differing) < len(current) and state["leader"] not in differing:
            continue
        recipients = [name for name in desired if desired[name] == token]
        # Connected nodes that were not probed use what the others use.
        differing.update(set(state["connected_ids"]) - current.keys() if differing else ())
        remaining = sorted(name for name in differing if name not in recipients or name not in certain_restarts)
        if not remaining:
            continue
        reason = (
            f"it would get a token that the cluster does not use, and then reject {_text.join_names(remaining, 4)}. "
            "Correct or remove orchestrator_cluster_token. To introduce a token, set it on unmanaged nodes first, "
            "then run without --limit while no node is busy or in maintenance"
        )
        blocked.update({name: [reason] for name in recipients if observations[name]["token"]["fingerprint"] != token})
    return blocked


def would_lose_token(
    nodes: t.Mapping[str, DesiredNode], connected: t.Iterable[str], observations: _facts.Observations
) -> dict[str, list[str]]:
    """Return why nodes are skipped if an earlier run gave them the cluster's token and this run has none.

    Only a check of all connected nodes can prove that the cluster uses no token.
    """
    if all(name in observations and not observations[name]["token"]["fingerprint"] for name in connected):
        return {}
    reason = "it would lose the cluster's token, which an earlier run gave it: set orchestrator_cluster_token"
    return {
        name: [reason]
        for name, node in nodes.items()
        if not node.settings["cluster_token"] and _needs_managed_variable(node.observation)
    }


def _needs_managed_variable(observation: Observation) -> bool:
    """Return whether the orchestrator only finds its token through a variable that a run has set."""
    path = observation["written"]["environment"].get(TOKEN_FILE_VARIABLE)
    return path == _paths.FORMER_TOKEN or (path == _paths.TOKEN and not _features.of(observation).requires_token)


def desired_token(node: DesiredNode) -> str | None:
    """Return the fingerprint of the token that the operator's settings give a node, or None if they give it none."""
    settings = node.settings
    argument = invocation.parse_options([str(word) for word in settings["extra_args"]])["auth_token"]
    token = argument or settings["environment"].get(TOKEN_VARIABLE) or settings["cluster_token"]
    return process.fingerprint(str(token).strip()) if token else None
