# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A whole repair, for a playbook of your own. Like stabilize.yml, it checks the nodes, and then runs:
#
#   prepare.yml   on each node that has work: the seeds, the GPU role and stale locks
#   install.yml   on each empty machine
- name: Diagnose and repair Nebius nodes
  ansible.builtin.import_role:
    name: ringrift.p2p.orchestrator
