# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restart_node
short_description: "Step of the playbooks: restart a node, or roll it back"
version_added: 1.1.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It is of no use by itself, and may change in any release.
  - Restarts the orchestrator with M(ringrift.p2p.orchestrator_service), which asks the other voters first. In a
    rollback, restores the node's earlier files before that.
  - If the node does not join the cluster then, restores what ran before, and starts it.
  - With C(-v), prints each act.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  platform:
    platforms: linux
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. The same as M(ringrift.p2p.orchestrator_service) and M(ringrift.p2p.node_config), which it
    runs.
options: {}
"""

EXAMPLES = r"""
- name: Restart the node, or roll it back
  ringrift.p2p.restart_node:
  become: true
  register: p2p_restart
"""

RETURN = r"""
restarts:
  description: What M(ringrift.p2p.orchestrator_service) returned, once for each call.
  type: list
  elements: dict
  returned: always
returned:
  description: What each act returned, by the name of a variable that later steps read, such as C(p2p_restarted). If one
    failed, C(p2p_failed) has its result.
  type: dict
  returned: always
"""
