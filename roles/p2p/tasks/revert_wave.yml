# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Roll back the change with which a node did not stay up
  ringrift.p2p.node_step:
    step: revert
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason, and the other nodes must be reverted anyway
  register:
    __p2p_outcome: _task.result.returned | default(__p2p_earlier_outcome)
  when: inventory_hostname in __p2p_reverted_nodes
