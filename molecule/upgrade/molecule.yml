# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The latest release repairs and protects a cluster, mostly under systemd. Today's code then restarts nothing, and can undo those runs.
# Its training on a single machine, and its scheduled check, continue.
# The scenario `releases` has the nodes of all earlier releases.
provisioner:
  env:
    LAB_FIELD_VERSION: earlier
    LAB_NODES: hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb nebius-h100-1 lambda-gh200-5 vast-30274241
    LAB_FIELD_JOBS: nebius-h100-1:training=1
    # Nodes don't take each other's hosts file, so that each has what a run or the operator has written.
    LAB_FIELD_NEWER_SECONDS: "10000000000"
scenario:
  test_sequence:
    - destroy
    - create
    - verify
    - destroy
