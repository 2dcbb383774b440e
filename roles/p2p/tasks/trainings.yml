# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Trainings follow the restarts, because they take the commit that their nodes run.
- name: Decide which trainings start, change or stop
  ringrift.p2p.decide:
    what: trainings
  run_once: true
  register: __p2p_training_turn

- name: Run the role trainer
  ansible.builtin.include_tasks: apply_trainings.yml
  when: __p2p_training_turn.work is defined

- name: Schedule the check that saves the trainings
  ringrift.p2p.run_step:
    step: schedule_saving
  run_once: true
  ignore_errors: true  # the trainings still run, and the report has the reason
  register: __p2p_saving_scheduled
  when:
    - __p2p_training_turn.schedules | default(false)
    - not p2p_stopped
