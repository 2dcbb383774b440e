# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# With the strategy `free`, one node waits for heartbeats while the others start.
- name: Wait for heartbeats
  ansible.builtin.include_tasks: listen.yml
  when: inventory_hostname == p2p_unheard.watch.asked

- name: Repair the workers that are down
  ansible.builtin.import_tasks: repair_nodes.yml

- name: Start the workers that are down
  ansible.builtin.include_tasks: restart_node.yml
  when:
    - p2p_stopped | default({}) | length == 0
    - inventory_hostname in p2p_wave.nodes
