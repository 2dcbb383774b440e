# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the work
  block:
    - name: Decide what to wait for, and which watchdogs to restore
      ringrift.p2p.decide:
        what: end
      run_once: true
      register: p2p_end

    # One node already samples the cluster, because adopting a leader takes as long as the stable period.
    - name: Make the followers forget former leaders
      ringrift.p2p.follow_leader:
        leader: "{{ __p2p_judged.leader if inventory_hostname in p2p_end.followers else omit }}"
        port: "{{ p2p_port | default(omit, true) }}"
        candidates: "{{ p2p_end.candidates }}"
        health: "{{ __p2p_health if inventory_hostname in p2p_end.sampler else omit }}"
      vars:
        __p2p_health: &health
          endpoints: "{{ __p2p_judged.endpoints }}"
          voters: "{{ __p2p_judged.voters }}"
          expected: "{{ p2p_end.awaited }}"
          listed: "{{ __p2p_judged.listed_voters }}"
          leader: "{{ __p2p_judged.leader | default(omit, true) }}"
          window: "{{ p2p_begun.settings.p2p_window }}"
          stable_for: "{{ p2p_begun.settings.p2p_stable_for }}"
          min_connected: "{{ p2p_end.min_connected }}"
          timeout: "{{ p2p_begun.settings.p2p_timeout }}"
      become: true
      ignore_unreachable: true
      ignore_errors: true  # the former leader's lease then expires by itself
      register: __p2p_followed
      when:
        - not ansible_check_mode
        - inventory_hostname in p2p_end.followers + p2p_end.sampler

    - name: Wait until the cluster is healthy
      ringrift.p2p.cluster_health:
        <<: *health
        earlier_rounds: "{{ hostvars[__p2p_judged.asked].__p2p_followed.rounds | default([]) }}"
      delegate_to: "{{ __p2p_judged.asked }}"
      become: true
      run_once: true
      ignore_unreachable: true
      ignore_errors: true  # the next observation decides whether the cluster is healthy
      register: p2p_waited
      when:
        - not ansible_check_mode
        - p2p_end.wait

    - name: Confirm the restarts
      ansible.builtin.include_tasks: confirm_all.yml
      when:
        - not ansible_check_mode
        - p2p_wave.rolled | default([]) | length > 0

    - name: Roll back files that were never started
      ringrift.p2p.node_config:
        state: withdrawn
        generation: "{{ __p2p_work.generation }}"
      become: true
      ignore_unreachable: true
      ignore_errors: true  # the report lists such a failure, and the other nodes must be observed anyway
      register: p2p_withdrawn
      when:
        - not ansible_check_mode
        - inventory_hostname in p2p_end.roll_back

    # Only after the wait, because some watchdogs kill nodes that have not joined yet.
    - name: Restore watchdogs
      ringrift.p2p.rival_managers:
        state: "{{ p2p_end.restore[inventory_hostname] }}"
        since: "{{ (__p2p_judged.watchdogs_since | default({}))[inventory_hostname] | default(omit) }}"
      become: true
      ignore_unreachable: true
      ignore_errors: true  # the report lists such a failure, and those of the other nodes must be restored anyway
      register: p2p_rivals_put_back
      when: inventory_hostname in p2p_end.restore

    - name: Give the controller and the nodes one hosts file
      ansible.builtin.include_tasks: share_hosts_file.yml
      when: __p2p_judged.hosts_paths | default(__p2p_judged.hosts_copies) | default({}) | length > 0 or p2p_end.leader | length > 0

    - name: Observe again
      when:
        - not ansible_check_mode
        - p2p_end.look
      block:
        - name: Observe all nodes
          ansible.builtin.import_tasks: last_look.yml

        # Busy nodes may have answered too late.
        - name: Observe once more if the cluster was healthy just before
          ansible.builtin.include_tasks: last_look.yml
          when: p2p_judged_again.look_again | default(false)

        # Otherwise the rules expire after their probation, and everybody has access again.
        - name: Make new firewall rules permanent if nobody was shut out
          ringrift.p2p.node_config:
            state: proved
            generation: "{{ p2p_judged_again.confirmed_firewalls[inventory_hostname] }}"
          become: true
          ignore_unreachable: true
          ignore_errors: true  # then the rules expire, which is reported as FIREWALL_MISSING
          register: p2p_firewall_kept
          when: inventory_hostname in p2p_judged_again.confirmed_firewalls | default({})
  rescue:
    - name: End the run with a report
      ansible.builtin.import_tasks: ended.yml
