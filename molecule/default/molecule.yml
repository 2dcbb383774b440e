# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# From empty machines to a cluster: three voters with systemd, and a rented container without it.
provisioner:
  env:
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: &nodes hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 vast-30274241
    LAB_EMPTY: *nodes
