# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The nodes take no turns, so that a slow one delays no other. No pause forbids reading.
- name: Save the best networks on the controller
  ringrift.p2p.node_step:
    step: save_networks
  become: true
  timeout: "{{ __p2p_model_turn.saving_timeout }}"
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason
  register: __p2p_networks_saved
  when: inventory_hostname in __p2p_model_turn.networks

- name: Check whether runs are paused
  ansible.builtin.include_tasks: paused.yml
  run_once: true
  when: __p2p_model_turn.fetch is defined

- name: Download the missing models
  ringrift.p2p.node_step:
    step: download_models
  become: true
  timeout: "{{ __p2p_model_turn.timeout }}"
  throttle: 1
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason
  register: __p2p_models_downloaded
  when:
    - not p2p_stopped
    - inventory_hostname in __p2p_model_turn.sources

- name: Upload them to a managed leader
  ringrift.p2p.node_step:
    step: upload_models
  delegate_to: "{{ __p2p_model_turn.upload_to | default(inventory_hostname) }}"
  become: true
  run_once: true
  timeout: "{{ __p2p_model_turn.timeout }}"
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason
  register: __p2p_models_uploaded
  when:
    - not p2p_stopped
    - __p2p_model_turn.upload_to is defined

- name: Observe all nodes again
  ansible.builtin.include_tasks: last_look.yml
  when:
    - not p2p_stopped
    - __p2p_model_turn.checks_again
