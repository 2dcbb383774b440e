# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The Mac's part of a change of leader. The run holds the leases.
- name: Decide whether the Mac changes its role now
  ringrift.p2p.decide:
    what: mac_handover
  run_once: true
  register: __p2p_mac_turn

- name: Restart the orchestrator of this Mac in its new role
  ringrift.p2p.run_step:
    step: restart_mac
  run_once: true
  ignore_errors: true  # the next tasks stop the run, and the report has the reason
  register: __p2p_mac_restarted
  when: __p2p_mac_turn.name is defined

- name: Decide whether the Mac has its new role
  ringrift.p2p.decide:
    what: mac_role
  run_once: true
  register: __p2p_mac_role

# After a wave, the waves stop by themselves, so that the node of that wave can still be reverted.
- name: Record why the run stops
  ansible.builtin.set_fact:
    p2p_stopped:
      failed: true
      msg: "{{ __p2p_mac_role.refused }}"
  run_once: true
  when:
    - __p2p_mac_role.refused | length > 0
    - not __p2p_judged.mac_handover.after
