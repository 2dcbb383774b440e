# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether runs are paused
  ansible.builtin.include_tasks: paused.yml
  run_once: true

- name: Apply the declared trainings
  ansible.builtin.include_role: {name: ringrift.p2p.trainer, tasks_from: apply}
  when: not p2p_stopped

- name: Observe all nodes again
  ansible.builtin.include_tasks: last_look.yml
  when: not (p2p_stopped or ansible_check_mode)
