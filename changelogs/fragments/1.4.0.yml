# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A repair no longer stops a healthy orchestrator or a job through its watchdog. A cluster that is led by an unmanaged machine gets one leader, and
  one command replaces a dead leader. The new playbook ``protect`` lets nodes recover from crashes and hangs by themselves.
