# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  The collection runs the trainings that you declare, saves what each needs to continue, and continues it on the next machine. The set-up closes
  RingRift's public ports, and an update brings its packages. Runs no longer deploy code from the controller. Before you upgrade, read
  ``docs/reference/upgrading.md``.
minor_changes:
  - The manual leads from rented machines to a saved training. The upgrade steps for releases before 3.0.0 are in this changelog.
