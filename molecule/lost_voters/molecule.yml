# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# What a run concludes, and whether its next step helps: a busy worker answers each question after 7.5 s, and trains; then two of five voters are lost and
# new machines take their names; then three are lost at once. The tests type what the runs name, word by word, and an observer outside watches.
provisioner:
  env:
    RINGRIFT_CLUSTER_AUTH_TOKEN_FILE: ${MOLECULE_PROJECT_DIRECTORY}/.work/lab${RINGRIFT_LAB}/cluster_auth_token
    LAB_NODES: >-
      hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 nebius-h100-3 vultr-a100-20gb
      hetzner-cpu3 nebius-h100-1
    LAB_FIELD_COORDINATORS: hetzner-cpu1
    LAB_FIELD_JOBS: nebius-h100-1:training=1
    LAB_FIELD_LATE_SECONDS: nebius-h100-1:150
scenario:
  test_sequence:
    - destroy
    - syntax
    - create
    - verify
    - destroy
