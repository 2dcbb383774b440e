# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The run has compared p2p_trainings with the nodes. A move is a stop on one node, and a start on another.
# Each failure goes into the report, and keeps the steps that depend on it from doing anything.
- name: Give the training its own checkout and environment
  ringrift.p2p.node_step:
    step: install_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then a former machine keeps the training
  register: __p2p_training_installed
  when: inventory_hostname in __p2p_training_turn.work.starts

- name: Stop the training between two iterations, save it, and return the GPU to the queue
  ringrift.p2p.node_step:
    step: stop_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # then no other machine starts it
  register: __p2p_training_stopped
  when: inventory_hostname in __p2p_training_turn.work.stops

- name: Upload the saved files, write the entry, start the runner, and wait for its trial
  ringrift.p2p.node_step:
    step: start_training
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the report has the loop's error
  register: __p2p_training_started
  when: inventory_hostname in __p2p_training_turn.work.starts
