# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ __p2p_judged.lines }}"
  run_once: true
  when: __p2p_judged.lines is defined

- name: Begin the work
  when: __p2p_judged.act or __p2p_judged.installations is defined or __p2p_judged.founding is defined or __p2p_judged.builds is defined
  block:
    - name: Check whether runs are paused
      ansible.builtin.include_tasks: paused.yml
      run_once: true

    - name: Acquire the leases
      ansible.builtin.include_tasks: lease.yml
      run_once: true
      when: __p2p_judged.lease and not p2p_stopped

    - name: Prove that the Mac can start before the leader steps down
      ansible.builtin.include_tasks: mac_join.yml
      run_once: true
      when:
        - not p2p_stopped
        - __p2p_judged.mac_handover.follows is defined

    - name: Give the Mac its new role before any node changes
      ansible.builtin.include_tasks: mac_handover.yml
      run_once: true
      when:
        - not p2p_stopped
        - __p2p_judged.mac_handover is defined
        - not __p2p_judged.mac_handover.after

    - name: Decide how the hosts file is corrected
      ringrift.p2p.decide:
        what: hosts_edit
      run_once: true
      register: __p2p_hosts_edit

    - name: Correct GPU roles, relays and misspelt values in the hosts file
      ringrift.p2p.hosts_file:
        path: "{{ p2p_hosts_file }}"
        edits: "{{ __p2p_judged.edits }}"
        voters: "{{ __p2p_judged.listed | default(omit, true) }}"
        preferred_leader: "{{ __p2p_hosts_edit.preferred_leader | default(omit, true) }}"
        force_backup: "{{ __p2p_hosts_edit.force_backup }}"
        return_content: "{{ ansible_check_mode }}"
        spelling: true
      run_once: true
      ignore_errors: true  # a later task stops the run; a failure of a `run_once` task would end it for all hosts
      register: p2p_hosts_edited
      when: __p2p_hosts_edit.is_due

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
      when: __p2p_judged.hosts_backup is defined and not p2p_stopped

    - name: Record why the run stops
      ansible.builtin.set_fact:
        p2p_stopped: "{{ p2p_hosts_edited }}"
      run_once: true
      when: p2p_hosts_edited is failed

    - name: Choose the nodes to prepare, and the role for each
      ringrift.p2p.decide:
        what: preparation
      run_once: true
      register: __p2p_preparation
  rescue:
    - name: Record why the run stops
      ansible.builtin.set_fact:
        p2p_stopped: "{{ ansible_failed_result }}"
      run_once: true
