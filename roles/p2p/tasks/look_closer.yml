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
    probes: [disk, files, orchestrator, processes, resources, service, token]
  loop: "{{ p2p_unheard.others }}"
  delegate_to: "{{ item }}"
  run_once: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # such a node proves nothing about the commit
  register: __p2p_others

# One node queries the voters and a few other nodes in parallel. The wait ends once each missing node's heartbeat has reached one of them.
- name: Wait for heartbeats from the missing nodes
  ringrift.p2p.node_info:
    node_id: "{{ p2p_unheard.watch.asked }}"
    port: "{{ hostvars[p2p_unheard.watch.asked].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[p2p_unheard.watch.asked].p2p_path | default(omit, true) }}"
    window: "{{ p2p_begun.settings.p2p_window }}"
    time_limit: "{{ p2p_begun.settings.p2p_window + p2p_begun.settings.p2p_answer_limit }}"
    patience: "{{ p2p_unheard.watch.patience }}"
    expected: "{{ p2p_unheard.watch.expected }}"
    others: "{{ p2p_unheard.watch.others }}"
    read_queue: "{{ p2p_unheard.watch.read_queue }}"
    probes: [view]
  # Ansible evaluates this before the condition.
  delegate_to: "{{ p2p_unheard.watch.asked | default(inventory_hostname) }}"
  run_once: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the result of the first check is used then
  register: __p2p_heartbeats
  when: p2p_unheard.watch | length > 0

# Several leaders may just mean that an election is in progress. Monitor the cluster until it would be over.
- name: Decide how to identify the leader
  ringrift.p2p.decide:
    what: leaders
  run_once: true
  register: __p2p_leadership_check

- name: Monitor the cluster until it has one leader
  ringrift.p2p.cluster_health:
    endpoints: "{{ __p2p_leadership_check.endpoints }}"
    voters: "{{ p2p_begun.voters }}"
    expected: "{{ p2p_begun.voters }}"
    min_connected: 0
    window: "{{ __p2p_leadership_check.seconds }}"
    stable_for: "{{ __p2p_leadership_check.stable_for }}"
    timeout: "{{ __p2p_leadership_check.timeout }}"
  delegate_to: "{{ __p2p_leadership_check.asked | default(inventory_hostname) }}"
  become: true
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # the result of the first check is used then
  register: __p2p_leaders_again
  when: __p2p_leadership_check.in_doubt
