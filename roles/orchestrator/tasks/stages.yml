# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Does for the hosts of this play what stabilize.yml does for the cluster. Healthy nodes are not changed.
- name: Observe
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: observe
  when: p2p_judged | default({}) | length == 0

- name: Diagnose
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: judge
  when: p2p_judged | default({}) | length == 0

- name: Repair
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: repair
  when: p2p_judged.act

- name: Restart
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: restart
  when: p2p_judged.act

- name: Verify
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: verify
  when: p2p_judged.act

- name: Report
  ansible.builtin.include_role:
    name: ringrift.p2p.p2p
    tasks_from: report
