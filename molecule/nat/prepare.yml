# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Say which nodes serve as relays
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    lab: ["python3", "{{ lookup('ansible.builtin.env', 'LAB') }}"]
  tasks:
    # The orchestrator takes any node for a relay that does not refuse; here three serve, and no others.
    - name: Declare three relays of three providers
      ringrift.p2p.hosts_file:
        path: "{{ p2p_hosts_file }}"
        edits:
          hetzner-cpu1: {relay_capable: false}
          vultr-a100-20gb: {relay_capable: false}
          vultr-a100-40gb: {relay_capable: true}
        backup: false

    - name: Have every node get that hosts file, and the guard of its locks
      ansible.builtin.import_tasks: ../shared/tasks/change_setting.yml

    # That lambda-gh200-9 is behind NAT can be observed only while it runs.
    - name: Wait until those are connected that can be dialled
      ansible.builtin.command:
        argv: "{{ lab + ['status', '--wait', '5'] }}"
      changed_when: false
