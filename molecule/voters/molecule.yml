# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# RingRift's voters read their list when they start, so a change of the list restarts them under the guard.
provisioner:
  env:
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: >-
      hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 nebius-h100-3 vultr-a100-20gb
      hetzner-cpu3 vultr-a100-40gb
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - converge
    - verify
    - destroy
