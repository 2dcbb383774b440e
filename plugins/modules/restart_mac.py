# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: restart_mac
short_description: "Step of the playbooks: restart the orchestrator of the Mac that is the controller"
version_added: 1.7.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Gives the Mac the cluster's hosts file and its role in it, and restarts its launchd agent.
  - For C(update), first fast-forwards the checkout if that is clean and on the requested branch. It undoes
    this if the new code does not import or start.
  - Once it has begun, it finishes even if the run is interrupted. It needs no root, and installs nothing.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks C(restart), C(update) and C(setup) call it.
  - What it may destroy. The Mac's jobs that C(p2p_busy) gives up. It keeps a backup of each file that it replaces.
options: {}
"""

EXAMPLES = r"""
- name: Restart the Mac
  ringrift.p2p.restart_mac:
"""

RETURN = r"""
done:
  description: What it has changed, or would change in check mode.
  type: list
  elements: str
  returned: unless the hosts file could not be read
"""
