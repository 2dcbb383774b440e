# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Included, because a skipped task would overwrite the result of a node that was started early.
- name: Save logs and state before the repair
  ansible.builtin.include_tasks: save_evidence.yml
  when:
    - p2p_stopped | default({}) | length == 0
    - inventory_hostname in __p2p_judged.evidence

- name: Clear stale locks, and write seeds, relays and startup files
  ansible.builtin.include_tasks: repair_node.yml
  when:
    - p2p_stopped | default({}) | length == 0
    - inventory_hostname in __p2p_judged.nodes or inventory_hostname in __p2p_judged.housekeeping | default({})
    - inventory_hostname not in __p2p_judged.started_early | default([])
