# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Updates. Three voters and a node with jobs run the git checkout that they had; one node gets a revision of a git repository, a rented container a
# folder of the controller. The tests move all to the next revision, go back, and see refused what lacks packages or would leave changes behind.
provisioner:
  env:
    LAB_FIELD_VERSION: earlier
    LAB_FIELD_KIND: "1"
    LAB_FIELD_COORDINATORS: hetzner-cpu1 nebius-backbone-1
    # What a slow stop and slow heartbeats ask for is the business of the scenario field.
    LAB_FIELD_SCALE: "0.02"
    # A node that adopts a peer's hosts file replaces the link to the shared one, at a time that depends on the machine's speed.
    LAB_FIELD_NEWER_SECONDS: "10000000000"
    LAB_FIELD_JOBS: nebius-l40s-1:training=1,selfplay=1
    LAB_NODES: hetzner-cpu1 hetzner-cpu2 nebius-backbone-1 nebius-l40s-1 vultr-a100-40gb runpod-a100-1
