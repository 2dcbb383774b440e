# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - The plan lists the nodes whose jobs delay a restart under ``later``, and each result that an urgent restart gives up under ``at risk``.
    ``report.json`` has the same in ``work.delayed``, ``work.at_risk`` and ``work.lost``.
  - A run that waits for a job says which one, and gives no estimate.
  - orchestrator_service - add the options ``urgent`` and ``assumed_jobs``, and the results ``awaited_jobs`` and ``lost_jobs``.
bugfixes:
  - Under the keeper, a planned restart now waits until a training has ended and its model is handed over, or skips the node. The training used
    to survive, but its model did not reach the leader. A failover, a rollback and the repair of a broken node still go ahead.
  - A gauntlet runs inside the orchestrator, and now delays a planned restart like any other job.
  - The plan only says that no training is at risk if that is true. With ``p2p_busy_wait=0``, a preview shows the nodes that would be skipped.
  - A job in tmux or screen counts as at risk if a start of the orchestrator would kill its session. Other jobs of users delay nothing.
  - If the first node of an update may be skipped for its jobs, the next one also restarts alone.
  - A test or another program with ``p2p_orchestrator`` in its command line no longer counts as the Mac's orchestrator, or blocks a failover.
  - A gauntlet that runs for over an hour, and a job in tmux, count as work in the diagnosis.
