# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Runs start faster, because Python caches the bytecode of the controller's code in ``__pycache__``.
  - An idle run on a large cluster, and a scheduled check that saves a training loop, take less CPU time on the controller.
