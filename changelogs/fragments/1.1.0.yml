# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Runs can be planned, paused and undone. This release removed parts of the interface of 1.0.0 and deleted its backups on nodes, so upgrade
  from 1.0.0 to 1.2.0 or later directly.
major_changes:
  - >-
    Playbooks - ``plan``, ``pause``, ``resume``, ``recover``, ``rotate`` and ``bundle`` are new.
  - >-
    Updates - ``orchestrator_update`` updates the nodes' git checkouts, and ``rollback`` restores the previous revision.
  - >-
    Machines - a run can change the voters, retire a machine (``p2p_gone``), and leave a node in maintenance (``p2p_maintenance``).
breaking_changes:
  - >-
    ``p2p_disk_limit_percent`` is the used share of a disk, ``preferred_leader`` and ``coordinator_nodes`` replace ``p2p_coordinators``, and
    the embedded orchestrator needs a token.
security_fixes:
  - >-
    Secrets no longer reach a node's syslog, root acts in a user's folder with that user's permissions, and the embedded orchestrator signs
    its requests. Its user could become root in a container.
