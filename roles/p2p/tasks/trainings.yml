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

- name: Do that work
  ansible.builtin.include_tasks: apply_trainings.yml
  when: __p2p_training_turn.schedule is defined
