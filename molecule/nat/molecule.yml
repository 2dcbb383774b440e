# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Relays: three voters, three relays (one of them a voter), three nodes that nobody can dial. The tests kill two relays, one after the other.
provisioner:
  env:
    LAB_FIELD_VERSION: earlier
    LAB_NODES: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb hetzner-cpu3 vultr-a100-40gb lambda-gh200-8 lambda-gh200-9 vast-30274241
