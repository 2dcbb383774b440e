# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Voters outside `--limit` are not changed, but they still vote. The nodes within the limit have queried them over HTTP. Only voters that none of these
# nodes could reach are queried over SSH.
- name: Query the voters outside the limit
  ringrift.p2p.node_info:
    node_id: "{{ item }}"
    port: "{{ hostvars[item].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[item].p2p_path | default(omit, true) }}"
    # One response would not show whether they receive each other's heartbeats.
    window: "{{ p2p_begun.settings.p2p_window }}"
    patience: 10
    expected: "{{ p2p_begun.voters + p2p_begun.scope }}"
    probes: [view, hosts_file]
  loop: "{{ p2p_unheard.voters }}"
  delegate_to: "{{ item }}"
  run_once: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # such a voter counts as not connected
  register: p2p_voters_asked

# Gossip spreads the hosts file that a run writes to one node, so that file must not be older than the voters' file.
- name: Compare the hosts file with those of the voters outside the limit
  ringrift.p2p.node_info:
    node_id: "{{ item }}"
    port: "{{ hostvars[item].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[item].p2p_path | default(omit, true) }}"
    probes: [hosts_file]
  loop: "{{ p2p_unheard.hosts_files }}"
  delegate_to: "{{ item }}"
  run_once: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the other voters or the workers are then the witnesses
  register: __p2p_voter_hosts_files

# A new commit is judged by all nodes that have it.
- name: Check the code of the nodes outside the limit
  ringrift.p2p.node_info:
    node_id: "{{ item }}"
    port: "{{ hostvars[item].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[item].p2p_path | default(omit, true) }}"
    probes: [disk, files, orchestrator, processes, resources, service]
  loop: "{{ p2p_unheard.others }}"
  delegate_to: "{{ item }}"
  run_once: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # such a node proves nothing about the commit
  register: __p2p_others

- name: Prepare to start workers that are down
  ansible.builtin.include_tasks: prepare_early_start.yml
  run_once: true
  when: p2p_unheard.start_early

# If workers start early, early_start.yml does the waiting.
- name: Wait for heartbeats, unless workers start early
  when: (p2p_judged | default({})).early | default([]) | length == 0
  block:
    - name: Wait for heartbeats
      ansible.builtin.import_tasks: listen.yml
      run_once: true
      when: p2p_unheard.watch | length > 0

    - name: Identify the leader
      ansible.builtin.import_tasks: watch_leaders.yml
