# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: await_jobs
short_description: "Step of the playbooks: wait for a node's jobs, and continue the task there"
version_added: 1.7.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Checks once whether the node still has a job that a restart would harm. The task repeats that.
  - When the node is free, repeats the operator's command for it, as a run of its own.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. What that run may.
options: {}
"""

EXAMPLES = r"""
- name: Wait for a node's jobs, and continue the task there
  ringrift.p2p.await_jobs:
"""

RETURN = r"""
finished:
  description: The node has had its run, or the wait is over.
  type: bool
  returned: always
"""
