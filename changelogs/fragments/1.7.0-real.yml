# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    A run that was refused no longer erases what earlier checks have tracked, such as idle GPUs and the hosts that the leader knows. A machine
    that was added after such a run counted as healthy, although the leader refused it all work.
  - On the leader's Mac, ``NO_WORK.refused`` is also reported if the leader's log shows that it rejects a node as unknown.
