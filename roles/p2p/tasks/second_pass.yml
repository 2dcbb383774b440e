# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the token of a new cluster on the controller
  ringrift.p2p.run_step:
    step: create_token
  run_once: true
  ignore_errors: true  # then no node starts, and the report has the reason
  register: __p2p_token_created
  when: __p2p_judged.founding.new_token_file | default(none) is not none

# A new cluster's Mac starts later, right before its nodes. Nobody leads, so this needs no lease.
- name: Start the leader
  ringrift.p2p.run_step:
    step: start_leader
  run_once: true
  ignore_errors: true  # then no node starts, and the report has the reason
  register: __p2p_leader_started
  when:
    - __p2p_judged.founding.mac | default(none) is not none
    - __p2p_judged.is_new_cluster is not defined
    - __p2p_token_created is succeeded

- name: Remember the first pass
  ansible.builtin.set_fact:
    __p2p_first_pass: "{{ p2p_begun.run.id }}"
  run_once: true

- name: Check all nodes again, and start the new ones
  ansible.builtin.include_tasks: all_stages.yml

- name: Let a later run of the playbook begin anew
  ansible.builtin.set_fact:
    __p2p_first_pass: ""
    __p2p_installed: {}
    __p2p_leader_started: {}
    __p2p_token_created: {}
  run_once: true
