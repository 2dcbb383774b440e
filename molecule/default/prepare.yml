# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Describe the new cluster
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    network: "{{ p2p_pinned_seeds[0].address | regex_replace('[0-9]+:[0-9]+$', '') }}"
    settings:
      orchestrator_repository: git://{{ network }}2/ringrift
      orchestrator_cluster_token: "{{ lookup('ansible.builtin.password', '/dev/null', chars=['hexdigits'], length=48) }}"
  tasks:
    - name: Set the repository, which no node knows yet, and a token
      ansible.builtin.copy:
        dest: "{{ p2p_hosts_file | dirname }}/group_vars/all/95-scenario.yml"
        content: "{{ settings | to_nice_yaml(explicit_start=true) }}"
        mode: "0600"

    - name: Name the leader, which a new cluster needs
      ansible.builtin.lineinfile:
        path: "{{ p2p_hosts_file }}"
        line: "preferred_leader: hetzner-cpu1"
        insertbefore: "^p2p_voters:"
