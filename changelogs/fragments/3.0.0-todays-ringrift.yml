# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - Today's RingRift, which requires a token and listens only on Tailscale, gets only Tailscale addresses and no relays. Earlier RingRift keeps its
    public seeds and relays.
minor_changes:
  - A node that needs Tailscale and has none gets the command to join. Userspace Tailscale is reported, because RingRift can't claim work through it.
  - A machine that answers at one of RingRift's built-in seed addresses and is no member is reported (``SEED_FOREIGN``).
  - The token is read from, and written to, RingRift's own ``/etc/ringrift/cluster_auth_token``. A run gives that folder to root.
  - The plan says when it switches Raft off.
bugfixes:
  - A unit's stop commands that kill jobs no longer run, in any stop that the collection makes.
  - The check of jobs sends the token with its request for ``/loops/status``, and reports a refusal.
  - A ``git pull`` that depends on RingRift's switch for updates is not reported while that is off.
