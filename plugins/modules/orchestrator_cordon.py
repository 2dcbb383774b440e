#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_cordon
short_description: "Private: keep a worker from claiming new work"
version_added: 2.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Starts or ends a sleeping process that RingRift takes for a training. Running jobs are not affected.
  - The process ends by itself after 15 minutes. Each call with V(present) renews it.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing.
options:
  state:
    description: Whether the node is cordoned.
    type: str
    choices: [present, absent]
    required: true
"""

EXAMPLES = r"""
- name: Keep the node from claiming new work
  ringrift.p2p.orchestrator_cordon:
    state: present
"""

RETURN = r"""
msg:
  description: Why the cordon could not be changed.
  returned: failure
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._service import cordon

ARGUMENTS = {"state": {"type": "str", "choices": ["present", "absent"], "required": True}}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = cordon.run(module.params, module.check_mode)
    (module.fail_json if result.get("failed") else module.exit_json)(**result)


if __name__ == "__main__":
    main()
