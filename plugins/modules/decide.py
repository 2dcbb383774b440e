# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: decide
short_description: "Private: decide how a run continues"
version_added: 1.1.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Decides what the run does next, from the results that its tasks have registered so far.
  - Runs on the controller, once for all hosts.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing; it only reads.
options:
  what:
    description:
      - V(unheard) returns the voters outside the run's limit from which no node within the limit has received a
        heartbeat. The run queries them directly. It also returns how to wait for missing heartbeats, and how to watch
        the nodes that act as leader.
      - V(leaders) returns how M(ringrift.p2p.cluster_health) watches the cluster again if the leader is unclear.
      - V(pause) returns why the run must stop because runs are paused, by a voter's file or by C(p2p_paused).
      - V(leases) returns why the run must stop if it could not acquire enough leases, also in check mode.
      - V(hosts_edit) returns how the hosts file is corrected, and V(preparation) the role that prepares each node.
      - V(wave) chooses the nodes that restart next, and the conditions for that.
      - V(soak) and V(processes) return the restarted nodes whose processes are checked before a wave and at the end,
        and how long to wait before that.
      - V(revert) returns the waves that roll back a change with which a node has not stayed up.
      - V(end) returns whether the run waits for the cluster, and which watchdogs are restored.
      - V(sharing) returns the hosts file that each node gets as the last step.
      - V(mac) returns the Mac that restarts after the nodes, and V(mac_confirmation) what the nodes then confirm.
      - V(mac_handover) returns the Mac that restarts for a change of leader, and V(mac_role) why the run stops there.
      - V(cordons) returns the nodes that may claim work again.
      - V(trainings) returns the work on the declared trainings.
      - V(models) returns the missing models that the run copies to the leader's machine.
      - V(purge) returns the nodes from which the collection has been uninstalled.
      - V(paused) and V(resumed) fail if M(ringrift.p2p.run_pause) has paused or resumed runs on less than a quorum of
        the voters.
    type: str
    choices:
      [unheard, leaders, pause, leases, wave, soak, processes, revert, end, sharing, mac, mac_confirmation,
       mac_handover, mac_role, hosts_edit, preparation, trainings, models, cordons, purge, paused, resumed]
    required: true
"""

EXAMPLES = r"""
- name: Choose the nodes that restart next
  ringrift.p2p.decide:
    what: wave
  run_once: true
  register: p2p_wave
"""

RETURN = r"""
nodes:
  description: The nodes that restart next.
  type: list
  elements: str
  returned: with O(what=wave)
foreseen:
  description: In check mode, the nodes that a real run would have started by then.
  type: list
  elements: str
  returned: with O(what=wave)
stopped:
  description: Why no more nodes are restarted. Otherwise empty.
  type: str
  returned: with O(what=wave)
open:
  description: Whether the nodes have to be probed again.
  type: bool
  returned: with O(what=unheard)
voters:
  description: Voters that the run queries directly.
  type: list
  elements: str
  returned: with O(what=unheard)
hosts_files:
  description: Voters outside the limit whose hosts files the run compares with its own.
  type: list
  elements: str
  returned: with O(what=unheard)
watch:
  description: How M(ringrift.p2p.node_info) waits for missing heartbeats, and watches the nodes that act as leader.
    Empty if that is not needed.
  type: dict
  returned: with O(what=unheard)
in_doubt:
  description: Whether the leader is unclear, taking into account the voters that were queried directly.
  type: bool
  returned: with O(what=leaders)
endpoints:
  description: The addresses of the voters, and of other nodes that act as leader.
  type: dict
  returned: with O(what=leaders) if the leader is unclear
asked:
  description: The node that queries them.
  type: str
  returned: with O(what=leaders) if the leader is unclear
seconds:
  description: The window in seconds over which the cluster is evaluated.
  type: float
  returned: with O(what=leaders) if the leader is unclear
stable_for:
  description: For how many seconds there must be only one leader.
  type: float
  returned: with O(what=leaders) if the leader is unclear
  version_added: 1.5.0
timeout:
  description: After how many seconds the run stops watching the cluster.
  type: float
  returned: with O(what=leaders) if the leader is unclear
refused:
  description: Why the run must stop. Otherwise empty.
  type: str
  returned: with O(what=pause) and O(what=leases)
held:
  description: Whether the run holds the leases.
  type: bool
  returned: with O(what=leases)
restore:
  description: For each node, the O(ringrift.p2p.rival_managers#module:state) to set.
  type: dict
  returned: with O(what=end)
roll_back:
  description: Nodes whose new files were never started. These files are rolled back.
  type: list
  elements: str
  returned: with O(what=end)
expected:
  description: The nodes that should be connected at the end of the run.
  type: list
  elements: str
  returned: with O(what=end)
awaited:
  description: The nodes that the run waits for, because it has restarted them or because they are voters.
  type: list
  elements: str
  returned: with O(what=end)
look:
  description: Whether the nodes are observed again, because the run has changed something.
  type: bool
  returned: with O(what=end)
hosts_file:
  description: The nodes that get the hosts file which a rollback has restored.
  type: list
  elements: str
  returned: with O(what=end)
  version_added: 1.5.0
followers:
  description: The nodes that may still follow a former leader.
  type: list
  elements: str
  returned: with O(what=end)
candidates:
  description: The addresses of the followers that Raft may have made leader.
  type: dict
  returned: with O(what=end)
  version_added: 1.5.0
sampler:
  description: The node that samples the cluster while the followers adopt their leader, if there are any.
  type: list
  elements: str
  returned: with O(what=end)
  version_added: 1.5.0
wait:
  description: Whether to wait until the cluster is healthy.
  type: bool
  returned: with O(what=end)
"""
