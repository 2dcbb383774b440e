# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# This comes before any change.
- name: Check whether runs are paused
  ansible.builtin.include_tasks: paused.yml
  run_once: true

- name: Prepare the repair
  when: p2p_stopped | default({}) | length == 0
  block:
    - name: Acquire the leases
      ansible.builtin.include_tasks: lease.yml
      run_once: true
      when: __p2p_judged.lease

    - name: Give the Mac its new role before any node changes
      ansible.builtin.include_tasks: mac_handover.yml
      run_once: true
      when: __p2p_judged.mac_handover is defined and not __p2p_judged.mac_handover.after

    - name: Correct GPU roles, relays and misspelt values in the hosts file
      ringrift.p2p.hosts_file:
        path: "{{ p2p_hosts_file }}"
        edits: "{{ __p2p_judged.edits }}"
        voters: "{{ __p2p_judged.listed | default(omit, true) }}"
        # The file only names a new leader once that has taken over.
        preferred_leader: "{{ omit if 'former_preference' in __p2p_judged else __p2p_judged.preferred_leader | default(omit, true) }}"
        force_backup: "{{ 'former_preference' in __p2p_judged }}"
        return_content: "{{ ansible_check_mode }}"
        spelling: true
      run_once: true
      ignore_errors: true  # the last task of this block stops the run; a failure of a `run_once` task would end it for all hosts
      register: p2p_hosts_edited
      when: >-
        __p2p_judged.edits | length > 0 or __p2p_judged.misspelt | length > 0 or __p2p_judged.listed | default([], true) | length > 0
        or __p2p_judged.preferred_leader | default('', true) | length > 0

    - name: Restore the hosts file
      ansible.builtin.copy:
        src: "{{ __p2p_judged.hosts_backup }}"
        dest: "{{ p2p_hosts_file }}"
        mode: preserve
        follow: true
        backup: true
      delegate_to: localhost
      connection: local
      become: false
      run_once: true
      when: __p2p_judged.hosts_backup is defined

    - name: Record why the run stops
      ansible.builtin.set_fact:
        p2p_stopped: "{{ p2p_hosts_edited }}"
      run_once: true
      when: p2p_hosts_edited is failed
  rescue:
    - name: Record why the run stops
      ansible.builtin.set_fact:
        p2p_stopped: "{{ ansible_failed_result }}"
      run_once: true
      when: __p2p_judged.act
