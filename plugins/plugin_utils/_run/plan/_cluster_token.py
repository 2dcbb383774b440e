# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide whether a token on the controller is the cluster's, and which nodes get it. Pure."""

import collections

from ....module_utils._observation.process import fingerprint
from ....module_utils._observation.schema import Observation
from ....module_utils._ringrift.launch import TOKEN_FILE_VARIABLE
from ..._facts import _facts
from ._survey import Survey


def file_of(survey: Survey) -> str | None:
    """Return the controller's file that is proven to have this cluster's token. Any other may be a former fleet's."""
    controller, nodes = survey.inputs.controller, {**survey.inputs.others, **survey.reached}.values()
    members = [node for node in nodes if _facts.has_started(node) or node["orchestrator"]["base_python"]]
    if in_use := collections.Counter(filter(None, (node["token"]["fingerprint"] for node in members))):
        usual = max(sorted(in_use), key=in_use.__getitem__)
        return next((path for path, token in controller.tokens.items() if fingerprint(token) == usual), None)
    if any(map(_facts.has_started, nodes)):
        return None
    if controller.leader and survey.preferred_leader_runs:
        return next(iter(controller.tokens), None)
    return controller.token_file if controller.is_token_unused else None


def for_node(observation: Observation, token: str) -> str:
    """Return the controller's token if the node gets it, or has got it. No other token is ever replaced."""
    own = observation["token"]
    if not own["configured"]:
        return "" if _facts.orchestrator_processes(observation) else token
    is_given = TOKEN_FILE_VARIABLE in observation["written"]["environment"]
    return token if is_given and own["fingerprint"] == fingerprint(token) else ""
