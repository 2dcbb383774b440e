# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# A lock on the node keeps other runs out, and an interrupted installation continues where it has stopped.
- name: Clone RingRift, build its virtual environment, and test that with an optimizer
  ringrift.p2p.node_step:
    step: install
  become: true
  become_user: "{{ __p2p_judged.installations[inventory_hostname].user }}"
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason, and the run continues with the other nodes
  register: __p2p_installed
