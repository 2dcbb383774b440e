# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: preflight
short_description: "Step of the playbooks: check that there are nodes to work on"
version_added: 1.7.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Fails if the inventory has no cluster, and explains a limit that selects no managed node.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing; it only reads.
options: {}
"""

EXAMPLES = r"""
- name: Check that there are nodes to work on
  ringrift.p2p.preflight:
"""

RETURN = r"""
ends_run:
  description: The limit selects no managed node, so the other plays have no hosts.
  type: bool
  returned: in that case
"""
