# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - An alert has the node, the cause, since when, the evidence, and a command that changes nothing. It is sent once a problem has lasted.
    Briefer episodes go into the daily message, which also gives the GPU hours that were worked and lost, and each lasting medium finding.
minor_changes:
  - The HTML report shows each node's week, instead of the chart of 30 runs.
  - A disk is reported from 70 percent, with the sizes of its logs, games and checkpoints.
bugfixes:
  - A node that has gone down and returned three times no longer stays down without an alert.
  - A mute with an error is ignored with a warning. It used to stop all checks and repairs.
