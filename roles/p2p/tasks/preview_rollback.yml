# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Preview the rollback of each node
  ringrift.p2p.node_config:
    state: rolled_back
    run: "{{ p2p_begun.settings.p2p_run | default(omit, true) }}"
    retain: "{{ ['code', 'hosts_file'] if p2p_begun.request.task == 'uninstall' else [] }}"
  become: true
  check_mode: true
  diff: false
  changed_when: false
  ignore_unreachable: true
  ignore_errors: true  # such a node is skipped and reported
  register: p2p_rollback_foreseen
  when: p2p_observed.observation is defined
