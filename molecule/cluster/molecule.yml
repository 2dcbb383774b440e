# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The report replayed: 13 of 22 connected, then all.
provisioner:
  env:
    LAB_FIELD_TOKEN: "planted-5ecret"
    LAB_FIELD_SELFPLAY: "1"
    # Cron would start its node in the middle of the comparisons.
    LAB_FIELD_STARTS: runpod-a100-1:on_start
    # Nodes don't take each other's hosts file, so that only a run changes their files.
    LAB_FIELD_NEWER_SECONDS: "10000000000"
