# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The providers' roles alone, without any of the playbooks, install an empty machine of each provider and repair a node that is down.
provisioner:
  env:
    RINGRIFT_CLUSTER_AUTH_TOKEN_FILE: ${MOLECULE_PROJECT_DIRECTORY}/.work/lab${RINGRIFT_LAB}/cluster_auth_token
    LAB_NODES: >-
      hetzner-cpu1 nebius-backbone-1 vultr-a100-20gb lambda-gh200-5
      hetzner-cpu3 nebius-h100-1 vultr-a100-40gb lambda-gh200-1 vast-30274241 runpod-a100-1
    LAB_EMPTY: hetzner-cpu3 nebius-h100-1 vultr-a100-40gb lambda-gh200-1 vast-30274241 runpod-a100-1
    # Nodes don't take each other's hosts file, so that each has what a role or the operator has written.
    LAB_FIELD_NEWER_SECONDS: "10000000000"
  playbooks:
    converge: converge.yml
