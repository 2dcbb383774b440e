# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# RingRift's topology with the stand-in: an unmanaged Mac is the preferred leader and one of five voters, and Raft elects a second leader. Each
# other voter gets PySyncObj in a way that the system's Python does not show. The tests run in order: repair, the Mac's death, failover, its return,
# hand-back, rollbacks.
provisioner:
  env:
    LAB_MAC: "1"
    LAB_MAC_REPLACES: nebius-h100-3
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: mac-studio hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 nebius-h100-3 vultr-a100-20gb lambda-gh200-5 vast-30274241
    LAB_FIELD_COORDINATORS: mac-studio
    LAB_FIELD_PYSYNCOBJ: >-
      hetzner-cpu1:venv hetzner-cpu2:user nebius-backbone-1:venv vultr-a100-20gb:user
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - verify
    - destroy
