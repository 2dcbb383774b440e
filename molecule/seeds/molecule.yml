# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Seeds: three voters of three providers, a machine whose public address is no longer its own, and a rented container outside the overlay. Then the
# firewall closes the public port to strangers. The first run also repairs a worker's `.env.local`.
provisioner:
  env:
    LAB_FIELD_VERSION: earlier
    # Later versions ignore the coordinator variable in .env.local, so no run would disable it.
    LAB_FIELD_DATE: "2026-01-20"
    LAB_NODES: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb hetzner-cpu3 vast-30274241
    LAB_FIELD_TWO_MANAGERS: ""
