# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The Mac goes last, after the nodes have been verified. So it needs the leases once more, and another check.
- name: Decide whether it is the Mac's turn
  ringrift.p2p.decide:
    what: mac
  run_once: true
  register: __p2p_mac_turn

- name: Give the Mac its turn
  ansible.builtin.include_tasks: mac_turn.yml
  when: __p2p_mac_turn.name is defined
