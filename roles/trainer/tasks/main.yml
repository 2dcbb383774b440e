# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A whole repair, for a playbook of your own. Like stabilize.yml, it checks and repairs the nodes, and then runs:
#
#   apply.yml   on each node whose training starts, changes or stops
- name: Repair the nodes, and run the declared trainings
  ansible.builtin.import_role:
    name: ringrift.p2p.orchestrator
