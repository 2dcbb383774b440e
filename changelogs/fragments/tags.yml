# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "``stabilize`` supports ``--skip-tags restart``, and ``--tags`` with ``locks``, ``seeds``, ``gpu_roles``, ``relays`` and ``restart`` to choose repairs."
