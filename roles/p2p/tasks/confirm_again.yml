# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set a variable for the result of each step
  ansible.builtin.set_fact:
    "{{ item.key }}": "{{ item.value }}"
  loop: "{{ __p2p_confirmed.returned | default({}) | dict2items }}"
  loop_control:
    label: "{{ item.key }}"

- name: Wait until the change has run long enough
  ansible.builtin.include_tasks: confirm.yml
  when: __p2p_confirmation.repeat
