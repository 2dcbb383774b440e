# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check all restarted nodes
  ansible.builtin.import_tasks: confirm.yml
  vars:
    __p2p_confirm: processes

- name: Decide whether a change has to be rolled back
  ringrift.p2p.decide:
    what: revert
  run_once: true
  register: __p2p_revert

- name: Roll back the change
  ansible.builtin.include_tasks: revert.yml
  when: __p2p_revert.waves | length > 0
