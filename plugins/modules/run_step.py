# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: run_step
short_description: "Private: work on the controller"
version_added: 2.0.0
description:
  - Private to the collection's playbooks and roles. It may change in any release.
  - Runs on the controller, once for all hosts.
author:
  - RingRift P2P contributors (@ringrift)
extends_documentation_fragment:
  - ringrift.p2p.attributes
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Old reports, an earlier support bundle of the same run, and the previous scheduled check.
    V(restart_mac) stops the Mac's orchestrator, and the jobs that C(p2p_busy) gives up.
options:
  step:
    description:
      - V(preflight) fails if the inventory or the limit has no node of the cluster.
      - V(begin) reads the hosts file, validates the settings, and builds the request.
      - V(status) formats the table of nodes.
      - V(restart_mac) restarts the orchestrator of the Mac that is the controller.
      - V(join_mac) validates that orchestrator, or starts it as a follower, before the leader steps down for it.
      - V(create_token) creates the token of a new cluster, and V(start_leader) starts its leader if that is this Mac.
      - V(set_up_controller) creates the settings file, or removes the scheduled check when uninstalling.
      - V(schedule) tries and installs the scheduled check, and V(unschedule) removes it.
      - V(schedule_saving) installs, renews or removes it as a run has planned.
      - V(report) sends the alerts, and writes the report and the audit log.
      - V(report_copies) corrects the report of a scheduled check for the sets that it has saved since.
      - V(bundle) packs the files of a run into one archive, with secrets and addresses masked.
    type: str
    choices:
      [preflight, begin, status, restart_mac, join_mac, create_token, start_leader,
       set_up_controller, schedule, schedule_saving, unschedule, report, report_copies, bundle]
    required: true
"""

EXAMPLES = r"""
- name: Read the hosts file and validate the settings
  ringrift.p2p.run_step:
    step: begin
  run_once: true
  register: p2p_begun
"""

RETURN = r"""
lines:
  description: What the playbook prints.
  type: list
  elements: str
  returned: by the steps that end a playbook
"""
