# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# From bare nodes to a cluster: the least that can elect (three voters with systemd), and a rented container without it.
# Then its secrets are rotated, and its ports are closed to strangers.
provisioner:
  env:
    LAB_NODES: hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 vast-30274241
