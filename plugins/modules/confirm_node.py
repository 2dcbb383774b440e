# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: confirm_node
short_description: "Step of the playbooks: confirm that a restarted orchestrator has stayed up"
version_added: 1.5.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Checks with M(ringrift.p2p.orchestrator_alive) that the node still runs the process that this run has started.
  - During C(p2p_soak), it waits before the check.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing; it only reads.
options: {}
"""

EXAMPLES = r"""
- name: Confirm that the orchestrator has stayed up
  ringrift.p2p.confirm_node:
  become: true
"""

RETURN = r"""
returned:
  description: The node's outcome, which later steps of the run read.
  type: dict
  returned: always
"""
