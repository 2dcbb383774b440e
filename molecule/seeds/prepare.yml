# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Have two seeds die
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    lab: ["python3", "{{ lookup('ansible.builtin.env', 'LAB') }}"]
    network: "{{ p2p_pinned_seeds[0].address | regex_replace('[0-9]+:[0-9]+$', '') }}"
  tasks:
    - name: Give a machine another public address in the hosts file than it has
      ringrift.p2p.hosts_file:
        path: "{{ p2p_hosts_file }}"
        edits:
          hetzner-cpu3: {p2p_public_host: "{{ network }}250"}
        backup: false

    - name: Pin a seed that nobody answers for
      ansible.builtin.copy:
        dest: "{{ p2p_hosts_file | dirname }}/group_vars/all/95-scenario.yml"
        content: "{{ {'p2p_pinned_seeds': [{'address': network ~ '251:8770', 'node': none}] + p2p_pinned_seeds} | to_nice_yaml(explicit_start=true) }}"
        mode: "0644"

    - name: Have every node get its seeds
      ansible.builtin.import_tasks: ../shared/tasks/change_setting.yml

    - name: Wait until those are connected that can be dialled
      ansible.builtin.command:
        argv: "{{ lab + ['status', '--wait', '4'] }}"
      changed_when: false

- name: Give a worker the coordinator's settings
  hosts: hetzner-cpu3
  gather_facts: false
  tasks:
    - name: Write its .env.local
      ansible.builtin.copy:
        dest: /root/ringrift/ai-service/.env.local
        content: "RINGRIFT_IS_COORDINATOR=true\nRINGRIFT_LOG_LEVEL=INFO\n"
        mode: "0644"
