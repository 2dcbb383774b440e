# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Every earlier release has set up a part of the cluster (see history.py), and two runs were killed. Today's release changes nothing, and skips the nodes
# of the first releases until their upgrade step. Trainings survive the first restart. An uninstall or a rollback brings back what the operator had.
provisioner:
  env:
    LAB_FIELD_VERSION: earlier
    LAB_FIELD_KIND: "1"
    LAB_FIELD_HUNG: ""
    # The first releases skip a node that reports a job too many, and then wait minutes for it.
    LAB_FIELD_PHANTOMS: "0"
    LAB_NODES: >-
      hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb hetzner-cpu3 vultr-a100-40gb nebius-h100-3 nebius-h100-1 nebius-l40s-1
      vast-30274241 vast-30274242 vast-29128352 vast-29129151 lambda-gh200-1 lambda-gh200-2 lambda-gh200-5 lambda-gh200-3
      lambda-gh200-10 lambda-gh200-11 lambda-gh200-8 lambda-gh200-9 runpod-a100-1
    LAB_FIELD_JOBS: lambda-gh200-1:training=1
    LAB_FIELD_SCALE: "0.05"
    # Nodes don't take each other's hosts file, so that each has what a release or the operator has written. A restored file is dated 2000.
    LAB_FIELD_NEWER_SECONDS: "10000000000"
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - prepare
    - verify
    - destroy
