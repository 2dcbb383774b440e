#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: stale_locks
short_description: Free locks of an orchestrator that has exited
version_added: 1.0.0
description:
  - Checks the supervisor's lock file (the I(claim)), the C(flock) files and the PID files of an orchestrator, and frees
    those that are stale.
  - A lock is stale if nobody holds its C(flock), and the process that it names has ended or is another program. Its age
    doesn't matter. The lock of a running owner is never changed.
  - A stale claim is reset, and a stale PID file is moved away. The old file is kept in O(quarantine_dir), with the
    reason. Files that somebody holds by C(flock), and files that are not locks, are never changed.
  - The same code runs before every start of the service.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.linux
  - ringrift.p2p.attributes
notes:
  - When to use it. If an orchestrator doesn't start because of an old lock.
  - What it may destroy. Nothing; old files are kept in O(quarantine_dir). But with O(accept_foreign), it may free the
    lock of an owner that runs on another host.
options:
  coordination_dir:
    description: The folder of C(p2p_supervisor.json) and the C(flock) files. This is C(data/coordination) in the
      orchestrator's folder. It may be missing, but the task fails if the orchestrator's folder is. In all paths, C(~)
      is the home of the user who logs in, even with C(become).
    type: path
  logs_dir:
    description: The folder of C(p2p.pid) and C(p2p_keepalive.lock). This is C(logs) in the orchestrator's folder.
    type: path
  paths:
    description: Patterns of the other files to check, instead of C(/tmp/p2p_*), C(/tmp/ringrift_locks/*.lock),
      C(/tmp/ringrift_node_resilience_*.lock) and C(/run/ringrift-p2p.pid).
    type: list
    elements: str
  port:
    description: The orchestrator's HTTP port. If an orchestrator answers there, the claim is not stale.
    type: int
    default: 8770
  quarantine_dir:
    description: The folder that keeps the old files, by day. The default is C(/var/lib/ringrift-p2p/quarantine), or
      C(quarantine) in O(coordination_dir) if the former is not writable.
    type: path
  settle:
    description: An empty or incomplete file is read again after this many seconds, before it counts as unreadable.
    type: float
    default: 2
  accept_foreign:
    description: Whether to free locks on network file systems, too, where the owner may run on another host. Only use
      it if you know that the owner has ended.
    type: bool
    default: false
seealso:
  - module: ringrift.p2p.node_info
"""

EXAMPLES = r"""
- name: Free the stale locks of an orchestrator
  ringrift.p2p.stale_locks:
    coordination_dir: /root/ringrift/ai-service/data/coordination
    logs_dir: /root/ringrift/ai-service/logs

- name: Only show what would be freed
  ringrift.p2p.stale_locks:
    coordination_dir: "{{ p2p_path }}/data/coordination"
  check_mode: true
"""

RETURN = r"""
done:
  description: The locks that were freed, or would be in check mode, and why, one sentence each.
  returned: always
  type: list
  elements: str
  sample:
    - "reset /srv/ringrift/data/coordination/p2p_supervisor.json: PID 4711 does not exist"
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(locks_cleared), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
locks:
  description: Every file that was checked, with C(path), C(format), C(owner_pid), C(reason) and C(error). C(verdict) is
    V(free), V(held), V(stale), V(foreign), V(unreadable) or V(not_a_lock). C(action) is V(none), V(reset),
    V(quarantined) or V(failed).
  returned: always
  type: list
  elements: dict
  sample:
    - path: /root/ringrift/ai-service/data/coordination/p2p_supervisor.json
      format: json
      owner_pid: 4711
      verdict: stale
      reason: PID 4711 does not exist
      action: reset
      error: null
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._locks import cleaning
from ansible_collections.ringrift.p2p.plugins.module_utils._service import locks_request

ARGUMENTS = {
    "coordination_dir": {"type": "path"},
    "logs_dir": {"type": "path"},
    "paths": {"type": "list", "elements": "str"},
    "port": {"type": "int", "default": cleaning.DEFAULT_PORT},
    "quarantine_dir": {"type": "path"},
    "settle": {"type": "float", "default": cleaning.DEFAULT_SETTLE},
    "accept_foreign": {"type": "bool", "default": False},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    result = locks_request.run(module.params, module.check_mode)
    if result.pop("failed", False):
        module.fail_json(**result)
    module.exit_json(**result)


if __name__ == "__main__":
    main()
