# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A Nebius node has systemd, so the orchestrator runs as the unit ringrift-p2p.service.
- name: Pause watchdogs, start Tailscale, and fetch the code
  ansible.builtin.import_role: {name: ringrift.p2p.orchestrator, tasks_from: make_ready}

- name: Write the seeds, the GPU role and the unit, as one generation
  ansible.builtin.include_role: {name: ringrift.p2p.orchestrator, tasks_from: generation}
  when: __p2p_prepared.gets_files

- name: Clear stale locks with the module stale_locks
  ansible.builtin.include_role: {name: ringrift.p2p.orchestrator, tasks_from: locks}
  when: __p2p_prepared.stale_locks is not none and not __p2p_outcome.failure
