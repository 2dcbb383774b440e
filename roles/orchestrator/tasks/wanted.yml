# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Deprecated: this step sets the variables of the first release.
- name: Observe
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: observe
  when: p2p_judged | default({}) | length == 0

- name: Diagnose
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: judge
  when: p2p_judged | default({}) | length == 0

# The first judgement only has the files of nodes that need some.
- name: Compute the desired state of each node
  ringrift.p2p.judge:
    all_files: true
  run_once: true
  register: __orchestrator_judged

- name: Set the variables for the node's files
  ansible.builtin.set_fact:
    orchestrator_wanted: "{{ __orchestrator_wanted.files }}"
    orchestrator_generation: "{{ __orchestrator_wanted.files.generation }}"
    orchestrator_target: "{{ __orchestrator_wanted.files.target }}"
    orchestrator_service: "{{ __orchestrator_wanted.service }}"
  vars:
    __orchestrator_wanted: "{{ __orchestrator_judged.wanted[inventory_hostname] }}"
  # A node that is unreachable or skipped has no desired state.
  when: inventory_hostname in __orchestrator_judged.wanted
