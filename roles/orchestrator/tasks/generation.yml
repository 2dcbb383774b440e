# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
# These files are one generation, and change together or not at all.
# A generation that changes the code, the user or the leader is only staged. The gate writes it just before the stop.
- name: Write the startup files with seeds and relays, the GPU role, and any on-start hook
  ringrift.p2p.node_step:
    step: write
  become: true
  ignore_unreachable: true
  ignore_errors: true  # the report has the reason, and the run continues with the other nodes
  register:
    __p2p_repair: _task.result
    __p2p_outcome: _task.result.returned | default(__p2p_earlier_outcome)
