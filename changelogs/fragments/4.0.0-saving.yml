# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - A training loop is saved as a complete set in ``<series>/continue``, with the data of its training window, its command line and its commit.
    Existing series become complete at the next scheduled check. New networks are named after the time of their arrival.
  - Checks find work folders on the disk and in a unit's settings, and ``uninstall.yml`` saves them.
  - "``NOT SAVED`` stays while a node is unreachable, and the result names the last saved set of a dead or retired machine."
  - "``schedule.yml`` works without a chat, and ``next`` offers it while a training loop runs."
  - Each iteration that a loop gives up is reported with its stage and error. A failed export or training alerts, and so do two in a row.
  - "``TRAINING_LOOP.ended`` now alerts, also for a loop that loses its folder or starts again from its first iteration."
  - A check watches the disk of a loop's work folder, and does not count a loop without GPU memory as a working GPU.
bugfixes:
  - An empty or truncated network no longer counts as a copy, and a copy that is damaged on the controller is fetched again.
  - An unfinished copy of a loop continues at the next check, and a slow node no longer takes the time of the others.
  - A unit of the training loop that fails to start no longer counts as running.
  - Runs no longer change ``core.abbrev`` under a running training loop, whose next restart would lose its iteration.
