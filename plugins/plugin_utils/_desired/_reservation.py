# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reserve a node's GPU for its declared training, through RingRift's policy for the node. Pure.

`--training-only` does not refuse the self-play that the leader requests for an idle GPU. The policy does, and a list of
roles decides it before the hosts file. So the orchestrator gets a list of its own, and the operator's files stay as
they are.
"""

import json
import typing as t

from ...module_utils._generation.entries import FileEntry
from ...module_utils._generation.managed_files import TRAINING_ROLES
from ...module_utils._observation.schema import Observation
from ...module_utils._ringrift.launch import SELFPLAY_SWITCH, is_switched_on
from .._facts import _work_switches

_ROLES = """\
# Managed by ringrift.p2p; changes made here are replaced.
# While the node has a declared training, its orchestrator reads this file instead of config/node_roles.yaml.
nodes:
  # A node without an entry gets the first whose name is a part of its own, or the reverse. This one changes nothing.
  "": {{}}
  {name}:
    role: trainer
    selfplay_enabled: false
"""


def roles_file(name: str) -> FileEntry:
    """Return the list of roles for a node whose GPU is reserved."""
    return {"path": TRAINING_ROLES, "content": _ROLES.format(name=json.dumps(name)), "mode": "0644", "owner": "root"}


def may_get_selfplay(observation: Observation, cluster: t.Iterable[Observation]) -> bool:
    """Return whether a leader among the `cluster` could request self-play that the node's process would accept."""
    capabilities = observation["view"]["capabilities"] if observation["view"] else None
    is_requested = any(is_switched_on(_work_switches.of(node).get(SELFPLAY_SWITCH)) for node in cluster)
    return is_requested and (capabilities is None or "selfplay" in capabilities)
