# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_step
short_description: "Private: work on a node"
version_added: 2.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Carries out a part of the work that M(ringrift.p2p.judge) has planned for the node, with the modules that run
    there. With C(-v), prints each call.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. The same as the modules that it runs. Only V(restart) and V(revert) stop an orchestrator,
    with M(ringrift.p2p.orchestrator_service).
options:
  step:
    description:
      - V(make_ready) pauses watchdogs, starts the Tailscale daemon, and fetches the code that the new files need.
      - V(write) writes the node's generation, or stages it for the restart.
      - V(record_locks) adds the result of M(ringrift.p2p.stale_locks) to the node's outcome.
      - After one of these three has failed, the others do nothing.
      - V(restart) restarts the node or rolls it back, after checking quorum and jobs.
      - V(confirm) checks that the process which the run has started is still up.
      - V(revert) rolls back a change with which a node has not stayed up.
      - V(install) installs RingRift on an empty machine, with M(ringrift.p2p.orchestrator_install).
      - V(build) builds the environment for an update, with M(ringrift.p2p.orchestrator_checkout).
      - V(await_jobs) checks the node's jobs once, and starts a run on the node if they have finished.
      - The steps whose names end with C(_training) work on a declared training, with M(ringrift.p2p.training).
      - V(save_networks) copies the files with which each of its training loops continues to the controller.
      - V(download_models) copies the node's missing models to the controller, and V(upload_models) on to the leader.
    type: str
    choices:
      [make_ready, write, record_locks, restart, confirm, revert, install, build, await_jobs, save_networks,
       download_models, upload_models, install_training, stop_training, prove_training, hand_over_training,
       start_training, release_training]
    required: true
"""

EXAMPLES = r"""
- name: Restart the node, or roll it back
  ringrift.p2p.node_step:
    step: restart
  become: true
  register: node_restart
"""

RETURN = r"""
returned:
  description: The node's outcome, which later steps of the run read.
  type: dict
  returned: by the steps that prepare or restart the node
"""
