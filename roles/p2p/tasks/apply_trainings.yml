# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether runs are paused
  ansible.builtin.include_tasks: paused.yml
  run_once: true

# The check comes first, so that no interruption leaves a training that nothing saves.
- name: Schedule, renew or remove the check that saves the trainings
  ringrift.p2p.run_step:
    step: schedule_saving
  run_once: true
  ignore_errors: true  # the trainings still start, and the report has the reason
  register: __p2p_saving_scheduled
  when:
    - __p2p_training_turn.schedule is not none
    - not p2p_stopped

- name: Apply the declared trainings
  ansible.builtin.include_role: {name: ringrift.p2p.trainer, tasks_from: apply}
  when:
    - __p2p_training_turn.work is defined
    - not p2p_stopped

- name: Observe all nodes again
  ansible.builtin.include_tasks: last_look.yml
  when: not (p2p_stopped or ansible_check_mode)
