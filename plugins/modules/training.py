#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: training
short_description: "Private: install, start or stop a declared training"
version_added: 4.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Does one step of the role P(ringrift.p2p.trainer#role) on a node.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
attributes:
  check_mode:
    support: none
    details:
      - A preview predicts the steps from the check of the node.
notes:
  - When to use it. Never directly; the role calls it.
  - What it may destroy. The training's unused checkouts, and with O(at_once) its current iteration. It never deletes a
    work folder.
options:
  step:
    description:
      - V(install) gives the entry's commit a checkout and an environment.
      - V(prepare) decides whether the work folder stays, and otherwise creates the folder for the saved files.
      - V(prove) runs the trial of a training that another machine still has. It starts no iteration.
      - V(start) writes the entry, and starts the runner.
      - V(stop) ends the runner after its iteration, and V(remove) then takes it off the node.
      - V(inspect) only reports.
    type: str
    choices: [install, prepare, prove, start, stop, remove, inspect]
    required: true
  entry:
    description: The training, as the run has planned or found it.
    type: dict
    required: true
  installation:
    description: For V(install), the repository and the commit.
    type: dict
  credential:
    description: For V(install), the C(user:password) or the token for the repository.
    type: str
  variables:
    description: The operator's variables for the training, as JSON in Base64.
    type: str
  saved_set:
    description: For V(prepare), the files of the saved set.
    type: dict
  keeps_folder:
    description: For V(prove), what V(prepare) has returned.
    type: bool
    default: false
  first_state:
    description: For V(prove) and for V(start) on a new machine, the state with which the runner begins.
    type: dict
  runner:
    description: For V(start), the runner's program in Base64.
    type: str
  at_once:
    description: For V(stop), give up the current iteration.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Stop the training after its iteration
  ringrift.p2p.training:
    step: stop
    entry: "{{ found_entry }}"
"""

RETURN = r"""
service:
  description: The node's declared training after the step, as M(ringrift.p2p.node_info) reports it.
  returned: success
  type: dict
done:
  description: What the installation has changed, and what it could not test or use.
  returned: for the step V(install), if it has changed anything
  type: list
  elements: str
cause:
  description: Why the installation has failed, such as V(network). It selects the advice.
  returned: for the step V(install), on failure
  type: str
keeps_folder:
  description: Whether the node's work folder continues the saved metrics.
  returned: for the step V(prepare)
  type: bool
state:
  description: The runner's state after the trial.
  returned: for the step V(prove)
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._trainer import steps

ARGUMENTS = {
    "step": {
        "type": "str",
        "choices": ["install", "prepare", "prove", "start", "stop", "remove", "inspect"],
        "required": True,
    },
    "entry": {"type": "dict", "required": True},
    "installation": {"type": "dict"},
    "credential": {"type": "str", "no_log": True},
    "variables": {"type": "str", "no_log": True},
    "saved_set": {"type": "dict"},
    "keeps_folder": {"type": "bool", "default": False},
    "first_state": {"type": "dict"},
    "runner": {"type": "str"},
    "at_once": {"type": "bool", "default": False},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS)
    result = steps.run(module.params, module.check_mode)
    (module.fail_json if result.get("failed") else module.exit_json)(**result)


if __name__ == "__main__":
    main()
