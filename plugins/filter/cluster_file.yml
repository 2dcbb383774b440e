# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cluster_file
  short_description: Parse a distributed_hosts.yaml
  version_added: 1.0.0
  deprecated:
    removed_in: 2.0.0
    why: Only playbooks from the first release need it.
    alternative: Use the playbooks of the collection, or the stages of its role p2p.
  author:
    - RingRift P2P contributors (@ringrift)
  description:
    - Parses and validates the whole file. If anything is wrong, one error lists all faults with their keys and lines.
  positional: source, providers
  options:
    _input:
      description: "Text of the file."
      type: str
      required: true
    source:
      description: "Path of the file, for messages."
      type: str
      required: true
    providers:
      description: "Name patterns of further providers."
      type: dict

EXAMPLES: |
  - name: Parse a distributed_hosts.yaml
    ansible.builtin.set_fact:
      cluster: "{{ lookup('ansible.builtin.file', p2p_hosts_file, rstrip=false) | ringrift.p2p.cluster_file(p2p_hosts_file) }}"

RETURN:
  _value:
    description: The cluster, as described in C(plugins/plugin_utils/_hosts_file/_parser.py).
    type: dict
