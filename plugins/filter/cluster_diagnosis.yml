# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: cluster_diagnosis
  short_description: Find what is wrong with a cluster
  version_added: 1.0.0
  deprecated:
    removed_in: 2.0.0
    why: Only playbooks from the first release need it.
    alternative: Use the playbooks of the collection, or the stages of its role p2p.
  author:
    - RingRift P2P contributors (@ringrift)
  description:
    - Compares the cluster's file, the plan and the observations. C(docs/reference/findings.md) lists the codes.
  positional: plan, observations, settings
  options:
    _input:
      description: "The cluster."
      type: dict
      required: true
    plan:
      description: "The plan."
      type: dict
      required: true
    observations:
      description: "Observations of M(ringrift.p2p.node_info), by node."
      type: dict
      required: true
    settings:
      description: "Scope, targets and limits."
      type: dict

EXAMPLES: |
  - name: Find what is wrong with a cluster
    ansible.builtin.set_fact:
      diagnosis: "{{ cluster | ringrift.p2p.cluster_diagnosis(plan, observations) }}"

RETURN:
  _value:
    description: The findings, the state of the cluster, and the necessary work.
    type: dict
