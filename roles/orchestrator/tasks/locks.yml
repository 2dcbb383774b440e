# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Clear the locks of dead processes
  ringrift.p2p.stale_locks:
    coordination_dir: "{{ __p2p_prepared.stale_locks.coordination_dir }}"
    logs_dir: "{{ __p2p_prepared.stale_locks.logs_dir }}"
    paths: "{{ __p2p_prepared.stale_locks.paths | default(omit) }}"
    port: "{{ __p2p_prepared.stale_locks.port }}"
    quarantine_dir: "{{ __p2p_prepared.stale_locks.quarantine_dir }}"
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the next task records a failure
  register: __p2p_locks_cleared

- name: Record the result
  ringrift.p2p.node_step:
    step: record_locks
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason, and the run continues with the other nodes
  register:
    __p2p_repair: _task.result
    __p2p_outcome: _task.result.returned | default(__p2p_earlier_outcome)
