# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Voters outside `--limit` are not changed, but they still vote. The nodes within the limit have asked them over HTTP. Only voters that none of these
# nodes could reach are asked directly.
- name: Ask the voters outside the limit
  ringrift.p2p.node_info:
    node_id: "{{ item }}"
    port: "{{ hostvars[item].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[item].p2p_path | default(omit, true) }}"
    # One answer would not show whether they hear each other.
    window: "{{ p2p_begun.settings.p2p_window }}"
    patience: 10
    expected: "{{ p2p_begun.voters + p2p_begun.scope }}"
    probes: [view]
  loop: "{{ p2p_unheard.voters }}"
  delegate_to: "{{ item }}"
  run_once: true
  become: true
  ignore_unreachable: true
  ignore_errors: true  # such a voter counts as not connected
  register: p2p_voters_asked

- name: Prepare to start workers that are down
  ansible.builtin.include_tasks: prepare_early_start.yml
  run_once: true
  when: p2p_unheard.start_early

# Otherwise early_start.yml listens.
- name: Listen, unless workers start meanwhile
  when: (p2p_judged | default({})).early | default([]) | length == 0
  block:
    - name: Listen
      ansible.builtin.import_tasks: listen.yml
      run_once: true
      when: p2p_unheard.watch | length > 0

    - name: Find out who leads
      ansible.builtin.import_tasks: watch_leaders.yml
