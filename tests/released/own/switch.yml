# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An operator's playbook that has a switch of its own, given with -e dry_run=true.
- name: Diagnose the cluster
  ansible.builtin.import_playbook: ringrift.p2p.diagnose

- name: Use the switch
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Print the switch
      ansible.builtin.debug:
        msg: "own switch is {{ dry_run | bool }}"
