# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Reset the results of any earlier run
  ansible.builtin.import_tasks: forget.yml

- name: Read the hosts file and validate the settings
  ringrift.p2p.run_step:
    step: begin
  run_once: true
  register: p2p_begun

- name: Observe each node
  ringrift.p2p.observe:
    first: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # such a node becomes a finding, and the run continues with the others
  register: p2p_observed

- name: Confirm the leader and the connected nodes
  ansible.builtin.import_tasks: settle.yml

- name: Find the problems, and plan the work
  ringrift.p2p.judge:
  run_once: true
  ignore_errors: true  # then there is no work, and the report has the reason
  register: p2p_judged
