# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - orchestrator_service - add the options ``watchdogs``, ``end_duplicates``, ``unless_responding``, ``restore`` and
    ``on_failure``. A restart and its fallback are now one call on the node, so they survive a lost SSH connection.
  - A supervisor that runs the orchestrator, such as ``p2p_supervisor.py`` or a shell loop, is replaced during that
    node's restart. A rollback starts it again with its original interpreter, user and environment.
bugfixes:
  - Watchdogs are no longer terminated on all nodes at once, which stopped their orchestrators and jobs. They are
    suspended one node at a time, after the quorum guard and the job check. ``rival_managers`` skips a watchdog on which
    an orchestrator or a job depends, and lists it in ``deferred``.
  - A node whose restart fails always runs its previous orchestrator again, even if that was started by hand or
    ``systemctl`` fails. ``undo.pyz`` no longer stops a node that it can't restore.
  - A slow ``systemctl`` no longer makes a run overwrite the node's own unit. A node is skipped if it is unknown how its
    orchestrator runs.
  - Voters that respond late restart one at a time, and a hung node that has recovered is not restarted.
  - A power cut can no longer leave a release with empty files, or a unit without the programs that it starts.
  - Reports list killed jobs, edited source files and the evidence of nodes that started early. They only say
    ``rolled back`` if the previous orchestrator runs again.
