# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe each node again
  ringrift.p2p.observe:
  become: true
  ignore_unreachable: true
  ignore_errors: true  # such a node becomes a finding, and the run continues with the others
  register: p2p_observed_again

- name: Confirm the leader and the connected nodes
  ansible.builtin.import_tasks: settle.yml

- name: Diagnose again
  ringrift.p2p.judge:
    observed: p2p_observed_again
  run_once: true
  ignore_errors: true  # the report then says that the result is unknown
  register: p2p_judged_again
