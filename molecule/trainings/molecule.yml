# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A declared training starts on a machine with systemd, survives an update, a reboot and a failed move, and continues in a container without
# Tailscale once its machine is destroyed.
provisioner:
  env:
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: &nodes hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb lambda-gh200-1
    LAB_EMPTY: *nodes
scenario:
  test_sequence:
    - destroy
    - create
    - verify
    - destroy
