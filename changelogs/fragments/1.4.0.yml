# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Nodes recover from crashes and hangs by themselves, and one command replaces a dead leader.
major_changes:
  - >-
    Protection - the playbook ``protect`` installs the keeper on healthy nodes, without a restart.
  - >-
    Leaders - ``p2p_leader`` replaces a dead leader, or hands leadership back to a Mac.
  - >-
    Tags - ``--tags`` and ``--skip-tags`` choose repairs.
bugfixes:
  - >-
    Restarts - pausing a watchdog no longer stops a healthy orchestrator or a job, and a node whose restart fails gets its previous
    orchestrator back.
  - >-
    Diagnosis - what could not be checked is reported as unknown, not as down. A check that fails sends an alert.
  - >-
    Controller - runs work on macOS with many nodes, and with any locale.
