# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: observe
short_description: "Private: observe a node"
version_added: 1.1.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Calls M(ringrift.p2p.node_info) on the node with the options that the run has chosen for that node. Hosts
    that don't belong to the run are skipped.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; use M(ringrift.p2p.node_info) instead.
  - What it may destroy. Nothing; it only reads.
options:
  first:
    description:
      - Whether this is the run's first check. An update then also queries the remote of the node's checkout, and a
        rollback finds the generation to which the node would return.
    type: bool
    default: false
  quick:
    description: Whether to collect only what the table of nodes shows, without waiting for heartbeats.
    type: bool
    default: false
    version_added: 1.5.0
"""

EXAMPLES = r"""
- name: Observe each node in one call
  ringrift.p2p.observe:
  become: true
  register: p2p_observed
"""

RETURN = r"""
observation:
  description: The observation of M(ringrift.p2p.node_info).
  returned: if it is valid
  type: dict
drops_connections:
  description: The controller's attempt to connect to the node's public address has timed out.
  returned: if so, and the node has neither a token nor the firewall
  type: bool
rollback_preview:
  description: What M(ringrift.p2p.node_config) would do to roll the node back.
  returned: with O(first) in a rollback
  type: dict
observation_timed_out:
  description: Whether the node has exceeded the time limit, and not the limit on memory.
  returned: if it has exceeded a limit
  type: bool
observation_invalid:
  description: Why the node's response is not a valid observation.
  returned: if it is invalid
  type: str
"""
