# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: revert_node
short_description: "Step of the playbooks: revert this run's change on a node"
version_added: 1.5.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Restores the node's previous files and restarts it, because a node with the same change has not stayed up.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. The same as M(ringrift.p2p.restart_node).
options: {}
"""

EXAMPLES = r"""
- name: Revert the node
  ringrift.p2p.revert_node:
  become: true
"""

RETURN = r"""
returned:
  description: The node's outcome, which later steps of the run read.
  type: dict
  returned: always
"""
