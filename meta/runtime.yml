# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
requires_ansible: '>=2.16.0'
action_groups:
  # Modules with the option `port`. A playbook can set it for all of them: module_defaults with group/ringrift.p2p.node.
  node:
    - follow_leader
    - node_evidence
    - node_info
    - orchestrator_alive
    - orchestrator_busy
    - orchestrator_service
    - stale_locks
plugin_routing:
  filter:
    adopted_start:
      deprecation: &deprecation
        removal_version: 2.0.0
        warning_text: Use the playbooks of the collection, or the stages of its role p2p.
    cluster_changes:
      deprecation: *deprecation
    cluster_diagnosis:
      deprecation: *deprecation
    cluster_diagnosis_lines:
      deprecation: *deprecation
    cluster_endpoints:
      deprecation: *deprecation
    cluster_events:
      deprecation: *deprecation
    cluster_file:
      deprecation: *deprecation
    cluster_gather:
      deprecation: *deprecation
    cluster_next_wave:
      deprecation: *deprecation
    cluster_plan:
      deprecation: *deprecation
    cluster_report:
      deprecation: *deprecation
    cluster_report_lines:
      deprecation: *deprecation
    cluster_report_markdown:
      deprecation: *deprecation
    cluster_stopped:
      deprecation: *deprecation
    cluster_unreachable:
      deprecation: *deprecation
    cluster_views:
      deprecation: *deprecation
    cluster_waves:
      deprecation: *deprecation
    environment_value:
      deprecation: *deprecation
    hosts_file_edited:
      deprecation: *deprecation
    managed_files:
      deprecation: *deprecation
  lookup:
    orchestrator_release:
      deprecation: *deprecation
    orchestrator_source:
      deprecation: *deprecation
