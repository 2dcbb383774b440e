# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - A member without an orchestrator counts as disconnected, and alerts. Only maintenance takes a node out of the count.
  - A repair fails while a GPU node can't connect to the leader's port (``NO_WORK.leader_unreachable``). Give the node a route to the leader,
    or put it into maintenance.
  - In the result of ``node_info``, ``results`` replaces ``failed`` and ``last_failed_age`` of each type of work. Count its entries that have an ``error``.
minor_changes:
  - Work alerts once half of it fails, by type, node and board, even if some of it succeeds (``WORK_STUCK.fails_on_node``,
    ``WORK_STUCK.board_fails``, ``WORK_STUCK.no_data``).
  - A self-play job that has saved no games for six hours counts as hung, and a node alerts once half of its self-play jobs hang.
  - An alert quotes the last lines of a failed job, with the file and line of its traceback. Its command searches the log for that entry.
  - The module ``node_info`` has the option ``leaders``.
  - The verdict is ``partial`` while a GPU is idle although work waits, unless a recent check has seen it working.
bugfixes:
  - Time without a check no longer confirms a problem, adds to the length of an outage, or counts against the worked GPU hours.
  - The daily message no longer says to watch a fault that a run has fixed.
  - A leader that has recovered from a crash loop is no longer reported as crashing.
  - Control characters in a node's paths and names are escaped in printed commands.
  - The playbook ``protect.yml`` no longer says that it is done while nodes that need a repair, or can't be reached, are unprotected.
