# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide which cordons end
  ringrift.p2p.decide:
    what: cordons
  run_once: true
  ignore_errors: true  # a cordon ends by itself, and the leases must be released
  register: __p2p_ending_cordons

- name: Lift them
  ringrift.p2p.orchestrator_cordon:
    state: absent
  loop: "{{ __p2p_ending_cordons.nodes | default([]) }}"
  delegate_to: "{{ item }}"
  become: true
  run_once: true
  changed_when: false
  ignore_unreachable: true
  ignore_errors: true  # a cordon ends by itself
  register: __p2p_cordons_lifted

- name: Release the leases of the voters
  ringrift.p2p.restart_lease:
    run_id: "{{ p2p_lease_taken.run_id }}"
    state: released
  loop: "{{ p2p_leases.results | default([]) | rejectattr('unreachable', 'defined') | map(attribute='item') | list }}"
  delegate_to: "{{ item }}"
  become: true
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # the lease expires anyway, and the report must be written
  register: p2p_leases_released

- name: Release the lease of the controller
  ringrift.p2p.restart_lease:
    path: "{{ p2p_begun.settings.p2p_lease_path | expanduser }}"
    run_id: "{{ p2p_lease_taken.run_id }}"
    state: released
  delegate_to: localhost
  connection: local
  become: false
  run_once: true
  ignore_errors: true  # the lease expires anyway, and the report must be written
  register: p2p_lease_released
