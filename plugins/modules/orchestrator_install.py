#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_install
short_description: "Private: install RingRift on an empty machine"
version_added: 2.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - It clones the repository, builds a virtual environment and checks it, as the orchestrator's user.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
attributes:
  check_mode:
    support: none
    details:
      - A preview predicts the installation from the check of the node.
notes:
  - When to use it. Never directly; the roles call it.
  - What it may destroy. An unfinished environment that it has created. It refuses any other one, and unknown files.
options:
  installation:
    description: What the run has planned for this node.
    type: dict
    required: true
  credential:
    description: The C(user:password) or the token for the repository. It is stored in a file that only the user reads.
    type: str
  only_clones:
    description: Stop after the clone, so that the run can show its progress. The next call continues.
    type: bool
    default: false
    version_added: 4.0.0
"""

EXAMPLES = r"""
- name: Install RingRift
  ringrift.p2p.orchestrator_install:
    installation: "{{ planned_installation }}"
"""

RETURN = r"""
cause:
  description: What has made the installation fail, such as V(disk) or V(python).
  returned: failure
  type: str
done:
  description: What was installed.
  returned: changed
  type: list
  elements: str
done_kinds:
  description: The kind of each entry of RV(done).
  returned: with RV(done)
  type: list
  elements: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._release import new_checkout

ARGUMENTS = {
    "installation": {"type": "dict", "required": True},
    "credential": {"type": "str", "no_log": True},
    "only_clones": {"type": "bool", "default": False},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS)
    result = new_checkout.run(**module.params)
    (module.fail_json if result.get("failed") else module.exit_json)(**result)


if __name__ == "__main__":
    main()
