# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: fetch_models
short_description: "Step of the playbooks: copy missing models to the leader's machine"
version_added: 2.0.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Copies the finished models that the leader lacks to C(models/recovered_*) there, and verifies their digests.
  - If the leader is the Mac that runs the playbook, V(download) does all the work.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing. It never overwrites a file.
options:
  step:
    description:
      - V(download) copies a node's models to the controller.
      - V(upload) copies all of these to a managed leader, to which the task must be delegated.
    type: str
    choices: [download, upload]
    required: true
"""

EXAMPLES = r"""
- name: Copy the node's missing models
  ringrift.p2p.fetch_models:
    step: download
"""

RETURN = r"""
copies:
  description: For each model, its C(node) and C(path), the path of its C(copy), and the C(error) if there is none.
  returned: success
  type: list
  elements: dict
staged:
  description: In the same form, the copies on the controller that V(upload) has yet to take to the leader.
  returned: success
  type: list
  elements: dict
"""
