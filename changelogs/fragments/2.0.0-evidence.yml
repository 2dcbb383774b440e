# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - A member without an orchestrator counts as disconnected, and alerts. Only maintenance takes a node out of the count.
minor_changes:
  - The verdict is ``partial`` while a GPU is idle although work waits, unless a recent check has seen it working.
bugfixes:
  - Time without a check no longer confirms a problem, adds to the length of an outage, or counts against the worked GPU hours.
  - The daily message no longer says to watch a fault that a run has fixed.
  - A leader that has recovered from a crash loop is no longer reported as crashing.
  - Control characters in a node's paths and names are escaped in printed commands.
