# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An operator's playbook that uses the stage `wanted` on all nodes, reachable or not.
- name: Compute the desired state
  hosts: p2p
  gather_facts: false
  tasks:
    - name: Run the stage
      ansible.builtin.include_role:
        name: ringrift.p2p.orchestrator
        tasks_from: wanted

    - name: Print the result
      ansible.builtin.debug:
        msg: "{{ inventory_hostname }} has a desired state: {{ orchestrator_wanted is defined }}"
