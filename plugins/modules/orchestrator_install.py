#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_install
short_description: "Private: prepare and check the installation of RingRift on an empty machine"
version_added: 2.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - It runs before, between and after M(ansible.builtin.git) and M(ansible.builtin.pip), as the orchestrator's user.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
attributes:
  idempotent:
    support: none
    details:
      - The role only calls it on a node whose installation is missing or unfinished.
notes:
  - When to use it. Never directly; the roles call it.
  - What it may destroy. Nothing. It refuses a folder with unknown files, and an environment that it has not created.
options:
  state:
    description:
      - V(begun) marks the installation as unfinished. V(prepared) moves the clone into place, and creates the virtual
        environment. V(finished) checks the result, and removes the mark.
    type: str
    choices: [begun, prepared, finished]
    required: true
  installation:
    description: What the run has planned for this node.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: Check the installation
  ringrift.p2p.orchestrator_install:
    state: finished
    installation: "{{ planned_installation }}"
"""

RETURN = r"""
clone_to:
  description: The folder for git.
  returned: with O(state=begun), unless the checkout already has the commit
  type: str
requirements:
  description: The file for pip.
  returned: with O(state=prepared), if the node gets a virtual environment
  type: str
done:
  description: What was installed, or would be.
  returned: with O(state=finished), and in check mode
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
    "state": {"type": "str", "choices": ["begun", "prepared", "finished"], "required": True},
    "installation": {"type": "dict", "required": True},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = new_checkout.run(module.params["state"], module.params["installation"], module.check_mode)
    (module.fail_json if result.get("failed") else module.exit_json)(**result)


if __name__ == "__main__":
    main()
