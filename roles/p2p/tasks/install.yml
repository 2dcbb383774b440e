# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The repairs are over, and the run holds no lease, so an installation delays no other run either.
- name: Build the environment of the new commit
  ringrift.p2p.node_step:
    step: build
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the second pass skips the node, or refuses the update if it can't do without it
  register: __p2p_installed
  when: inventory_hostname in __p2p_judged.builds | default({})

- name: Run the role of the machine's provider
  ansible.builtin.include_role:
    name: "{{ p2p_report_written.installing_roles[inventory_hostname] }}"
    tasks_from: install
  when: inventory_hostname in p2p_report_written.installing_roles
