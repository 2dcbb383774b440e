# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

DOCUMENTATION = r"""
module: check_schedule
short_description: "Step of the playbooks: install the scheduled check"
version_added: 1.5.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
  - Installs the launchd agent or the cron line that runs C(diagnose) with this Ansible, folder and inventory.
  - It first runs that command once in the scheduler's environment, which sends a message. If the command
    reaches no node or can't send, the task fails with the reason and changes nothing.
    Check mode skips this trial.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. The previous agent or cron line. Your own cron line for the same check is commented out.
options:
  remove:
    description: Remove the check, whatever C(p2p_check_interval) is.
    type: bool
    default: false
    version_added: 1.7.0
"""

EXAMPLES = r"""
- name: Install the scheduled check
  ringrift.p2p.check_schedule:
  run_once: true
"""

RETURN = r"""
lines:
  description: What the playbook prints.
  type: list
  elements: str
  returned: always
"""
