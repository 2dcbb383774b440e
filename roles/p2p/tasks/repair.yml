# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check for a pause, acquire the leases, and correct the hosts file
  ansible.builtin.import_tasks: prepare.yml

- name: Repair the nodes
  ansible.builtin.import_tasks: repair_nodes.yml
