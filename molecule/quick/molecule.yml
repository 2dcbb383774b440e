# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The main job in minutes, on a cluster of today's RingRift in which each node starts in another way. Three voters are three leaders, and a node behind
# NAT has a stale lock. The tests diagnose, repair, run again and roll back.
provisioner:
  env:
    LAB_FIELD_KIND: "1"
    LAB_FIELD_COORDINATORS: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb
    # What long waits ask for is the business of the scenario field.
    LAB_FIELD_SCALE: "0.02"
    LAB_FIELD_STARTS: nebius-backbone-1:shell_with_files vultr-a100-20gb:by_hand
    # The nodes hand each other their hosts files, with another owner. When that happens depends on the machine's speed.
    LAB_FIELD_NEWER_SECONDS: "10000000000"
    LAB_FIELD_TOKEN: "planted-5ecret"
    LAB_NODES: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb runpod-a100-1 lambda-gh200-2
scenario:
  test_sequence:
    - destroy
    - create
    - verify
    - destroy
