# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Brings every node to the newest commit of main, or to orchestrator_revision.
- name: Update the nodes
  ansible.builtin.import_playbook: stabilize.yml
  vars:
    __p2p_task: update
