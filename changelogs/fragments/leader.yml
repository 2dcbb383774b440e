# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``stabilize -e p2p_leader=<node>`` replaces a dead leader, or hands leadership back to an unmanaged one such as a Mac. It sets
    ``preferred_leader``, restarts only the new and the former leader, and verifies the result.
  - >-
    The new finding ``LEADER_DOWN`` reports a dead preferred leader and proposes a replacement. ``LEADER_UNMANAGED`` prints the commands for
    a Mac that acts as a second leader.
  - "``REMOTE_HEALER`` lists all three healers of RingRift's orchestrator, each with its off switch if it has one."
  - "``hosts_file`` has the new option ``preferred_leader``, and ``cluster_health`` the new option ``leader``."
bugfixes:
  - "Raft is now also switched off if the preferred leader is an unmanaged machine. That machine is no longer blamed with ``LEADER_ASTRAY``."
  - >-
    While an unmanaged preferred leader leads, declared coordinators lose ``RINGRIFT_IS_COORDINATOR``, which made them a second leader.
    While it is down, the node that leads instead keeps the variable.
  - "A node that you name as ``preferred_leader`` now gets the hosts file and restarts first. Other nodes are no longer restarted for that change."
  - "A run no longer waits for a leader or for quorum if it has no step that could bring them about. It says so before it starts."
  - "A leader that has just died is no longer reported as connected."
  - >-
    PySyncObj and PyTorch are found if the orchestrator was started with a relative path to its interpreter, or if they are installed in
    ``~/.local``.
  - "With ``--limit``, voters are counted as they are without it, and a voter that does not respond is not chosen as a relay."
