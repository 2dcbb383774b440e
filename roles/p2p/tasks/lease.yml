# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Two runs at the same time could each see a safe majority, and together destroy it. So there are leases on the controller and on the voters.
- name: Acquire the lease of the controller
  ringrift.p2p.restart_lease:
    path: "{{ p2p_begun.settings.p2p_lease_path | expanduser }}"
    time_to_live: "{{ p2p_begun.settings.p2p_lease_seconds }}"
  delegate_to: localhost
  connection: local
  become: false
  run_once: true
  ignore_errors: true  # the last task stops the run; a failure of a `run_once` task would end it for all hosts, without a report
  register: p2p_lease_taken

- name: Acquire the leases of the voters
  ringrift.p2p.restart_lease:
    run_id: "{{ p2p_lease_taken.run_id }}"
    time_to_live: "{{ p2p_begun.settings.p2p_lease_seconds }}"
  loop: "{{ [] if p2p_lease_taken is failed else __p2p_judged.leased }}"
  delegate_to: "{{ item }}"
  become: true
  run_once: true
  ignore_unreachable: true
  ignore_errors: true  # the next task counts the leases, and stops the run if one was refused
  register: p2p_leases

- name: Stop without the leases of a quorum
  ringrift.p2p.decide:
    what: leases
  run_once: true
  register: p2p_lease

- name: Note why the run stops
  ansible.builtin.set_fact:
    p2p_stopped:
      msg: "{{ p2p_lease.refused }}"
  run_once: true
  when: p2p_lease.refused | length > 0
