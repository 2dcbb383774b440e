# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: begin
short_description: "Step of the playbooks: begin a run"
version_added: 1.1.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Reads the hosts file, the C(p2p_*) settings and, if there is one, the plan that the run follows. If any of them
    is invalid, it fails and lists all validation errors at once.
  - Returns the parameters with which the nodes are probed. Later steps read this result.
  - Runs on the controller, once for all hosts.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing; it only reads.
options: {}
"""

EXAMPLES = r"""
- name: Begin the run
  ringrift.p2p.begin:
  run_once: true
  register: p2p_begun
"""

RETURN = r"""
request:
  description: What the run is asked to do, which is its C(task), its C(nodes) and its parameters.
  type: dict
  returned: success
scope:
  description: The nodes that this run may change.
  type: list
  elements: str
  returned: success
expected:
  description: The nodes that belong to the cluster.
  type: list
  elements: str
  returned: success
files:
  description: Paths of files that every node reports on.
  type: list
  elements: str
  returned: success
candidates:
  description: Addresses that every node tries to reach.
  type: list
  elements: str
  returned: success
voters:
  description: The voters of the cluster, by name.
  type: list
  elements: str
  returned: success
voters_outside:
  description: Names of voters that the run may not change. They still vote.
  type: list
  elements: str
  returned: success
settings:
  description: The active settings.
  type: dict
  returned: success
run:
  description: The C(id) of the run, its start (C(started)), its C(user) and its C(controller).
  type: dict
  returned: success
"""
