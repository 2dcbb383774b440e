# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide which models to copy
  ringrift.p2p.decide:
    what: models
  run_once: true
  register: __p2p_model_turn

- name: Save the best networks, and fetch missing models
  ansible.builtin.include_tasks: copy_models.yml
  when: __p2p_model_turn.sources is defined
