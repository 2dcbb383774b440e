# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - If SSH fails, a check asks the controller's Tailscale. It reports an expired key on either side, and a machine that has joined with a new address.
  - A container's on-start script starts ``tailscaled`` with its saved login, unless something else does.
  - A finding about a failure of SSH quotes the health warnings of the controller's Tailscale.
bugfixes:
  - A provider's address in 100.64.0.0/10 no longer counts as Tailscale.
  - A container without ``/dev/net/tun`` is reported as such, and one that has it is no longer sent to userspace mode.
