#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: restart_lease
short_description: "Private: make sure that only one run restarts nodes at a time"
version_added: 1.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Acquires or releases a lease, which is a small file on a node or on the controller. It names the run that may
    restart the cluster's orchestrators.
  - If a run holds the leases of a majority of the voters, no other run can do so.
  - A lease expires if it is not renewed. If its run has ended, a run on the same controller can take the lease over at
    once.
  - If the run already holds the lease, acquiring it again renews it.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. Before and after your own restarts, so that no run of the collection works at the same time.
  - What it may destroy. The expired lease of another run. If that run still works, its next restarts are refused.
options:
  state:
    description:
      - V(acquired) acquires the lease. If another run holds it, the task fails and names that run.
      - V(released) releases it. The lease of another run is left alone.
    type: str
    choices: [acquired, released]
    default: acquired
  path:
    description: The file of the lease.
    type: path
    default: /run/ringrift-p2p/restart.lease
  run_id:
    description: The name of the run. By default, the action plugin creates one from the host and the process.
    type: str
  holder:
    description: The identity of the run. The action plugin sets it.
    type: dict
  dead:
    description: Runs whose process has certainly ended. The action plugin sets it.
    type: list
    elements: dict
    default: []
  time_to_live:
    description: Seconds after which the lease expires unless it is renewed.
    type: float
    default: 900
  wait:
    description: Seconds to wait for another restart on the node to finish, for example after a run was killed.
    type: float
    default: 300
seealso:
  - module: ringrift.p2p.orchestrator_service
"""

EXAMPLES = r"""
- name: Acquire the lease of the controller
  ringrift.p2p.restart_lease:
    path: "{{ ansible_config_file | dirname }}/.cache/restart.lease"
  delegate_to: localhost
  run_once: true
  register: controller_lease

- name: Acquire the lease of a voter
  ringrift.p2p.restart_lease:
    run_id: "{{ controller_lease.run_id }}"
    time_to_live: 600

- name: Release it
  ringrift.p2p.restart_lease:
    run_id: "{{ controller_lease.run_id }}"
    state: released
"""

RETURN = r"""
done:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
run_id:
  description: The name of the run.
  returned: always
  type: str
held:
  description: Whether this run holds the lease afterwards, or would hold it in check mode.
  returned: always
  type: bool
decision:
  description: The decision. It is V(acquire), V(renew), V(take_over) or V(refuse), or V(release), V(absent) or V(keep)
    with O(state=released).
  returned: success
  type: str
reason:
  description: The reason for the decision.
  returned: success
  type: str
other_run:
  description: The run that holds the lease, and when the lease expires.
  returned: when the lease is refused
  type: str
  version_added: 1.4.0
lease:
  description: The lease in the file afterwards, which may be that of another run; V(none) if there is none.
  returned: always
  type: dict
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._cluster import lease_request

ARGUMENTS = {
    "state": {"type": "str", "choices": ["acquired", "released"], "default": "acquired"},
    "path": {"type": "path", "default": "/run/ringrift-p2p/restart.lease"},
    "run_id": {"type": "str"},
    "holder": {"type": "dict"},
    "dead": {"type": "list", "elements": "dict", "default": []},
    "time_to_live": {"type": "float", "default": 900},
    "wait": {"type": "float", "default": 300},
}


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = lease_request.run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
