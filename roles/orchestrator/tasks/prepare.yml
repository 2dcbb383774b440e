# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Prepares a node whose provider has no role for its restart. All nodes do this side by side and without the guard,
# so no task here may stop a process. Once a node's outcome is a failure, its remaining steps do nothing.
- name: Pause watchdogs, start Tailscale, and fetch code
  ansible.builtin.import_tasks: make_ready.yml

- name: Write the startup files with seeds and relays, the GPU role, and any on-start hook
  ansible.builtin.include_tasks: generation.yml
  when: __p2p_prepared.gets_files

- name: Clear stale locks
  ansible.builtin.include_tasks: locks.yml
  when: __p2p_prepared.stale_locks is not none and not __p2p_outcome.failure
