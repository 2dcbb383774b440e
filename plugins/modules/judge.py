# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: judge
short_description: "Private: diagnose the cluster and plan the work"
version_added: 1.1.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Compares the hosts file, the variables of each host and the observations of all nodes. Returns what is wrong, which
    nodes the run works on, what it does there, and in which order.
  - If C(p2p_plan) is set and the run would do more than that plan, it does nothing, and RV(moved) gives the reason.
  - Uses the results of M(ringrift.p2p.observe). Runs on the controller, once for all hosts.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes.info_module
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing.
options:
  observed:
    description: The variable in which the observation was registered.
    type: str
    choices: [p2p_observed, p2p_observed_again]
    default: p2p_observed
"""

EXAMPLES = r"""
- name: Diagnose the cluster and plan the work
  ringrift.p2p.judge:
  run_once: true
  register: p2p_judged
"""

RETURN = r"""
before:
  description: The diagnosis, with C(findings), C(state), C(work), C(problems), C(nodes) and C(healthy).
  type: dict
  returned: success
lines:
  description: The diagnosis, as lines of text.
  type: list
  elements: str
  returned: success
plan_lines:
  description: The planned work, its order and its risk, as lines of text.
  type: list
  elements: str
  returned: success
moved:
  description: What the run would do beyond its saved plan, one sentence each. In that case, the run does nothing.
  type: list
  elements: str
  returned: if there are any
act:
  description: Whether there is work to do.
  type: bool
  returned: success
at_work:
  description: The hosts that take part in the restarts.
  type: list
  elements: str
  returned: always
is_idle:
  description: Whether the run has nothing to do or to announce before its report.
  type: bool
  returned: always
closing_seconds:
  description: The estimated time of the verification, the Mac and the trainings, which follow the restarts.
  type: float
  returned: success
look_again:
  description: Whether to observe the nodes once more, because something is missing that was seen just before, such as a
    node or the leader.
  type: bool
  returned: at the end of a run
touched:
  description: The nodes that the run works on.
  type: list
  elements: str
  returned: success
edits:
  description: The corrections of the hosts file, by node and key.
  type: dict
  returned: success
waves:
  description: The order of restarts, as lists of nodes that restart together.
  type: list
  elements: list
  returned: success
refused:
  description: The nodes that are skipped, with the reasons.
  type: dict
  returned: success
nodes:
  description: The planned work on each node.
  type: dict
  returned: success
"""
