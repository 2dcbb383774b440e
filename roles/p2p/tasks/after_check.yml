# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Copy the models
  ansible.builtin.import_tasks: models.yml

- name: Correct the report for the sets that are saved now
  ringrift.p2p.run_step:
    step: report_copies
  run_once: true

- name: Fail if the check has found what p2p_fail_on names
  ansible.builtin.assert:
    that: p2p_report_written.failing_later | length == 0
    fail_msg: "{{ p2p_report_written.failing_later }}"
    quiet: true
  run_once: true
