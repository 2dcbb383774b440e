# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A check notices work that stands still, crashes and stalls. A change that makes nodes crash is rolled back.
major_changes:
  - >-
    Output - a diagnosis fits on one screen, and ends with the verdict and ``next``. The playbook ``status`` lists the nodes.
  - >-
    Work - ``NO_WORK``, ``WORK_STUCK`` and ``RECURRING_ERROR`` report idle GPUs, stuck work and repeated errors.
  - >-
    Scheduled checks - the playbook ``schedule`` installs the check, and ``p2p_heartbeat_url`` pings a dead man's switch.
  - >-
    Restarts - a run confirms that restarted nodes stay up (``p2p_soak``). A crash no longer starts settings that have never run.
  - >-
    Maintenance - ``/etc/ringrift/maintenance`` now keeps the orchestrator from being started. It only suspended hang detection before.
minor_changes:
  - >-
    The playbook ``fetch_hosts_file`` and the settings ``p2p_force_restart``, ``p2p_use_tags`` and ``orchestrator_remote_healers`` are new.
    Repairs are faster.
security_fixes:
  - >-
    A check no longer runs code from the folders in an orchestrator's ``PYTHONPATH``, which could make a local user root.
  - >-
    A local user's process on the orchestrator's port no longer gets the token.
bugfixes:
  - >-
    Leaders - every change of leader has the same checks, so an edit of ``preferred_leader`` or the rollback of a failover no longer ends
    with two leaders.
  - >-
    Hosts file - a repair no longer gives a node an outdated file, which then spread to all nodes.
  - >-
    Keeper - ``systemctl stop`` and ``restart`` work after ``protect``, and a slow start is no longer taken for a hang.
  - >-
    Rollback - it undoes exactly the requested runs, and skips a node that would become a second leader.
  - >-
    Updates - only packages that an update adds or changes can block it.
