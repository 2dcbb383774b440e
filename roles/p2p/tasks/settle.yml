# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide whether follow-up checks are needed
  ringrift.p2p.decide:
    what: unheard
  run_once: true
  register: p2p_unheard

# `run_once`, because skipping these tasks on each of a thousand hosts takes time.
- name: Run the follow-up checks
  ansible.builtin.include_tasks: look_closer.yml
  run_once: true
  when: p2p_unheard.open
