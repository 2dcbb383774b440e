# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Fail if the pause has no reason
  ansible.builtin.assert:
    that: p2p_pause_state == 'resumed' or p2p_pause_reason | default('', true) | string | trim | length > 0
    fail_msg: "Give a reason, which others will see: `ansible-playbook ringrift.p2p.pause -e p2p_pause_reason=WHY`"
    quiet: true
  run_once: true

- name: Read the voters from the hosts file
  ringrift.p2p.run_step:
    step: begin
  run_once: true
  register: p2p_begun

- name: Fail if no node can hold the pause
  ansible.builtin.assert:
    that: p2p_pause_state == 'resumed' or p2p_begun.voters | length > 0
    fail_msg: "The hosts file names no node that holds a pause. To block this controller's runs, set `p2p_paused: <reason>` in your settings."
    quiet: true
  run_once: true

# The voters decide whether runs are paused. A worker's copy stops a restart that is already waiting there.
- name: Write or remove the pause on each node
  ringrift.p2p.run_pause:
    state: "{{ p2p_pause_state }}"
    why: "{{ p2p_begun.settings.p2p_pause_reason | default('', true) | string | trim }}"
    who: "{{ p2p_begun.run.user }} on {{ p2p_begun.run.controller }}"
    since: "{{ p2p_begun.run.started }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the next task counts the voters, and reports this one
  register: p2p_pause_answer
  when: inventory_hostname in p2p_begun.scope or inventory_hostname in p2p_begun.voters

- name: Count the voters
  ringrift.p2p.decide:
    what: "{{ p2p_pause_state }}"
  run_once: true
  register: p2p_pause_counted

- name: Show the result
  ansible.builtin.debug:
    msg: "{{ p2p_pause_counted.msg }}"
  run_once: true
