# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cluster_plan
  short_description: Plan seeds, relays and edits of the hosts file
  version_added: 1.0.0
  deprecated:
    removed_in: 2.0.0
    why: Only playbooks from the first release need it.
    alternative: Use the playbooks of the collection, or the stages of its role p2p.
  author:
    - RingRift P2P contributors (@ringrift)
  description:
    - The same input always gives the same plan, and a small change of the input only changes little.
  positional: observations, settings
  options:
    _input:
      description: "The cluster, as returned by P(ringrift.p2p.cluster_file#filter)."
      type: dict
      required: true
    observations:
      description: "Observations of M(ringrift.p2p.node_info), by node."
      type: dict
    settings:
      description: "Pinned seeds and limits."
      type: dict

EXAMPLES: |
  - name: Plan seeds, relays and edits of the hosts file
    ansible.builtin.set_fact:
      plan: "{{ cluster | ringrift.p2p.cluster_plan(observations, settings) }}"

RETURN:
  _value:
    description: The plan, as described in C(plugins/plugin_utils/_plan/_types.py).
    type: dict
