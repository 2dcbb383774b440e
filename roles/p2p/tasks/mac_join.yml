# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the orchestrator of this Mac, or start it as a follower
  ringrift.p2p.run_step:
    step: join_mac
  run_once: true
  ignore_errors: true  # the next task stops the run, and the report has the reason
  register: __p2p_mac_joined

- name: Record why the run stops
  ansible.builtin.set_fact:
    p2p_stopped: "{{ __p2p_mac_joined }}"
  run_once: true
  when: __p2p_mac_joined is failed
