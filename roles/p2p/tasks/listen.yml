# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One node asks the voters and a few others, all at the same time. They stop as soon as one of them has heard each of the missing nodes.
- name: Listen for nodes that nobody has heard yet
  ringrift.p2p.node_info:
    node_id: "{{ p2p_unheard.watch.asked }}"
    port: "{{ hostvars[p2p_unheard.watch.asked].p2p_port | default(omit, true) }}"
    path: "{{ hostvars[p2p_unheard.watch.asked].p2p_path | default(omit, true) }}"
    window: "{{ p2p_begun.settings.p2p_window }}"
    time_limit: "{{ p2p_begun.settings.p2p_window + p2p_begun.settings.p2p_answer_limit }}"
    patience: "{{ p2p_unheard.watch.patience }}"
    expected: "{{ p2p_unheard.watch.expected }}"
    others: "{{ p2p_unheard.watch.others }}"
    probes: [view]
  delegate_to: "{{ p2p_unheard.watch.asked }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then the first look counts
  register: p2p_watched
