# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: repair_node
short_description: "Step of the playbooks: repair a node before its restart"
version_added: 1.1.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Carries out the work that M(ringrift.p2p.judge) has planned for the node. It pauses or disables watchdogs, starts
    the Tailscale daemon, installs software, writes files, and clears stale locks.
  - After a failure, the remaining steps are skipped, and the run does not restart the node. The exception is a node
    that a killed run has left without an orchestrator, which is started with its previous configuration.
  - With C(-v), prints each step.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. The same as M(ringrift.p2p.rival_managers), M(ringrift.p2p.orchestrator_release),
    M(ringrift.p2p.orchestrator_checkout), M(ringrift.p2p.node_config) and M(ringrift.p2p.stale_locks), which it runs.
"""

EXAMPLES = r"""
- name: Repair the node
  ringrift.p2p.repair_node:
  become: true
  register: node_repair
"""

RETURN = r"""
returned:
  description: The node's outcome, which later steps of the run read.
  type: dict
  returned: always
"""
