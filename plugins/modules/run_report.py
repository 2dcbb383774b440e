#!/usr/bin/python
# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: run_report
short_description: "Step of the playbooks: write the report and the audit log"
version_added: 1.0.0
author:
  - RingRift P2P contributors (@ringrift)
description:
  - This is a step of the role P(ringrift.p2p.p2p#role). It is of no use by itself, and each release may change it.
  - Creates the report from the results that the tasks of the run have registered.
  - Writes C(report.json), C(report.md) and C(report.html) to a new folder in C(p2p_reports_directory), and points the
    link C(latest) to it. Adds all changes to C(audit.jsonl), which has one JSON object per line.
  - The previous report there shows how long a finding has existed, and how the last runs ended. C(p2p_muted_findings)
    are shown but don't count.
  - With C(p2p_notify), sends a message if something has changed.
    C(told.json) next to the reports stores the open alerts.
  - Publishes RV(summary) as the statistic C(p2p_summary), as M(ansible.builtin.set_stats) does.
    AWX shows it as an artifact.
  - For C(plan) and in check mode, also writes what a run would do. A run with C(p2p_plan) follows such a plan.
  - Runs on the controller. P(ringrift.p2p.console#callback) and P(ringrift.p2p.report#callback) show the report.
  - The report is the output of a run, so it is written in check mode too.
extends_documentation_fragment:
  - ringrift.p2p.attributes
attributes:
  check_mode:
    details: Only the report is written. It says that it is from check mode.
  diff_mode:
    support: none
  idempotent:
    support: none
    details: Every run has its own report.
notes:
  - When to use it. Never directly; the playbooks call it.
  - What it may destroy. Nothing. It adds a folder for each run and replaces the link C(latest).
"""

EXAMPLES = r"""
- name: Write the report
  ringrift.p2p.run_report:
  run_once: true
  register: p2p_report_written
"""

RETURN = r"""
path:
  description: The folder that contains C(report.json), C(report.md) and C(report.html).
  type: str
  returned: success
  sample: reports/20260125T030000Z-4711
problems:
  description: Why the run didn't reach its goal. Empty if it did.
  type: list
  elements: str
  returned: success
failing:
  description: Why the run fails, one sentence each. These are the RV(problems) and the findings in C(p2p_fail_on).
  type: list
  elements: str
  returned: success
summary:
  description: The keys C(headline), C(summary_line), C(next_step), C(next_command) and C(report), a path.
  type: dict
  returned: success
printed_by_callback:
  description: Whether one of the collection's callbacks prints RV(lines).
  type: bool
  returned: success
lines:
  description: A summary in a few lines. The last one is for machines.
  type: list
  elements: str
  returned: success
"""
