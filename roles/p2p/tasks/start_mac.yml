# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# As soon as the Mac leads, its auto-deployer starts an orchestrator on each node that has none. So all checks and files come first.
- name: Start the orchestrator of this Mac
  ringrift.p2p.run_step:
    step: start_leader
  run_once: true
  ignore_errors: true  # the next task stops the run, and the report has the reason
  register: __p2p_leader_started

- name: Record why the run stops
  ansible.builtin.set_fact:
    p2p_stopped:
      failed: true
      msg: the leader has not started
  run_once: true
  when: __p2p_leader_started is failed
