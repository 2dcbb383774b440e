#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: node_evidence
short_description: "Private: save an unhealthy node's logs and state before its repair"
version_added: 1.1.0
author:
  - RingRift P2P contributors (@ringrift)
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Collects what a restart would destroy. This is the end of the logs and of the journal, the orchestrator's
    responses to C(/status) and C(/health), its processes, the content of the lock files, the state of the service,
    and OOM kills.
  - Writes it to C(NODE.tar.gz) in O(destination) on the controller, with mode 0600. The playbooks do this before they
    restart a node or clear its locks, unless C(p2p_evidence) is false.
  - Secrets are masked on the node. Only environment variables that are known to be harmless are shown. Files in
    users' folders are read with the permissions of their owners, and links are not followed.
  - It takes at most 20 seconds and 5 MB. If something can't be collected, the task doesn't fail. RV(missing) and
    C(MANIFEST.txt) in the archive give the reason.
  - Nothing is changed on the node. In check mode, nothing is collected.
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  check_mode:
    details: Nothing is collected.
  diff_mode:
    support: none
  idempotent:
    support: none
    details: The state of a node changes all the time. Each call replaces the archive of the previous one.
notes:
  - When to use it. Before you restart or reset an unhealthy node by hand, so that you can still find the cause.
  - What it may destroy. The previous archive of the same node in O(destination). Nothing on the node.
options:
  node_id:
    description: The name of the node in C(distributed_hosts.yaml). It is also the name of the archive.
    type: str
    required: true
  destination:
    description: The folder on the controller. A new folder gets mode 0700.
    type: path
    required: true
  run:
    description: The ID of the run, for C(MANIFEST.txt) in the archive.
    type: str
  path:
    description: The folder of the orchestrator, as in C(ringrift_path) of the hosts file. By default, it is
      derived from the running orchestrator or from its start command.
    type: str
  user:
    description: The user whose home folder C(~) in O(path) stands for. By default, the user who logged in.
    type: str
  port:
    description: The port of the orchestrator's HTTP interface.
    type: int
    default: 8770
  service:
    description: The name of the orchestrator's service.
    type: str
    default: ringrift-p2p
  lock_paths:
    description: Patterns of the lock files to read, instead of those of M(ringrift.p2p.stale_locks).
    type: list
    elements: str
seealso:
  - module: ringrift.p2p.node_info
"""

EXAMPLES = r"""
- name: Save the logs and the state of the node before its repair
  ringrift.p2p.node_evidence:
    node_id: "{{ inventory_hostname }}"
    destination: /srv/evidence
  become: true
"""

RETURN = r"""
path:
  description: The archive on the controller; null if nothing could be saved.
  type: str
  returned: always
  sample: /srv/ringrift/reports/20260125T030000.000000Z/evidence/lambda-gh200-2.tar.gz
bytes:
  description: The size of the archive.
  type: int
  returned: always
missing:
  description: What could not be collected, with the reasons.
  type: list
  elements: str
  returned: always
  sample:
    - "status.json: 127.0.0.1:8770: timed out"
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._observation import evidence

ARGUMENTS = {
    "node_id": {"type": "str", "required": True},
    "destination": {"type": "path", "required": True},
    "run": {"type": "str"},
    "path": {"type": "str"},
    "user": {"type": "str"},
    "port": {"type": "int", "default": 8770},
    "service": {"type": "str", "default": "ringrift-p2p"},
    "lock_paths": {"type": "list", "elements": "str"},
}


def main() -> None:
    """Run the module. The action plugin writes its result to the controller."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    module.exit_json(**evidence.run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
