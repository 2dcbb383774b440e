# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A cluster that runs its own orchestrator, or what stands in for it here, is repaired one provider at a time: prepare goes through the steps up to the
# voters, converge repairs these, idempotence runs again. Every provider starts it in its own way,
# three voters are three leaders, and one node each has a stale claim, public seeds, only the built-in seeds, two managers, and a hang under a unit of
# another name. Jobs run, and loops are blocked for seconds.
provisioner:
  env:
    LAB_FIELD_KIND: "1"
    LAB_FIELD_HUNG: vultr-a100-40gb
    LAB_FIELD_COORDINATORS: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb
    LAB_NODES: >-
      hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb hetzner-cpu3 vultr-a100-40gb lambda-gh200-5 lambda-gh200-9
      vast-30274241 runpod-a100-1
    # In the field's seconds, of which a twentieth pass. One node really takes 15 s to stop, as there.
    LAB_FIELD_SCALE: "0.05"
    LAB_FIELD_BLOCK_SECONDS: "100"
    LAB_FIELD_STOP_SECONDS: "40 runpod-a100-1:300"
    LAB_FIELD_JOBS: >-
      nebius-backbone-1:selfplay=1 vultr-a100-40gb:training=1,selfplay=1 lambda-gh200-9:training=1 vast-30274241:training=1
      runpod-a100-1:selfplay=1
