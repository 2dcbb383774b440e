# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: '>=2.22.0'
action_groups:
  # Modules with the option `port`. A playbook can set it for all of them: module_defaults with group/ringrift.p2p.node.
  node:
    - follow_leader
    - node_evidence
    - node_info
    - orchestrator_alive
    - orchestrator_busy
    - orchestrator_service
    - stale_locks
