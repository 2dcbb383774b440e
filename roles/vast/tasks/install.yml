# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# vast_user and vast_path apply unless the hosts file names others. The second pass then runs prepare.yml.
- name: Install RingRift on the empty container
  ansible.builtin.import_role: {name: ringrift.p2p.orchestrator, tasks_from: install}
