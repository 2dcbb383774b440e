# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: controller_setup
short_description: "Step of the playbooks: create the settings file, or remove the scheduled check"
version_added: 1.7.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - For C(setup), creates C(group_vars/p2p.yml) beside the inventory. It never edits a file that exists.
  - Finds out whether this controller has a webhook and a scheduled check.
  - For C(uninstall), removes the scheduled check once the collection is gone from all nodes.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. The scheduled check.
options: {}
"""

EXAMPLES = r"""
- name: Create the settings file
  ringrift.p2p.controller_setup:
"""

RETURN = r"""
notes:
  description: Which nodes keep the collection, and why the scheduled check stays.
  type: list
  elements: str
  returned: for C(uninstall)
"""
