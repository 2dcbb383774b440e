# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The stages of stabilize.yml within one play. The tasks are named like its plays, because the console shows their progress.
- name: Observe
  ansible.builtin.include_tasks: observe.yml

- name: Acquire the leases, and correct the hosts file
  ansible.builtin.include_tasks: begin_work.yml

- name: Prepare
  ansible.builtin.include_tasks: prepare.yml

- name: Start the leader
  ansible.builtin.include_tasks: start_mac.yml
  run_once: true
  when: p2p_judged.mac_start is defined and p2p_judged.act and not p2p_stopped

- name: Restart
  ansible.builtin.include_tasks: restart.yml
  when: p2p_judged.act

- name: Verify
  ansible.builtin.include_tasks: verify.yml
  when: p2p_judged.act

- name: Restart the Mac
  ansible.builtin.include_tasks: mac.yml
  when: not p2p_judged.is_idle and p2p_judged.mac_handover is not defined

- name: Start, change, move and stop the declared trainings
  ansible.builtin.include_tasks: trainings.yml
  when: not p2p_judged.is_idle

- name: Save the trainings, and fetch missing models
  ansible.builtin.include_tasks: finish.yml
  when: not p2p_judged.is_idle

- name: Report
  ansible.builtin.include_tasks: report.yml
