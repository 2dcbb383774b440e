# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The new playbook ``ringrift.p2p.protect``, or ``p2p_protect=true``, lets healthy nodes recover from crashes and hangs
    without restarting them. Reports count the protected nodes, and the summary line ends with ``protected=``.
  - The keeper restarts an orchestrator that has not responded for ``orchestrator_hang_seconds``, and saves what shows the
    cause. It waits while another orchestrator holds the port, and runs the lock guard before every start.
  - Trainings under the keeper survive ``systemctl restart`` and ``systemctl stop``, and the unit is excluded from
    ``needrestart``.
