# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# One run with default settings makes a cluster whole that runs RingRift's own software, or what stands in for it here: a leader of Raft beside the
# coordinator, a worker that can never start, trainings that must live on, and nodes with a stale lock or no usable seed. The tests are the
# story, in order: preview, run, run again, a new machine, two voters gone for good, everything taken back.
provisioner:
  env:
    RINGRIFT_CLUSTER_AUTH_TOKEN_FILE: ${MOLECULE_PROJECT_DIRECTORY}/.work/lab${RINGRIFT_LAB}/cluster_auth_token
    LAB_FIELD_SCALE: "0.03"
    LAB_NODES: >-
      hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 nebius-h100-3 vultr-a100-20gb
      nebius-h100-1 lambda-gh200-1 lambda-gh200-5 lambda-gh200-9 vast-30274241
    LAB_FIELD_RAFT: "1"
    LAB_FIELD_COORDINATORS: hetzner-cpu1
    LAB_FIELD_NEVER_STARTS: lambda-gh200-1
    LAB_FIELD_JOBS: nebius-h100-1:training=1
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - verify
    - destroy
