# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - With today's RingRift, a check reports ``SEEDS_UNREACHABLE`` for a disconnected node whose seeds are all public addresses or former machines.
    It only reported ``NOT_CONNECTED``, so a run with ``--tags seeds`` skipped the node.
  - A new cluster with ``orchestrator_repository`` is no longer refused on machines that have a Tailscale address, but not Tailscale's program.
  - If an unmanaged node, such as a Mac, responds but exchanges no heartbeats, a check reports ``TOKEN_MISMATCH`` as the probable cause.
