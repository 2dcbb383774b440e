# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A restart has succeeded only if the process stays up.
- name: Decide which restarted nodes to check, and when
  ringrift.p2p.decide:
    what: "{{ __p2p_confirm }}"
  run_once: true
  register: __p2p_confirmation

- name: Confirm that the restarted nodes stay up
  ringrift.p2p.node_step:
    step: confirm
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the next decision stops the run
  register:
    __p2p_outcome: _task.result.returned | default(__p2p_earlier_outcome)
  when: inventory_hostname in __p2p_confirmation.nodes

- name: Wait until the change has run long enough
  ansible.builtin.include_tasks: confirm.yml
  when: __p2p_confirmation.repeat
