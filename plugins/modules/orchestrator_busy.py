#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: orchestrator_busy
short_description: "Private: report the jobs that delay a restart"
version_added: 1.7.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Runs the job check of M(ringrift.p2p.orchestrator_service), and does not wait.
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
  busy:
    description: The policy of the restart. With V(keep_trainings), self-play does not count.
    type: str
    choices: [wait, keep_trainings, leave, restart]
    default: wait
  urgent:
    description: Whether the restart is urgent, so that only jobs that it would kill delay it.
    type: bool
    default: false
  service_files:
    description: The RV(ringrift.p2p.node_config#module:service_files) of a change that would precede the restart.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Check whether a restart would have to wait
  ringrift.p2p.orchestrator_busy:
    manager: systemd
    busy: keep_trainings
"""

RETURN = r"""
busy:
  description: Whether a job would delay the restart.
  returned: success
  type: bool
jobs:
  description: These jobs, in the form of RV(ringrift.p2p.orchestrator_service#module:awaited_jobs).
  returned: success
  type: list
  elements: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._service import busy_request, options

ARGUMENTS = {
    name: options.ARGUMENTS[name]
    for name in ("name", "manager", "supervisor_command", "port", "busy", "service_files", "urgent")
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = busy_request.run(module.params, module.check_mode)
    (module.fail_json if result.get("failed") else module.exit_json)(**result)


if __name__ == "__main__":
    main()
