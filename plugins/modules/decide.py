# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: decide
short_description: "Step of the playbooks: decide how a run continues"
version_added: 1.1.0
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It is of no use by itself, and each release may change it.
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
      - V(unheard) returns the voters outside the run's limit that no node within the limit has heard from. The run asks
        them directly. It also returns how to listen for nodes that nobody has heard, and to those that lead.
      - V(leaders) returns how M(ringrift.p2p.cluster_health) watches the cluster again if it is unclear who leads.
      - V(pause) returns why the run must stop because runs are paused, by a voter's file or by C(p2p_paused).
      - V(leases) returns why the run must stop with the leases that it could take, in check mode too.
      - V(wave) chooses the nodes that restart next, and the conditions for that.
      - V(end) returns whether the run waits for the cluster, and which competing managers are restored.
      - V(paused) and V(resumed) fail if M(ringrift.p2p.run_pause) has paused or resumed runs on less than a majority of
        the voters.
    type: str
    choices: [unheard, leaders, pause, leases, wave, end, paused, resumed]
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
  description: Whether the nodes have to be asked again.
  type: bool
  returned: with O(what=unheard)
voters:
  description: Voters that the run asks directly.
  type: list
  elements: str
  returned: with O(what=unheard)
watch:
  description: How M(ringrift.p2p.node_info) listens for nodes that nobody has heard, and to those that lead. Empty if
    there is no need.
  type: dict
  returned: with O(what=unheard)
start_early:
  description: Whether workers that are down may start while the run listens.
  type: bool
  returned: with O(what=unheard)
in_doubt:
  description: The same, including the answers of the voters that were asked directly.
  type: bool
  returned: with O(what=leaders)
endpoints:
  description: The addresses of the voters, and of other nodes that say they are the leader.
  type: dict
  returned: with O(what=leaders) if it is unclear who leads
asked:
  description: The node that asks them.
  type: str
  returned: with O(what=leaders) if it is unclear who leads
seconds:
  description: How many seconds there must be only one leader.
  type: float
  returned: with O(what=leaders) if it is unclear who leads
timeout:
  description: Seconds after which watching the cluster ends.
  type: float
  returned: with O(what=leaders) if it is unclear who leads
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
  description: Those that the run waits for, because it has restarted them or because they vote.
  type: list
  elements: str
  returned: with O(what=end)
look:
  description: Whether anything was done, so that the nodes are observed again.
  type: bool
  returned: with O(what=end)
followers:
  description: The nodes that may still name a former leader.
  type: list
  elements: str
  returned: with O(what=end)
wait:
  description: Whether to wait until the cluster is healthy.
  type: bool
  returned: with O(what=end)
"""
