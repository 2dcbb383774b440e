# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Five rented machines become a cluster of today's RingRift, with a Linux leader. The set-up is refused, interrupted during an installation, finished and
# repeated. Then the cluster trains.
provisioner:
  env:
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: &nodes hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb lambda-gh200-1 runpod-a100-1
    LAB_EMPTY: *nodes
scenario:
  test_sequence:
    - destroy
    - create
    - verify
    - destroy
