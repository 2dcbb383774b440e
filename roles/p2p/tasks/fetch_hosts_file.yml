# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the settings
  ringrift.p2p.run_step:
    step: begin
  run_once: true

- name: Fail unless exactly one node is chosen
  ansible.builtin.assert:
    that: ansible_play_hosts_all | length == 1
    fail_msg: "Choose the node whose hosts file you want: `ansible-playbook ringrift.p2p.fetch_hosts_file -l <voter>`"
    quiet: true
  run_once: true

- name: Find the node's hosts file
  ringrift.p2p.node_info:
    node_id: "{{ inventory_hostname }}"
    path: "{{ p2p_path | default(omit, true) }}"
    probes: [hosts_file]
  become: true
  register: __p2p_found

- name: Fail if the node has none
  ansible.builtin.assert:
    that: __p2p_found.observation.hosts_file.sha256 is not none
    fail_msg: "{{ inventory_hostname }} has no hosts file. Only a node with an orchestrator has one, and `ansible-playbook ringrift.p2p.status` shows those."
    quiet: true

- name: Read it
  ansible.builtin.slurp:
    src: "{{ __p2p_found.observation.hosts_file.path }}"
  become: true
  register: __p2p_fetched

- name: Replace your file
  ringrift.p2p.hosts_file:
    path: "{{ p2p_hosts_file }}"
    content: "{{ __p2p_fetched.content | b64decode }}"
    modified: "{{ __p2p_found.observation.hosts_file.modified }}"
    edits: {}
  diff: true
  register: __p2p_replaced

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ __p2p_replaced.done }}"
