# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# An operator's playbook that chooses its hosts with -e p2p_hosts=<pattern>.
- name: Apply a provider's role
  hosts: "{{ p2p_hosts | default('p2p') }}"
  gather_facts: false
  roles:
    - ringrift.p2p.hetzner
