# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Choose the next wave
  block:
    - name: Choose the nodes that restart next
      ringrift.p2p.decide:
        what: wave
      run_once: true
      register: p2p_wave

    - name: Renew the leases
      ansible.builtin.include_tasks: lease.yml
      run_once: true
      when: p2p_wave.lease_due

    - name: Renew the cordons
      ringrift.p2p.orchestrator_cordon:
        state: present
      loop: "{{ p2p_wave.cordon_due }}"
      delegate_to: "{{ item }}"
      become: true
      run_once: true
      changed_when: false
      ignore_unreachable: true
      ignore_errors: true  # the job check protects the node's jobs anyway
      register: __p2p_cordons_renewed
  rescue:
    - name: Record why the run stops
      ansible.builtin.set_fact:
        p2p_stopped: "{{ ansible_failed_result }}"
      run_once: true
