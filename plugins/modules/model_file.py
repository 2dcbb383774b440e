#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: model_file
short_description: "Private: read a model, or write its copy"
version_added: 2.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Does one step of copying a model from or to a node.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Only its own temporary file. It never overwrites a model.
options:
  step:
    description:
      - V(inspect) and V(read) are about a model. They fail if it no longer has the date O(modified).
      - V(begin), V(write) and V(finish) create a copy through a temporary file, which V(discard) deletes.
    type: str
    choices: [inspect, read, begin, write, finish, discard]
    required: true
  path:
    description: The absolute path of the model or its copy.
    type: str
    required: true
  modified:
    description: When the model was saved, in epoch seconds.
    type: float
  offset:
    description: The position of the part to read, in bytes.
    type: int
  size:
    description: The size of the model in bytes, or that of the part to read.
    type: int
  reserve:
    description: For V(begin), the bytes that the copy must leave free on its disk. The default is 10 GB.
    type: int
  sha256:
    description: The digest that the copy must have.
    type: str
  content:
    description: The part to append, in Base64.
    type: str
"""

EXAMPLES = r"""
- name: Read the first part of a model
  ringrift.p2p.model_file:
    step: read
    path: /root/ringrift/ai-service/models/candidate_hex8_2p.pth
    modified: 1769310000
    offset: 0
"""

RETURN = r"""
source:
  description: The model's C(size), C(modified) and C(sha256). Without O(modified), it is null for a missing file.
  returned: for the step V(inspect)
  type: dict
content:
  description: Up to 8 MiB of the model, in Base64.
  returned: for the step V(read)
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._node import model_copy

ARGUMENTS = {
    "step": {"type": "str", "choices": ["inspect", "read", "begin", "write", "finish", "discard"], "required": True},
    "path": {"type": "str", "required": True},
    "modified": {"type": "float"},
    "offset": {"type": "int"},
    "size": {"type": "int"},
    "reserve": {"type": "int"},
    "sha256": {"type": "str"},
    "content": {"type": "str"},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = model_copy.run(module.params, module.check_mode)
    (module.fail_json if result.get("failed") else module.exit_json)(**result)


if __name__ == "__main__":
    main()
