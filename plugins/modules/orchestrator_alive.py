#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_alive
short_description: "Private: check that an orchestrator process still runs"
version_added: 1.5.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Reports whether the process that M(ringrift.p2p.orchestrator_service) has started still runs, and responds.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing; it only reads.
options:
  pid:
    description: The PID of the process.
    type: int
    required: true
  start_ticks:
    description: The start time of the process, in clock ticks since boot.
    type: int
    required: true
  name:
    description: The name of the systemd unit or the supervisord program.
    type: str
    default: ringrift-p2p
  manager:
    description: The service manager that runs the orchestrator.
    type: str
    choices: [systemd, on_start, supervisord]
    required: true
  supervisor_command:
    description: The command, as a list, that runs C(supervisorctl) for the right instance.
    type: list
    elements: str
    default: []
  port:
    description: The HTTP port of the orchestrator.
    type: int
    default: 8770
  check_response:
    description: Whether to also request C(/health), which makes RingRift's orchestrator scan its machine.
    type: bool
    default: true
"""

EXAMPLES = r"""
- name: Check the process
  ringrift.p2p.orchestrator_alive:
    manager: systemd
    pid: "{{ restart.process.pid }}"
    start_ticks: "{{ restart.process.start_ticks }}"
"""

RETURN = r"""
running:
  description: Whether the process still runs.
  returned: success
  type: bool
responds:
  description: Whether it runs and responds on its port.
  returned: unless it runs and O(check_response=false)
  type: bool
last_error:
  description: If it does not respond, the last error in its log, without secrets. Otherwise V(none).
  returned: success
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._service import alive, options

ARGUMENTS = {
    **{name: options.ARGUMENTS[name] for name in ("name", "manager", "supervisor_command", "port")},
    **{name: {"type": "int", "required": True} for name in ("pid", "start_ticks")},
    "check_response": {"type": "bool", "default": True},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    module.exit_json(**alive.run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
