# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Not set here, and told from the node, the hosts file and the provider's role, in this order, where nobody sets them:
# orchestrator_user, orchestrator_path, orchestrator_port, orchestrator_python,
# orchestrator_service_manager, orchestrator_on_start_hooks, orchestrator_hosts_content. What the node's own unit says stays where nobody sets
# orchestrator_restart_seconds, orchestrator_stop_seconds, orchestrator_sandbox, orchestrator_consensus or orchestrator_autostart.

# What an empty machine gets instead of the other nodes' code, and what an update checks out.
orchestrator_repository: ""
orchestrator_revision: ""
# The node's interpreter must satisfy what an update adds to these files or changes in them. [] turns the check off.
orchestrator_requirements_files: [requirements.txt]

# The operator's own, beside what is planned.
orchestrator_extra_args: []
orchestrator_environment: {}

# A token is on all nodes or on none.
orchestrator_cluster_token: ""

orchestrator_keep_generations: 5
# Whether nftables lets the cluster's members alone reach the orchestrator's port, and who else may: addresses, networks.
orchestrator_firewall: false
orchestrator_firewall_sources: []
orchestrator_hang_seconds: 180
orchestrator_remote_healers: false
orchestrator_stale_lock_paths: []
# Whether a node that was forced to be leader, and is not the preferred one, is made to forget it, under the guard.
orchestrator_reset_leader: false
# Whether the orchestrator is restarted where that is needed.
orchestrator_restart: true
# Whether what else manages the orchestrator is disabled for good, instead of for the run.
orchestrator_disable_rivals: null
