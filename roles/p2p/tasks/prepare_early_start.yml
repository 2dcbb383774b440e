# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Choose the workers that start during the heartbeat wait
  ringrift.p2p.judge:
    early: true
  run_once: true
  ignore_errors: true  # then none start, and the evaluation after the wait reports the reason
  register: p2p_judged

- name: Prepare the early start
  when: p2p_judged.act
  block:
    - name: Check for a pause, and acquire the leases
      ansible.builtin.import_tasks: prepare.yml

    - name: Make these workers the first wave
      ansible.builtin.include_tasks: next_wave.yml
      run_once: true
      when: p2p_stopped | default({}) | length == 0
