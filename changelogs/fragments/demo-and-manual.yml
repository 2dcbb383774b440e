# Copyright (c) 2026, RingRift P2P contributors
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - "``make demo`` works for any user who may use Docker, and where the host has no route to the containers, as with Docker Desktop."
  - The manual has a reference for the keys of ``distributed_hosts.yaml``, a ``requirements.yml`` example, and the list of tested systems.
