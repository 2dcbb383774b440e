# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One node queries the voters and a few other nodes in parallel. The wait ends once each missing node's heartbeat has reached one of them.
- name: Wait for heartbeats from the missing nodes
  ringrift.p2p.node_info:
    node_id: "{{ p2p_unheard.watch.asked }}"
    port: "{{ hostvars[p2p_unheard.watch.asked].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[p2p_unheard.watch.asked].p2p_path | default(omit, true) }}"
    window: "{{ p2p_begun.settings.p2p_window }}"
    time_limit: "{{ p2p_begun.settings.p2p_window + p2p_begun.settings.p2p_answer_limit }}"
    patience: "{{ p2p_unheard.watch.patience }}"
    expected: "{{ p2p_unheard.watch.expected }}"
    others: "{{ p2p_unheard.watch.others }}"
    read_queue: "{{ p2p_unheard.watch.read_queue }}"
    probes: [view]
  delegate_to: "{{ p2p_unheard.watch.asked }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the result of the first check is used then
  register: __p2p_heartbeats
