# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The run has compared p2p_trainings with the nodes. In a move, the former machine trains until the new one has passed its trial.
# Each failure goes into the report, and keeps the steps that depend on it from doing anything.
- name: Give the training its own checkout and environment
  ringrift.p2p.node_step:
    step: install_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then a former machine keeps the training
  register: __p2p_training_installed
  when: inventory_hostname in __p2p_training_turn.work.starts

- name: Save the training, and stop it between two iterations unless it moves
  ringrift.p2p.node_step:
    step: stop_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then no other machine starts it
  register: __p2p_training_stopped
  when: inventory_hostname in __p2p_training_turn.work.stops

- name: Run the trial on the new machine of a move
  ringrift.p2p.node_step:
    step: prove_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then the former machine keeps the training
  register: __p2p_training_proved
  when: inventory_hostname in __p2p_training_turn.work.starts

- name: Stop and save the training on its former machine
  ringrift.p2p.node_step:
    step: hand_over_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then the last task starts it there again
  register: __p2p_training_handed_over
  when: inventory_hostname in __p2p_training_turn.moving

- name: Upload the saved files, write the entry, and start the runner
  ringrift.p2p.node_step:
    step: start_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the report has the loop's error
  register: __p2p_training_started
  when: inventory_hostname in __p2p_training_turn.work.starts

- name: Take the training off its former machine, or start it there again if the move has failed
  ringrift.p2p.node_step:
    step: release_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the report lists such a failure
  register: __p2p_training_released
  when: inventory_hostname in __p2p_training_turn.moving
