#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_watch
short_description: "Private: watch a running orchestrator, and take over when it hangs or exits"
version_added: 1.4.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Starts the service, whose keeper watches an orchestrator that it has not started. If the node's own service runs
    the orchestrator, starts a watcher beside it instead. The node's files must be in place.
  - The watcher exits once the keeper runs the orchestrator, or when the files are rolled back.
  - With O(maintenance), it only begins or ends the maintenance of the node, in which both leave the orchestrator alone.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
attributes:
  diff_mode:
    support: none
notes:
  - When to use it. Never directly; C(ringrift.p2p.protect) calls it.
  - What it may destroy. Nothing. Later, the watcher kills an orchestrator that has not responded for minutes.
options:
  name:
    description: The name of the systemd unit or the supervisord program.
    type: str
    default: ringrift-p2p
  manager:
    description: The service manager that will run the orchestrator.
    type: str
    choices: [systemd, on_start, supervisord]
    default: systemd
  maintenance:
    description:
      - Whether C(/etc/ringrift/maintenance) should exist. A file that an operator has created is never changed.
    type: str
    choices: [present, absent]
  reason:
    description: The reason for the maintenance.
    type: str
    default: ""
  supervisor_command:
    description: The command, as a list, that runs C(supervisorctl) for the right instance.
    type: list
    elements: str
    default: []
  port:
    description: The HTTP port of the orchestrator.
    type: int
    default: 8770
"""

EXAMPLES = r"""
- name: Watch the orchestrator
  ringrift.p2p.orchestrator_watch:
    manager: systemd
"""

RETURN = r"""
done:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(protected), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._service import options, watch_request

ARGUMENTS = {
    **{name: options.ARGUMENTS[name] for name in ("name", "supervisor_command", "port")},
    "manager": {**options.ARGUMENTS["manager"], "required": False, "default": "systemd"},
    "maintenance": {"type": "str", "choices": ["present", "absent"]},
    "reason": {"type": "str", "default": ""},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = watch_request.run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
