# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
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
