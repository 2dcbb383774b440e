# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One empty container, one entry and one command: the finished training's network arrives on the controller without a cluster.
provisioner:
  env:
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: &nodes vast-29129151
    LAB_EMPTY: *nodes

scenario:
  test_sequence:
    - destroy
    - create
    - verify
    - destroy
