#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: follow_leader
short_description: "Private: make a follower forget a former leader"
version_added: 1.4.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - A follower of RingRift's orchestrator keeps reporting its former leader until that leader's lease expires, which
    takes more than five minutes. In the meantime, it passes the former leader on to other nodes.
  - This module clears the former leader with C(POST /election/reset) on the node itself, and repeats that until the
    node follows O(leader). It does not restart the orchestrator, and never resets a node that acts as leader.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  diff_mode:
    support: none
notes:
  - When to use it. After leadership has moved, on all followers at the same time. C(ringrift.p2p.stabilize) does that.
  - What it may destroy. Nothing. The node has no leader for a few seconds, until its next heartbeat.
options:
  leader:
    description: The node that should be the leader. It is required unless the node only samples for O(health).
    type: str
  port:
    description: The orchestrator's port.
    type: int
    default: 8770
  token_file:
    description: The file with the cluster's token. If it is missing, the running orchestrator's token is used.
    type: path
    default: /etc/ringrift/cluster_auth_token
  timeout:
    description: The number of seconds after which the module stops trying. The task does not fail in that case.
    type: float
    default: 60
  health:
    description:
      - Options of M(ringrift.p2p.cluster_health). With them, the node also samples the cluster for up to a minute,
        so that the stable period can pass while the followers adopt the leader.
    type: dict
    version_added: 1.5.0
  candidates:
    description:
      - The other nodes that may still lead, each with a list of its addresses as C(host:port).
      - While one of them leads, the module keeps watching the follower, for up to twice the O(timeout).
    type: dict
    version_added: 1.5.0
seealso:
  - module: ringrift.p2p.cluster_health
"""

EXAMPLES = r"""
- name: Make the followers forget the former leader
  ringrift.p2p.follow_leader:
    leader: hetzner-cpu1
  become: true
"""

RETURN = r"""
done:
  description: What was done, or would be done in check mode.
  returned: success
  type: list
  elements: str
done_kinds:
  description: For each entry of RV(done), its C(kind), such as C(leader_cleared), and its C(subject) or null.
  returned: if RV(done) is not empty
  type: list
  elements: dict
  version_added: 1.7.0
reason:
  description: Why the node does not follow O(leader) yet. V(none) if it does.
  returned: success
  type: str
rounds:
  description:
    - The samples for O(ringrift.p2p.cluster_health#module:earlier_rounds).
    - The list is empty without O(health).
  returned: success
  type: list
  elements: dict
  version_added: 1.5.0
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.ringrift.p2p.plugins.module_utils._service import follow_request

ARGUMENTS = {
    "leader": {"type": "str"},
    "port": {"type": "int", "default": 8770},
    "token_file": {"type": "path", "default": "/etc/ringrift/cluster_auth_token", "no_log": False},
    "timeout": {"type": "float", "default": 60},
    "health": {"type": "dict"},
    "candidates": {"type": "dict"},
}


def main() -> None:
    """Run the module."""
    module = AnsibleModule(argument_spec=ARGUMENTS, required_one_of=[("leader", "health")], supports_check_mode=True)
    module.exit_json(**follow_request.run(module.params, module.check_mode))


if __name__ == "__main__":
    main()
