# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Release 3.0.0 deploys code from the controller to an empty machine and beside a checkout. Today's runs skip both nodes and can roll them back.
# The printed upgrade step gives them git checkouts, and keeps their data.
provisioner:
  env:
    LAB_FIELD_VERSION: earlier
    LAB_FIELD_KIND: "1"
    LAB_FIELD_SCALE: "0.02"
    LAB_NODES: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb nebius-h100-1 lambda-gh200-1
    LAB_EMPTY: lambda-gh200-1
scenario:
  test_sequence:
    - destroy
    - create
    - verify
    - destroy
