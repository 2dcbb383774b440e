# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restart_node
short_description: "Step of the playbooks: restart a node, or roll it back"
version_added: 1.1.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Restarts the orchestrator with M(ringrift.p2p.orchestrator_service), which queries the other voters first. In a
    rollback, restores the node's previous files before the restart.
  - If the node does not rejoin the cluster, restores its previous configuration and starts that.
  - With C(-v), prints each step.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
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
  register: node_restart
"""

RETURN = r"""
restarts:
  description: The result of each call of M(ringrift.p2p.orchestrator_service).
  type: list
  elements: dict
  returned: always
returned:
  description: The node's outcome, which later steps of the run read.
  type: dict
  returned: always
"""
