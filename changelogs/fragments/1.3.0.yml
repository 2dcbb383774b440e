# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A busy cluster is no longer mistaken for a broken one. Checks cover GPUs, and can send alerts.
major_changes:
  - >-
    Alerts - ``p2p_notify`` sends a message to Slack, Mattermost or Discord.
  - >-
    Containers - RingRift's software keeps its original command, and trainings survive restarts.
  - >-
    Undo - ``rollback -e p2p_run=0`` undoes all runs, and ``/etc/ringrift/undo.pyz`` restores a node without a controller.
security_fixes:
  - >-
    The rules of ``orchestrator_firewall`` did not load with nft 1.1.2 or later, which left the ports open.
bugfixes:
  - >-
    Restarts - working nodes are no longer restarted because they respond late.
  - >-
    Token - a run without ``orchestrator_cluster_token`` no longer removes the token that an earlier run has set.
