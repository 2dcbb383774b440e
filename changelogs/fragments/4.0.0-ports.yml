# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - The set-up keeps the orchestrator from starting SWIM, whose port has no password. With a planned leader, it also switches Raft off on every node.
    A check reports each port of RingRift that stays open outside Tailscale as ``PORT_PUBLIC``. After the upgrade, run ``setup.yml`` again.
breaking_changes:
  - To keep SWIM or Raft, set ``RINGRIFT_SWIM_ENABLED`` or ``RINGRIFT_RAFT_ENABLED`` to ``true`` in ``orchestrator_environment``.
  - With ``orchestrator_consensus`` set to ``raft`` or ``hybrid``, no run switches Raft off. Unset it to have ``RAFT_ELECTS`` repaired.
  - A run skips a node of today's RingRift on which it would switch ``orchestrator_firewall`` on, because that closes no port there. Remove the setting.
  - A cluster with ``PORT_PUBLIC`` is ``degraded``. Run ``setup.yml``, or mute the finding.
minor_changes:
  - After the set-up, a Mac that starts after a failover waits instead of becoming a second leader, and a check on it reports ``MAC_WAITING``.
bugfixes:
  - A rollback or a removal is no longer refused because of Raft on machines that a run has installed, or if Raft would have no quorum.
