# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Start, change, move and stop the declared trainings
    description:
      - Does the same as the role P(ringrift.p2p.orchestrator#role), which ends with the trainings in C(p2p_trainings).
      - That is a setting of the role P(ringrift.p2p.p2p#role).
    version_added: 4.0.0
    author:
      - RingRift P2P contributors (@ringrift)
    options: {}
