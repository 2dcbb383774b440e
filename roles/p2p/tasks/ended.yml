# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Runs after an unexpected failure. Without it, no host would be left to write the report.
- name: Record why the run stops
  ansible.builtin.set_fact:
    p2p_stopped: "{{ ansible_failed_result }}"
  run_once: true

- name: Release the leases
  ansible.builtin.include_tasks: release.yml
  run_once: true
  when: p2p_lease_taken.run_id is defined
