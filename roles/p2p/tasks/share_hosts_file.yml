# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Name the leader in the hosts file
  ringrift.p2p.hosts_file:
    path: "{{ p2p_hosts_file }}"
    edits: {}
    preferred_leader: "{{ p2p_end.leader }}"
    backup: false
  run_once: true
  ignore_errors: true  # the report lists such a failure
  register: __p2p_leader_edited
  when: p2p_end.leader | length > 0

- name: Decide which nodes get the hosts file
  ringrift.p2p.decide:
    what: sharing
  run_once: true
  register: __p2p_sharing

# Gossip is not relied on: a failover from another controller fetches the voters' file.
- name: Give the nodes the hosts file
  ringrift.p2p.node_config:
    state: synchronized
    hosts_file: "{{ __p2p_sharing.files[inventory_hostname] }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the report lists such a failure
  register: __p2p_hosts_file_restored
  when: inventory_hostname in __p2p_sharing.files
