#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_alive
short_description: "Step of the playbooks: check that an orchestrator process still runs"
version_added: 1.5.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It can't be used alone, and may change in any release.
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
  returned: success
  type: bool
last_error:
  description: If it does not respond, the last error in its log, without secrets. Otherwise V(none).
  returned: success
  type: str
"""

import contextlib

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import http
from ansible_collections.ringrift.p2p.plugins.module_utils._node import address
from ansible_collections.ringrift.p2p.plugins.module_utils._service import local_processes, options
from ansible_collections.ringrift.p2p.plugins.module_utils._service.operation import ServiceParameters

RESPONSE_SECONDS = 10.0


def last_error(parameters: ServiceParameters) -> str | None:
    """Return the last error in the service's log."""
    # Compiling these takes longer than the whole check, which is repeated on every restarted node before each wave.
    from ansible_collections.ringrift.p2p.plugins.module_utils._service.local_node import NODE_ERRORS, local_node
    from ansible_collections.ringrift.p2p.plugins.module_utils._service.manager import exit_reasons

    with contextlib.suppress(*NODE_ERRORS):
        return next(reversed(exit_reasons(local_node(parameters).manager.log())), None)
    return None


def main() -> None:
    """Run the module."""
    specification = {name: options.ARGUMENTS[name] for name in ("name", "manager", "supervisor_command", "port")}
    specification.update({name: {"type": "int", "required": True} for name in ("pid", "start_ticks")})
    module = AnsibleModule(argument_spec=specification, supports_check_mode=True)
    parameters = options.with_defaults(**module.params)
    running = local_processes.start_ticks(module.params["pid"]) == module.params["start_ticks"]
    responds = False
    for process in local_processes.orchestrators(parameters["port"], parameters["name"]) if running else ():
        if process.pid == module.params["pid"]:
            own_address = address.join_host_port(process.host, parameters["port"])
            responds = not http.get_json(own_address, "/health", RESPONSE_SECONDS)[2]
    error = None if responds else last_error(parameters)
    module.exit_json(changed=False, running=running, responds=responds, last_error=error)


if __name__ == "__main__":
    main()
